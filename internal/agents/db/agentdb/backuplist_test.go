package agentdb

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func TestBackups_KeepTheirOrder(t *testing.T) {
	const day = 24 * time.Hour
	for what, other := range map[string]struct {
		named, modified time.Duration // time in the file's name and its mtime, relative to now
		due             bool
	}{
		"zone moved west": {named: 8 * time.Hour, modified: -time.Hour},
		"zone moved east": {named: -30 * time.Hour, modified: -20 * time.Hour},
		"clock set back":  {named: 99 * day, modified: 99 * day, due: true},
		"copied in":       {named: -9 * day, due: true},
	} {
		t.Run(what, func(t *testing.T) {
			s := startHome(t, BackupOptions{MaxFiles: 2})
			o, now := s.backupOptions(), time.Now()
			last := backupPrefix + now.Add(other.named).Format(backupTime) + backupSuffix
			check.Must(t, os.MkdirAll(o.Dir, 0o750))
			check.Must(t, os.WriteFile(filepath.Join(o.Dir, last), nil, 0o600))
			check.Must(t, os.Chtimes(filepath.Join(o.Dir, last), now, now.Add(other.modified)))
			if wait := s.backupWait(o); wait <= 0 != other.due {
				t.Errorf("the next backup is due in %s", wait)
			}
			for i := range 3 { // these backups usually fall within the same second
				path, err := s.Backup(t.Context())
				check.Must(t, err)
				if i > 0 { // copying the directory can give the files arbitrary times
					check.Must(t, os.Chtimes(filepath.Join(o.Dir, last), now, now.Add(day)))
				}
				want := []string{last, filepath.Base(path)}
				if got, _ := s.Backups(); !slices.Equal(got, want) || s.backupWait(o) <= 0 {
					t.Fatalf("%v, want %v; due in %s", got, want, s.backupWait(o))
				}
				last = want[1]
			}
		})
	}
}
