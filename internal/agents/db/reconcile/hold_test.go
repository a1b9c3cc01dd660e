package reconcile

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

// Delayed removals are logged as a warning at first, and as an error only if the delay
// persists.
func TestHold_IsAnErrorWhenItLasts(t *testing.T) {
	for _, tc := range []struct {
		name   string
		mends  func(w *fixture) // tries to fix the problem after the first warning
		worst  status.Severity
		logged []string
	}{
		{"their rows go, too", func(w *fixture) {
			for id := range agent.ID(40) {
				if err := w.db.DeleteAgent(t.Context(), id+1); err != nil {
					t.Error(err)
				}
			}
		}, 0, []string{"WARN Delaying the removal", "INFO no longer held back"}},
		{"the file is back", func(w *fixture) { w.put(layout.Keys, keyLines(1, 40)) },
			0, []string{"WARN Delaying the removal", "INFO no longer held back"}},
		{"nothing happens", func(*fixture) {},
			status.Critical, []string{"WARN Delaying the removal", "ERROR Still delaying"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t, false)
				var lines strings.Builder
				w.log = slog.New(slog.NewTextHandler(&lines, nil))
				w.put(layout.Keys, keyLines(1, 40))
				w.round()
				lines.Reset()
				w.put(layout.Keys, keyLines(41, 1))
				w.round()
				if w.health.Worst() != status.Warning {
					t.Errorf("at once: %v", w.health.All())
				}
				tc.mends(w)
				for range 3 {
					time.Sleep(time.Minute)
					w.round()
				}
				if got := w.health.Worst(); got != tc.worst {
					t.Errorf("in the end: %v, want %v", got, tc.worst)
				}
				var logged []string
				for line := range strings.Lines(lines.String()) {
					for _, end := range []string{"Delaying the removal", "no longer held back", "Still delaying"} {
						if strings.Contains(line, end) {
							level, _, _ := strings.Cut(line[strings.Index(line, "level=")+len("level="):], " ")
							logged = append(logged, level+" "+end)
						}
					}
				}
				if strings.Join(logged, "; ") != strings.Join(tc.logged, "; ") {
					t.Errorf("said %q, want %q", logged, tc.logged)
				}
			})
		})
	}
}

// Sync deletes any number of agents without delay, because its client.keys was written from
// replicated state and can be trusted.
func TestSync_RemovesWithoutDelay(t *testing.T) {
	for _, tc := range []struct {
		name, keys string
		left       int // agents in the database, without agent 0
	}{
		{"one agent", keyLines(1, 39), 39},
		{"most agents", keyLines(1, 2), 2},
		{"all agents", "", 0},
		{"but not for a truncated file", strings.TrimSuffix(keyLines(1, 2), "\n"), 40},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newFixture(t, true)
			w.put(layout.Keys, keyLines(1, 40))
			w.round()
			w.put(layout.Keys, tc.keys)
			if got := w.round(); got.AgentsRemoved != 0 {
				t.Fatalf("an ordinary comparison has removed %d agents", got.AgentsRemoved)
			}
			if err := w.Sync(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got := 40 - len(w.gone); got != tc.left {
				t.Errorf("%d agents are left, want %d", got, tc.left)
			}
		})
	}
}
