package forward

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func refuse(err error) func(string) error {
	return func(description string) error { return map[string]error{"bad": err}[description] }
}

func TestAmbiguous_AnOutageLosesNothingAndKeepsTheOrder(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return Ambiguous(errTest, 0) })
		s.start(Destination{Retries: 3})
		large := strings.Repeat("c", maxAheadBytes/64)
		want := slices.Concat([]string{"a", "b"}, slices.Repeat([]string{large}, 70), []string{"d"})
		s.alert(want...)
		s.expect(time.Hour)
		s.stop()
		if n := len(s.all[0].ahead); n != 1+64 {
			t.Errorf("%d alerts are in memory", n)
		}
		s.start(Destination{Retries: 3})
		s.expect(time.Minute)
		s.fail(nil)
		s.expect(time.Minute, want...)
	})
}

func TestAmbiguous_OneAlertDoesNotBlockTheOthers(t *testing.T) {
	for name, test := range map[string]struct {
		err      error
		attempts uint64
	}{
		"with retries": {Ambiguous(errTest, 0), 6},
		"without":      {Ambiguous(Rejected(errTest), 0), 2},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(s *testHome) {
				s.fail(refuse(test.err))
				s.start(Destination{Retries: 2})
				s.alert("bad", "a", "b")
				s.expect(10*time.Second, "a", "b")
				s.expectStatus(Status{Delivered: 2, Failed: 1, Errors: test.attempts}, "alerts-lost:test")
			})
		})
	}
}

func TestAmbiguous_ABriefRecoveryCostsOneAlert(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(refuse(Ambiguous(errTest, 0)))
		s.start(Destination{Retries: 1})
		s.alert("bad", "bad", "bad", "a")
		s.expect(time.Hour, "a")
		s.fail(nil)
		s.start(Destination{})
		s.expect(time.Second, "bad", "bad", "a") // a restart repeats the alerts that have overtaken a waiting one
	})
}

func TestAmbiguous_AFloodDoesNotBlockTheOthers(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(refuse(Ambiguous(errTest, 0)))
		s.start(Destination{Retries: 3})
		good := slices.Repeat([]string{"a"}, 10)
		s.alert(slices.Repeat([]string{"bad"}, 1000)...)
		s.write(strings.Repeat(record(JSON, 3, "low"), 2*maxUnwanted))
		s.alert(good...)
		s.alert(slices.Repeat([]string{"bad", "a"}, 10)...)
		s.expect(15*time.Second, slices.Concat(good, good)...)
		if failed := s.pool.Status()[0].Failed; failed != 1010 {
			t.Errorf("%d alerts have failed", failed)
		}

		s.fail(func(string) error { return Ambiguous(errTest, 0) }) // an outage with the same error
		s.alert("b", "c", "d")
		s.expect(time.Hour)
		s.fail(nil)
		s.expect(time.Minute, "b", "c", "d")
	})
}

func TestAmbiguous_APauseDelaysOnlyRepetitions(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(refuse(Ambiguous(errTest, 15*time.Minute)))
		s.start(Destination{})
		s.alert("bad")
		s.expect(50 * time.Minute)
		if attempts := s.pool.Status()[0].Errors; attempts != 4 {
			t.Errorf("%d attempts", attempts)
		}
		s.alert("a")
		s.expect(time.Minute, "a")
	})
}

func TestAlert_Place(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		var places []string
		s.start(Destination{Send: func(_ context.Context, alerts []*Alert) error {
			place, _, _ := strings.Cut(alerts[0].Place(), "-c")
			places = append(places, place)
			return nil
		}})
		s.alert("a", "b")
		s.rotate("2000/Jan/ossec-alerts-01-002")
		s.alert("c")
		s.expect(time.Second)
		s.stop()
		if want := []string{"20000101-0-0", fmt.Sprint("20000101-0-", len(record(JSON, 10, "a"))), "20000101-2-0"}; !slices.Equal(places, want) {
			t.Errorf("got %q, want %q", places, want)
		}
	})
}
