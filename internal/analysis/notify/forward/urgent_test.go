package forward

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUrgent_PassesTheLimitAndABacklog(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.pass(58 * time.Minute)
		s.start(Destination{PerHour: 2, Group: true, Splits: true, UrgentFirst: true})
		s.alert(slices.Repeat([]string{"x"}, 3*maxGroupAlerts+1)...)
		full := strings.Repeat("x+", maxGroupAlerts-1) + "x"
		s.expect(time.Second, full, full)
		s.write(record(s.source, 12, "high"))
		s.expect(2*time.Second, "high")
		s.write(record(s.source, 12, "again"))
		for range urgentPerHour - 1 {
			s.write(record(s.source, 15, "critical"))
			s.expect(2*time.Second, "critical")
		}
		s.write(record(s.source, 15, "too many") + record(s.source, 16, "higher"))
		s.expect(2*time.Second, "higher")
		s.expect(2*time.Minute, "again+too many", full)
		s.expect(time.Hour, "x")
	})
}

func TestUrgent_OvertakesSingleMails(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{Splits: true, UrgentFirst: true, Send: s.chat().Send})
		s.flood(50, 1, 1, 10, "a")
		s.flood(1, 1, 1, 15, "urgent")
		if got := s.take(time.Minute); len(got) != 51 || slices.Index(got, "1 urgent") != 5 {
			t.Errorf("got %q", got)
		}
	})
}
