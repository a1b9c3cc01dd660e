package service

import (
	"log/slog"
	"strings"
	"testing"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/status"
)

func TestLoader_FollowsTheRelease(t *testing.T) {
	var log strings.Builder
	c, current := newConfig(newHome(t)), wazuhversion.NewCurrent(wazuhversion.Baseline)
	c.Health, c.Settings.Release = status.NewBoard(), current
	l := newLoader(&c, slog.New(slog.NewTextHandler(&log, nil)))
	l.quiet = 0
	loads := func() bool {
		for {
			if rules, changing := l.poll(); !changing {
				return rules != nil
			}
		}
	}
	if !loads() || loads() || strings.Contains(log.String(), "work as in") {
		t.Fatalf("4.7.5: %s", &log)
	}
	current.Set(wazuhversion.Newest)
	if !loads() || loads() || strings.Count(log.String(), "work as in Wazuh "+wazuhversion.Newest.String()) != 1 {
		t.Errorf("after the release has risen: %s", &log)
	}
}
