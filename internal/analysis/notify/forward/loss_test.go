package forward

import (
	"strings"
	"testing"
	"time"
)

// expireOne lets one alert become too old during an outage, and returns its time.
func (s *testHome) expireOne() time.Time {
	at := time.Now()
	s.fail(func(string) error { return Unavailable(errTest, time.Hour) })
	s.start(Destination{})
	s.alert("a")
	s.pass(time.Minute)
	s.pool.Accept(Receipt{Destination: "test"})
	if s.condition("alerts-undelivered:test") == "" {
		s.t.Error("a sample has ended the warning while an alert waits")
	}
	s.pass(4*time.Hour + time.Minute)
	return at
}

func TestLoss_EndsWithTheRightReceipt(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		at := s.expireOne()
		if got := s.condition("alerts-undelivered:test"); !strings.Contains(got, "a successful 'testudo alerts test test'") {
			s.t.Errorf("the condition is %q", got)
		}
		s.pool.Accept(Receipt{Destination: "test"})
		s.pool.Accept(Receipt{"test", at.Add(time.Second), time.Now()})
		s.pool.Accept(Receipt{"other", at, time.Now()})
		const command = "'testudo alerts resend test --since 2000-01-01T00:00:00Z --until 2000-01-01T00:00:00.001Z'"
		if got := s.health.All(); len(got) != 1 || !strings.Contains(got[0].Remedy, command) {
			s.t.Errorf("the conditions are %+v", got)
		}
		s.pool.Accept(Receipt{"test", at, at.Add(time.Millisecond)})
		s.start(Destination{})
		s.expectStatus(Status{})
		s.stop()
		if strings.Count(s.log.String(), command) != 1 {
			s.t.Errorf("the log is %s", &s.log)
		}
	})
}

func TestLoss_OutlastsARestartAndAWeekend(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.expireOne()
		for _, step := range []struct {
			after time.Duration
			want  string
		}{{60 * time.Hour, "1 alert didn't reach test."}, {12 * time.Hour, ""}} {
			s.stop()
			s.all[0].o.Health.ClearOwn()
			s.pass(step.after)
			s.start(Destination{})
			if got := s.condition("alerts-lost:test"); got != step.want {
				s.t.Errorf("the condition is %q, want %q", got, step.want)
			}
		}
	})
}

func TestLoss_RestartsDuringAnOutageAddNothing(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return Unavailable(errTest, time.Hour) })
		s.start(Destination{})
		s.stop()
		s.alert("old", "old")
		s.pass(4 * time.Hour)
		s.alert("waiting")
		for range 3 {
			s.start(Destination{})
			s.pass(time.Minute)
			if got := s.condition("alerts-lost:test"); !strings.HasPrefix(got, "2 alerts didn't reach") {
				s.t.Errorf("the condition is %q", got)
			}
		}
	})
}

func TestLoss_ComesBackWithTheBackupOfALostDisk(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		lost := loss{span: span{1, 2}, Alerts: 3, SkippedAt: time.Now().Unix()}
		arrivals := []Arrival{{Kind: Added, File: "1999/Dec/ossec-alerts-31.json"}}
		for isSameDisk, want := range map[bool]loss{false: lost, true: {}} {
			r := Restore{Home: s.home, IsSameDisk: isSameDisk, Arrivals: arrivals}
			own := new(state)
			for range 2 {
				own = r.join(JSON, own, &state{Lost: lost})
				if own.Lost != want {
					s.t.Errorf("on the same disk: %t; got %+v, want %+v", isSameDisk, own.Lost, want)
				}
			}
		}
	})
}
