package readiness

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// outcome is what a node does at the end of a start.
type outcome struct{ analyses, hasAll, turnsAway, warns bool }

// start is one start of a node.
type start struct {
	key       identity.Fingerprint
	wasInSync bool
	revoke    bool
	progress  Progress
	lasts     time.Duration
	want      outcome
}

func (s start) run(t *testing.T, dir string) (got outcome) {
	root, err := home.Open(dir)
	check.Must(t, err)
	defer root.Close()
	health := status.NewBoard()
	g := New(Config{
		Home: root, Health: health, Log: slog.New(slog.DiscardHandler),
		Key:       func() identity.Fingerprint { return s.key },
		Progress:  func() Progress { return s.progress },
		WasInSync: func() bool { return s.wasInSync },
		Analyse:   func(context.Context) { got.analyses = true },
		TurnAway:  func(holds bool, _ string) { got.turnsAway = holds },
	})
	if s.revoke {
		g.SetRevoked(true)
	}
	ctx, cancel := context.WithTimeout(t.Context(), s.lasts+time.Second)
	defer cancel()
	check.Must(t, g.Run(ctx))
	got.hasAll, got.warns = g.HasFiles() && g.HasGroups(), len(health.All()) > 0
	return got
}

func TestGate_Starts(t *testing.T) {
	ready := outcome{analyses: true, hasAll: true}
	synced := start{progress: Progress{true, true, true}, want: ready}
	connected := Progress{HasMaster: true}
	revoked := outcome{turnsAway: true, warns: true}
	for name, starts := range map[string][]start{
		"never had files":  {{lasts: 2 * syncWait, want: outcome{warns: true}}},
		"without a master": {synced, {lasts: masterWait / 2}, {lasts: masterWait, want: ready}},
		"after an upgrade": {{wasInSync: true}, {lasts: masterWait, want: ready}},
		"without groups":   {{progress: Progress{HasMaster: true, HasFiles: true}, lasts: syncWait, want: outcome{analyses: true}}},
		"files don't arrive": {
			synced,
			{progress: connected, lasts: syncWait / 2, want: outcome{warns: true}},
			{progress: connected, lasts: syncWait, want: outcome{analyses: true}},
		},
		"revoked, then joined again": {
			synced, {revoke: true, want: revoked}, {want: revoked},
			{key: "new", wasInSync: true, lasts: masterWait, want: outcome{warns: true}},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseDir), 0o750))
			for i, s := range starts {
				if got := s.run(t, dir); got != s.want {
					t.Errorf("%s, start %d: got %+v, want %+v", name, i+1, got, s.want)
				}
			}
		})
	}
}
