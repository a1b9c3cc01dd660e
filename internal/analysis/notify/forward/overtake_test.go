package forward

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"
)

func refuse(err error) func(string) error {
	return func(description string) error { return map[string]error{"bad": err}[description] }
}

func TestAmbiguous_AnOutageLosesNothingAndKeepsTheOrder(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return Ambiguous(errTest) })
		s.start(Destination{Retries: 3})
		want := slices.Concat([]string{"a", "b"}, slices.Repeat([]string{"c"}, 2*maxAhead), []string{"d"})
		s.alert(want...)
		s.expect(time.Hour)
		s.stop()
		if n := len(s.all[0].ahead); n != maxAhead {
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
		"with retries": {Ambiguous(errTest), 6},
		"without":      {Ambiguous(Rejected(errTest)), 2},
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

// Each accepted alert proves only one refusal, so a destination that accepts a single
// request and fails again can't lose its backlog.
func TestAmbiguous_SeveralRefusedAlerts(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(refuse(Ambiguous(errTest)))
		s.start(Destination{Retries: 1})
		s.alert("bad", "bad", "bad", "a")
		s.expect(time.Minute, "a")
		s.alert("b")
		s.expect(time.Minute, "b")
		if failed := s.all.Status()[0].Failed; failed != 2 {
			t.Errorf("%d alerts have failed", failed)
		}
		s.fail(nil)
		s.start(Destination{})
		s.expect(time.Second, "bad", "a", "b") // a restart repeats the alerts that have overtaken a waiting one
	})
}

func TestAlert_Place(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		var places []string
		s.start(Destination{Send: func(_ context.Context, alerts []*Alert) error {
			places = append(places, alerts[0].Place())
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
