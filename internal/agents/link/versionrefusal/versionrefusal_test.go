package versionrefusal

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/status"
)

func TestRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		r := &Refusals{Release: new(wazuhversion.Current), Health: status.NewBoard(), Log: slog.New(slog.NewTextHandler(&log, nil))}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() { _ = r.Run(ctx) }()
		expect := func(when string, raised int) {
			t.Helper()
			synctest.Wait()
			if len(r.Health.All()) != raised {
				t.Fatalf("%s: conditions %v", when, r.Health.All())
			}
		}
		for range 100 {
			r.Note("web-01", "v4.14.7")
		}
		expect("after refusals", 1)
		if c := r.Health.All()[0]; !strings.Contains(c.Detail, `4.7.5 are refused. The latest: "web-01"`) || !strings.Contains(c.Remedy, "'version: 4.14.7'") {
			t.Errorf("got %+v", c)
		}
		if text := log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "allow_higher_versions") {
			t.Errorf("want one line with the remedy, got:\n%s", text)
		}
		time.Sleep(quietTime - checkInterval)
		expect("before the quiet time has passed", 1)
		time.Sleep(checkInterval)
		expect("after the quiet time", 0)
		r.Note("web-01", "v4.14.7")
		r.Release.Set(wazuhversion.Newest)
		expect("after the node's release has risen", 0)
	})
}

func TestRemedy_SuggestsOnlyTestedVersions(t *testing.T) {
	for _, version := range []string{"v5.0.0", "v4.99.0", "v4.x"} {
		if got := remedy(version); strings.Contains(got, "version:") {
			t.Errorf("%s: %s", version, got)
		}
	}
}

func TestRemedy_RepeatsNoClaimedVersion(t *testing.T) {
	for _, version := range []string{"v4.8.0", "v4.9.99999", "v4.14.9"} {
		if got := remedy(version); !strings.Contains(got, "'version: "+wazuhversion.Newest.String()+"'") {
			t.Errorf("%s: %s", version, got)
		}
	}
}
