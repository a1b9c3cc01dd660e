package forward

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/lifecycle"
)

var errTest = errors.New("no")

// inVirtualTime runs a test in a synctest bubble, with a new home whose alert source is
// JSON.
func inVirtualTime(t *testing.T, test func(s *testHome)) {
	synctest.Test(t, func(t *testing.T) { test(newTestHome(t, JSON)) })
}

func TestForwarder_Retries(t *testing.T) {
	for name, test := range map[string]struct {
		err      error
		attempts uint64
	}{
		"an error":    {errTest, 3},
		"a rejection": {Rejected(errTest), 1},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(s *testHome) {
				s.fail(func(description string) error { return map[string]error{"bad": test.err}[description] })
				s.start(Destination{Retries: 2})
				s.alert("bad", "good")
				s.expect(10*time.Second, "good")
				s.expectStatus(Status{Delivered: 1, Failed: 1, Errors: test.attempts}, "alerts-lost:test")
			})
		})
	}
}

func TestForwarder_KeepsAlertsForAnUnavailableDestination(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return Unavailable(errTest, 25*time.Minute) })
		s.start(Destination{})
		s.alert("too old", "too old")
		s.expect(time.Hour)
		s.expectStatus(Status{Errors: 3, Behind: 3600, Error: "no"}, "alerts-undelivered:test")
		s.alert("a", "b")
		s.start(Destination{})
		s.expect(130 * time.Minute)
		s.expectStatus(Status{Skipped: 2, Errors: 6, Behind: 130 * 60, Error: "no"}, "alerts-lost:test", "alerts-undelivered:test")
		s.fail(nil)
		s.expect(21*time.Minute, "a", "b")
		s.expectStatus(Status{Delivered: 2, Skipped: 2, Errors: 6}, "alerts-lost:test")
	})
}

func TestForwarders_AreIndependent(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		hang := func(ctx context.Context, _ []*Alert) error {
			<-ctx.Done()
			return ctx.Err()
		}
		s.start(Destination{}, Destination{Send: hang})
		s.alert("a", "b")
		s.expect(time.Second, "a", "b")
		s.start(Destination{}, Destination{})
		s.expect(time.Second, "a", "b") // only the second destination gets them
		if name := s.pool.Status()[1].Name; name != "test #2" {
			t.Errorf("the second destination is called %q", name)
		}
	})
}

func TestForwarder_FinishesADeliveryWhenItStops(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{Send: func(ctx context.Context, alerts []*Alert) error {
			lifecycle.Sleep(ctx, 2*time.Second)
			return errors.Join(ctx.Err(), s.send(ctx, alerts))
		}})
		s.alert("a", "b")
		s.expect(time.Second)
		s.start(Destination{})
		s.expect(time.Second, "a", "b")
	})
}

func TestForwarder_GroupsAlerts(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{Group: true, Delay: 5 * time.Second})
		s.alert("a")
		s.expect(4 * time.Second)
		s.alert("b")
		s.expect(2*time.Second, "a+b")

		s.alert(slices.Repeat([]string{"x"}, maxGroupAlerts+1)...)
		s.expect(6*time.Second, strings.Repeat("x+", maxGroupAlerts-1)+"x", "x")
		large := strings.Repeat("x", maxGroupBytes/2)
		s.alert(large, large, "c")
		s.expect(6*time.Second, large+"+"+large, "c")
	})
}

func TestForwarder_HoldsAlertsBeyondTheHourlyLimit(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{PerHour: 2})
		s.alert("a", "b", "c", "d")
		s.expect(time.Minute, "a", "b")
		s.start(Destination{PerHour: 2}) // a restart doesn't reset the count
		s.alert("e")
		s.expect(58 * time.Minute)
		s.expectStatus(Status{Behind: 59 * 60}, "alerts-held:test")
		s.expect(time.Minute, "c+d+e")
		s.alert("f", "g")
		s.expect(time.Second, "f")
	})
}

// Each destination must keep its own position when others are removed, edited or reordered.
// That is hard because sections of ossec.conf have no id, and can share a name.
func TestForwarders_KeepTheirPositionsWhenSettingsChange(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		down := func(context.Context, []*Alert) error { return Unavailable(errTest, 0) }
		s.start(Destination{Settings: "retired", Send: down}, Destination{Settings: "good"}, Destination{Settings: "good"})
		s.alert("a")
		s.expect(time.Second, "a", "a")
		s.start(Destination{Settings: "good"}, Destination{Settings: "good"})
		s.expect(time.Second)

		s.start(Destination{Settings: "good"}, Destination{Settings: "mistyped", Send: down})
		s.alert("b")
		s.expect(time.Second, "b")
		s.start(Destination{Settings: "corrected"}, Destination{Settings: "good"})
		s.expect(time.Second, "b")
		if first, second := s.pool.Status()[0], s.pool.Status()[1]; first.Delivered != 1 || second.Delivered != 0 {
			s.t.Errorf("the backlog went to the wrong destination: %+v, %+v", first, second)
		}
	})
}
