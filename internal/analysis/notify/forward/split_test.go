package forward

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// filter is a destination that refuses groups with the alert "bad" or "suspect". It records
// a withheld alert as "notice".
type filter struct {
	home     *testHome
	attempts int // guarded by home.mu
}

func (f *filter) destination(perHour int) Destination {
	return Destination{Group: true, Splits: true, PerHour: perHour, Send: func(ctx context.Context, alerts []*Alert) error {
		f.home.mu.Lock()
		f.attempts++
		f.home.mu.Unlock()
		shown := make([]*Alert, len(alerts))
		for i, a := range alerts {
			shown[i] = a
			switch {
			case a.Withheld:
				shown[i] = &Alert{Description: "notice"}
			case a.Description == "bad":
				return Rejected(errTest)
			case a.Description == "suspect":
				return Ambiguous(errTest, 0)
			}
		}
		return f.home.send(ctx, shown)
	}}
}

func (f *filter) expectAttempts(low, high int) {
	f.home.t.Helper()
	f.home.mu.Lock()
	defer f.home.mu.Unlock()
	if f.attempts < low || f.attempts > high {
		f.home.t.Errorf("%d attempts, want %d to %d", f.attempts, low, high)
	}
}

func TestSplit_OnlyOffendingAlertsAreLeft(t *testing.T) {
	for alerts, want := range map[string]string{
		"bad":                 "notice",
		"bad a b c":           "notice a b+c",
		"a b c bad":           "a+b c notice",
		"a b bad bad c d e f": "a+b notice notice+c+d+e+f",
	} {
		inVirtualTime(t, func(s *testHome) {
			s.start((&filter{home: s}).destination(0))
			s.alert(strings.Fields(alerts)...)
			s.expect(time.Second, strings.Fields(want)...)
			bad := strings.Count(alerts, "bad")
			s.expectStatus(Status{Delivered: uint64(len(strings.Fields(alerts)) - bad), Failed: uint64(bad)}, "alerts-lost:test")
		})
	}
}

func TestSplit_RepeatsNothingAfterATemporaryErrorOrARestart(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		f := &filter{home: s}
		s.fail(func(first string) error { return map[string]error{"c": Unavailable(errTest, 0)}[first] })
		s.start(f.destination(0))
		s.alert("a", "b", "c", "bad")
		s.expect(time.Hour, "a+b")
		s.start(f.destination(0))
		s.expect(time.Minute)
		s.fail(nil)
		s.expect(time.Minute, "c", "notice")
	})
}

func TestSplit_FinishesAGroupBeyondTheHourlyLimit(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start((&filter{home: s}).destination(2))
		s.alert("a", "b", "c", "bad")
		s.expect(time.Minute, "a+b", "c", "notice")
		s.alert("d")
		s.expect(58 * time.Minute)
		s.expect(2*time.Minute, "d")
	})
}

func TestSplit_KeepsTheBacklogIfEverythingIsRefused(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		f := &filter{home: s}
		s.fail(func(string) error { return Rejected(errTest) })
		s.start(f.destination(12))
		alerts := make([]string, maxGroupAlerts)
		for i := range alerts {
			alerts[i] = fmt.Sprint(i)
		}
		s.alert(alerts...)
		s.expect(10 * time.Minute)
		f.expectAttempts(20, 50)
		if status := s.pool.Status()[0]; status.Failed != 0 || !strings.Contains(status.Error, "even a notice") {
			t.Errorf("the status is %+v", status)
		}
		s.fail(nil)
		s.expect(time.Minute, "0", strings.Join(alerts[1:], "+"))
	})
}

func TestSplit_SlowsDownInAFloodOfOffendingAlerts(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		f := &filter{home: s}
		s.start(f.destination(12))
		s.alert(append(slices.Repeat([]string{"bad"}, 199), "good")...)
		var notices []string
		for n := 1; n <= 64; n *= 2 {
			notices = append(notices, strings.Repeat("notice+", n-1)+"notice")
		}
		s.expect(20*time.Second, notices...)
		f.expectAttempts(freeRefusals, freeRefusals+30)
		s.expect(5*time.Minute, strings.Repeat("notice+", 72)+"good")
	})
}

// The parts of a split group can themselves use up a server's quota.
func TestSplit_AQuotaCostsNoAlert(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(first string) error { return map[bool]error{true: Rejected(errTest)}[first != "a"] })
		s.start((&filter{home: s}).destination(0))
		s.alert(slices.Concat(slices.Repeat([]string{"a"}, 300), slices.Repeat([]string{"b"}, 299), []string{"bad"})...)
		s.expect(time.Minute, strings.Repeat("a+", 299)+"a")
		s.fail(nil)
		time.Sleep(2 * time.Minute)
		if status := s.pool.Status()[0]; status.Delivered != 599 || status.Failed != 1 {
			t.Errorf("the status is %+v", status)
		}
	})
}

func TestSplit_ALastingSuspicionCountsAsARefusal(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start((&filter{home: s}).destination(0))
		s.alert("a", "b", "suspect", "c")
		s.expect(suspectTime)
		s.expect(2*maxPause, "a+b", "notice", "c")
		s.expectStatus(Status{Delivered: 3, Failed: 1, Errors: 15}, "alerts-lost:test")
	})
}

func TestSplit_AnAmbiguousOutageCostsNoAlert(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return Ambiguous(errTest, 0) })
		s.start((&filter{home: s}).destination(0))
		s.alert("a", "b", "c")
		s.expect(time.Hour)
		s.fail(nil)
		s.expect(2*maxPause, "a", "b+c")
	})
}
