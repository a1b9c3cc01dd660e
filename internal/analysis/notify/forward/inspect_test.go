package forward

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTry_IgnoresFiltersAndLimits(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{Delay: time.Hour, Retries: 3})
		plain := s.all[0].d
		answering := plain
		answering.Answer = func() string { return "200 OK" }
		try := func(description string, want ...Trial) {
			s.t.Helper()
			sample := Sample{strings.TrimSuffix(record(JSON, 10, description), "\n"), strings.TrimSuffix(record(Text, 10, description), "\n")}
			if got := Try(s.t.Context(), Numbered([]Destination{answering, plain})[:len(want)], sample); !slices.Equal(got, want) {
				s.t.Errorf("got %+v, want %+v", got, want)
			}
		}
		try("a", Trial{Destination: "test", OK: true, Answer: "200 OK"}, Trial{Destination: "test #2", OK: true, Answer: "no answer confirms that it has arrived"})
		try("unwanted", Trial{Destination: "test", OK: true, Answer: "200 OK", Filtered: true})
		s.fail(func(string) error { return WithRemedy(errors.New("down"), "Start it.") })
		try("b", Trial{Destination: "test", Error: "down", Remedy: "Start it."})
		s.expect(0, "a", "a", "unwanted")
		s.expectStatus(Status{})
	})
}

func TestBacklogs_FindsTheOldestWantedAlert(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{})
		s.stop()
		d := s.all[0].d
		expect := func(d Destination, oldest time.Time, size int) {
			s.t.Helper()
			if got := Backlogs(s.t.Context(), s.home, []Destination{d}, false)[0]; got.Err != nil || !got.Oldest.Equal(oldest) || got.Bytes != int64(size) {
				s.t.Errorf("got %+v, want %d bytes since %v", got, size, oldest)
			}
		}
		s.alert("unwanted")
		expect(d, time.Time{}, 0)
		s.pass(time.Minute)
		first, size := time.Now(), 2*len(record(s.source, 10, "a"))
		s.alert("a")
		s.rotate("2000/Jan/ossec-alerts-02")
		s.compress("2000/Jan/ossec-alerts-01")
		s.pass(time.Minute)
		s.alert("b")
		expect(d, first, size)
		d.Settings = "corrected"
		expect(d, first, size)
		d.Name = "new"
		expect(d, time.Time{}, 0)

		s.start(Destination{})
		s.expect(time.Second, "a", "b")
	})
}
