package export

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

func TestChecks_NoticeTime(t *testing.T) {
	for name, c := range map[string]struct {
		checks                  int
		interval, silence, want time.Duration
	}{
		"HAProxy":            {5, 2 * time.Second, time.Second, 7 * time.Second},
		"a stopped balancer": {5, 2 * time.Second, 5 * time.Second, 0},
		"an operator":        {2, 2 * time.Second, 0, 0},
		"a waiting script":   {50, 10 * time.Millisecond, 0, 0},
		"a slow monitor":     {5, time.Minute, 0, 0},
	} {
		checks, now := new(Checks), time.Now()
		for range c.checks {
			now = now.Add(c.interval)
			checks.note(&http.Request{RemoteAddr: "192.0.2.1:1"}, now)
		}
		if got := checks.NoticeTime(now.Add(c.silence)); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestChecks_Bounded(t *testing.T) {
	checks, now := new(Checks), time.Now()
	for i := range 2 * maxCheckers {
		checks.note(&http.Request{RemoteAddr: fmt.Sprintf("192.0.2.%d:1", i)}, now)
	}
	if len(checks.checkers) != maxCheckers {
		t.Errorf("%d clients are remembered", len(checks.checkers))
	}
}
