package forward

import (
	"log/slog"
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

func TestUrgent_SkipsTheDeliveredPartOfARestoredFile(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		const restored = "2000/Jan/ossec-alerts-01-001"
		s.alert("waiting")
		s.rotate(restored)
		old := record(JSON, 15, "delivered")
		s.write(old + record(JSON, 15, "new"))
		f := newForwarder(Options{Home: s.home, MaxAge: time.Hour, Log: slog.New(slog.DiscardHandler)}, Destination{
			Source:    JSON,
			WantsRule: func(int, int, bool) bool { return true },
			Wants:     func(a *Alert) bool { return a.Level == 15 },
		})
		f.in.at = position{File: "2000/Jan/ossec-alerts-01.json"}
		f.in.delivered = &delivered{map[string]int64{restored + ".json": int64(len(old))}}
		if found, _ := f.findUrgent(t.Context()); len(found) != 1 || found[0].Description != "new" {
			t.Errorf("got %+v", found)
		}
	})
}
