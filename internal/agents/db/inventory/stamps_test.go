package inventory

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
)

func TestStore_LogsLostInventory(t *testing.T) {
	remove := func(t *testing.T, s *Store) { must(t, os.Remove(s.path(1))) }
	overwrite := func(t *testing.T, s *Store) {
		must(t, os.WriteFile(s.path(1), s.template.data, fileMode))
		must(t, os.Chtimes(s.path(1), time.Time{}, time.Unix(1, 0))) // the clock may not have ticked, so force a different mtime
	}
	for name, tt := range map[string]struct {
		maxOpen  int
		restart  bool
		accident func(*testing.T, *Store)
		want     string
	}{
		"deleted while closed":     {1, false, remove, "was deleted"},
		"deleted before first use": {2, true, remove, "was deleted"},
		"overwritten while closed": {1, false, overwrite, "was changed"},
		"overwritten while open":   {2, false, overwrite, "was changed"},
		"untouched":                {1, false, func(*testing.T, *Store) {}, ""},
		"removed by request":       {1, false, func(t *testing.T, s *Store) { s.Remove(t.Context(), []agent.ID{1}) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var log strings.Builder
			s := openStore(t, Options{MaxOpen: tt.maxOpen, Log: slog.New(slog.NewTextHandler(&log, nil))})
			must(t, addHotfix(t, s, 1, "KB1"))
			must(t, addHotfix(t, s, 2, "KB1"))
			if tt.restart {
				must(t, s.Close())
				s = openStore(t, s.o)
			}
			tt.accident(t, s)
			must(t, addHotfix(t, s, 1, "KB2"))
			must(t, addHotfix(t, s, 1, "KB3"))
			if got := log.String(); !strings.Contains(got, tt.want) || strings.Count(got, "001.db") != min(len(tt.want), 1) {
				t.Errorf("log: %q", got)
			}
		})
	}
}
