package forward

import (
	"os"
	"path/filepath"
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
		s.pool.Accept(Receipt{Destination: "test", Since: at.Add(time.Microsecond), Until: time.Now()})
		s.pool.Accept(Receipt{Destination: "other", Since: at, Until: time.Now()})
		const command = "'testudo alerts resend test --since 2000-01-01T00:00:00Z --until 2000-01-01T00:00:00.001Z'"
		if got := s.health.All(); len(got) != 1 || !strings.Contains(got[0].Remedy, command) {
			s.t.Errorf("the conditions are %+v", got)
		}
		s.pool.Accept(Receipt{Destination: "test", Since: at, Until: at.Add(time.Millisecond)})
		s.start(Destination{})
		s.expectStatus(Status{})
		s.stop()
		if strings.Count(s.log.String(), command) != 1 {
			s.t.Errorf("the log is %s", &s.log)
		}
	})
}

func TestLoss_ShrinksWithEachPartThatIsResent(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		start := time.Now()
		s.start(Destination{})
		s.stop()
		for range 4 {
			s.alert("old")
			s.pass(time.Hour)
		}
		s.pass(4 * time.Hour)
		s.start(Destination{})
		s.pass(time.Minute)
		for _, step := range []struct {
			since, until time.Duration
			text, period string
		}{
			{time.Hour, 2 * time.Hour, "4 alerts", "--since 2000-01-01T00:00:00Z --until 2000-01-01T03:00:00.001Z"},
			{0, time.Hour, "Up to 4 alerts", "--since 2000-01-01T01:00:00Z --until 2000-01-01T03:00:00.001Z"},
			{3 * time.Hour, 9 * time.Hour, "Up to 4 alerts", "--since 2000-01-01T01:00:00Z --until 2000-01-01T03:00:00Z"},
		} {
			s.pool.Accept(Receipt{Destination: "test", Since: start.Add(step.since), Until: start.Add(step.until)})
			s.stop()
			s.all[0].o.Health.ClearOwn()
			s.start(Destination{})
			s.pass(time.Minute)
			text := s.condition("alerts-lost:test")
			if all := s.health.All(); !strings.HasPrefix(text, step.text) || !strings.Contains(all[0].Remedy, step.period) {
				s.t.Errorf("after resending from %v to %v, the conditions are %+v", step.since, step.until, all)
			}
		}
		s.pool.Accept(Receipt{Destination: "test", Since: start.Add(time.Hour), Until: start.Add(3 * time.Hour)})
		if got := s.condition("alerts-lost:test"); got != "" {
			s.t.Errorf("after the last part, the condition is %q", got)
		}
	})
}

func TestReceipt_OtherSettingsProveNothing(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		ca := filepath.Join(s.t.TempDir(), "ca.pem")
		s.fail(func(string) error { return Unavailable(errTest, time.Hour) })
		s.start(Destination{Files: []string{ca}})
		s.alert("a")
		s.pass(5 * time.Hour)
		s.pool.Accept(Receipt{Destination: "test", MayStillFail: true})
		if s.condition("alerts-undelivered:test") == "" {
			s.t.Error("a doubtful receipt has ended the warning")
		}
		if err := os.WriteFile(ca, []byte("new"), 0o600); err != nil {
			s.t.Fatal(err)
		}
		s.pool.Accept(Receipt{Destination: "test"})
		if s.condition("alerts-undelivered:test") == "" {
			s.t.Error("a sample has ended the warning, although the node hasn't read the new file")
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
