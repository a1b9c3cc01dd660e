package inventory

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func TestStore_LogsLostInventory(t *testing.T) {
	remove := func(t *testing.T, s *Store) { check.Must(t, os.Remove(s.path(1))) }
	overwrite := func(t *testing.T, s *Store) {
		check.Must(t, os.WriteFile(s.path(1), s.template.data, fileMode))
		check.Must(t, os.Chtimes(s.path(1), time.Time{}, time.Unix(1, 0))) // the clock may not have ticked, so force a different mtime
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
			check.Must(t, addHotfix(t, s, 1, "KB1"))
			check.Must(t, addHotfix(t, s, 2, "KB1"))
			if tt.restart {
				check.Must(t, s.Close())
				s = openStore(t, s.o)
			}
			tt.accident(t, s)
			check.Must(t, addHotfix(t, s, 1, "KB2"))
			check.Must(t, addHotfix(t, s, 1, "KB3"))
			if got := log.String(); !strings.Contains(got, tt.want) || strings.Count(got, "001.db") != min(len(tt.want), 1) {
				t.Errorf("log: %q", got)
			}
		})
	}
}
