package forward

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/testkit/check"
)

// anEcho names another destination than the tests have, because two must not feed each other.
const anEcho = "alerts-lost:other"

// healthRecord returns the alert that the analysis writes when a condition ends. If isAgent is
// set, it returns an agent's imitation.
func (s *testHome) healthRecord(condition, description string, isAgent bool) string {
	h := event.Health{State: event.HealthEnded, Condition: condition}
	if condition == "node-down" {
		h.Severity = "critical"
	}
	var e event.Event
	check.Must(s.t, e.Parse(string(h.Message()), time.Now(), "m"))
	e.DecodeHealth()
	if isAgent {
		e.AgentID = "007"
		e.Location = "(web) any->" + e.Location
	}
	v := &event.Verdict{Rule: &event.Rule{ID: 184, Level: 8, Groups: "cluster_health,"}, Description: description}
	r := alert.New(alert.Options{Manager: "m"})
	if s.source == Text {
		text, _ := r.AppendText(nil, &e, v, nil)
		return string(text)
	}
	text, _ := r.AppendJSON(nil, &e, v, nil, alert.Alert)
	return string(text) + "\n"
}

func (s *testHome) echo(description string) { s.write(s.healthRecord(anEcho, description, false)) }

func TestEcho_Refused(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{})
		s.fail(func(string) error { return Rejected(errTest) })
		s.echo("ended")
		s.expect(time.Minute)
		s.expectStatus(Status{Failed: 1, Errors: 1, Error: errTest.Error()})
		s.stop()
		if !strings.Contains(s.log.String(), refusedMessage) {
			s.t.Errorf("the loss isn't logged: %s", s.log.String())
		}
	})
}

func TestEcho_ProlongsNoOtherLoss(t *testing.T) {
	for condition, isAgent := range map[string]bool{"node-down": false, anEcho: true} {
		forBothSources(t, func(s *testHome) {
			s.start(Destination{})
			s.fail(func(string) error { return Rejected(errTest) })
			s.write(s.healthRecord(condition, "no echo", isAgent))
			s.expect(6 * time.Minute)
			s.expectStatus(Status{Failed: 1, Errors: 1, Error: errTest.Error()}, "alerts-lost:test", "alerts-undelivered:test")
			s.echo("began")
			s.expect(6 * time.Minute)
			s.expectStatus(Status{Failed: 2, Errors: 2, Error: errTest.Error()}, "alerts-undelivered:test")
		})
	}
}

func TestEcho_HidesNoOutage(t *testing.T) {
	for _, splits := range []bool{false, true} {
		for failure, isDown := range map[error]bool{Unavailable(errTest, 0): true, Ambiguous(errTest, 0): false} {
			inVirtualTime(t, func(s *testHome) {
				s.start(Destination{Splits: splits})
				s.fail(func(string) error { return failure })
				s.echo("ended")
				s.expect(7 * time.Minute)
				if raised := s.health.All(); isDown != (len(raised) > 0) {
					s.t.Errorf("splits %t, down %t: %+v", splits, isDown, raised)
				}
				s.alert("waits")
				s.expect(5 * time.Minute)
				if s.condition("alerts-undelivered:test") == "" {
					s.t.Errorf("splits %t, down %t: no condition", splits, isDown)
				}
			})
		}
	}
}

func TestEcho_Expired(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{})
		s.stop()
		s.echo("ended")
		s.pass(4 * time.Hour)
		s.start(Destination{})
		s.expect(time.Minute)
		s.expectStatus(Status{Skipped: 1})
	})
}

func TestEcho_HourlyLimit(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.pass(50 * time.Minute)
		s.start(Destination{PerHour: 1})
		s.alert("a")
		s.echo("ended")
		s.expect(3*time.Minute, "a")
		if raised := s.health.All(); len(raised) > 0 {
			s.t.Errorf("an echo has raised %+v", raised)
		}
		s.alert("b")
		s.expect(3 * time.Minute)
		if s.condition("alerts-held:test") == "" {
			s.t.Error("the alert behind the echo waits without a condition")
		}
		s.alert("c")
		s.expect(5*time.Minute, "ended+b+c")
		s.expectStatus(Status{Delivered: 4})
	})
}

func TestHourlyLimit_LostNodeIsUrgent(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{PerHour: 1})
		s.alert("a")
		s.expect(time.Second, "a")
		for range urgentPerHour {
			s.write(s.healthRecord("node-down", "imitation", true))
			s.expect(5 * time.Second)
			s.write(s.healthRecord("node-down", "lost", false))
			s.expect(2*time.Second, "imitation+lost")
		}
		s.write(s.healthRecord("node-down", "one too many", false))
		s.expect(time.Minute)
	})
}

func TestEcho_Reduced(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.startBulk()
		s.echo("bad field")
		s.expect(time.Minute, "bad field")
		s.expectStatus(Status{Delivered: 1, Fallbacks: map[string]uint64{"field": 1}})
	})
}
