package agentdb

import (
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Neither the name nor the modification time orders backups reliably: local time can go
// back, and copying changes a file's time. So Testudo stores the time and order in the
// comment of the gzip header, which other readers ignore.
const (
	backupComment = "testudo-backup 1 made=%d order=%d"

	// zoneSpread is the largest difference between two time zones.
	zoneSpread = 26 * time.Hour
)

// BackupInfo describes one backup.
type BackupInfo struct {
	Name  string
	Tag   string // "", "-pre_restore", "-pre_upgrade", or one that a user added
	Made  time.Time
	Bytes int64

	// order is the sort key: the creation time in Unix seconds, increased if necessary
	// so that the backup sorts after all earlier ones.
	order int64
}

func (b BackupInfo) comment() string { return fmt.Sprintf(backupComment, b.Made.Unix(), b.order) }

// ListBackups returns the backups in dir, the oldest first.
func ListBackups(dir string) ([]BackupInfo, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list backups of the agent database: %w", err)
	}
	var all []BackupInfo
	for _, e := range entries {
		if !IsBackupName(e.Name()) || !e.Type().IsRegular() {
			continue
		}
		if info, err := e.Info(); err == nil {
			all = append(all, describeBackup(dir, info))
		}
	}
	slices.SortFunc(all, func(a, b BackupInfo) int {
		return cmp.Or(cmp.Compare(a.order, b.order), a.Made.Compare(b.Made), cmp.Compare(a.Name, b.Name))
	})
	return all, nil
}

func describeBackup(dir string, info fs.FileInfo) BackupInfo {
	name, modified := info.Name(), info.ModTime().Unix()
	made, order, err := readBackupComment(filepath.Join(dir, name))
	if err != nil { // no such header comment: made by Wazuh or Testudo 0.1
		made = modified
		if named, _ := backupDate(name); info.ModTime().Sub(named) > zoneSpread {
			made = named.Unix() // mtime is far later than the date in the name, so the file is a copy
		}
		order = made
	}
	return BackupInfo{
		Name: name, Tag: name[len(backupPrefix)+len(backupTime) : len(name)-len(backupSuffix)],
		Made: time.Unix(min(made, modified), 0), Bytes: info.Size(), order: order,
	}
}

func readBackupComment(path string) (made, order int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, 0, err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err == nil {
		_, err = fmt.Sscanf(z.Comment, backupComment, &made, &order)
	}
	return made, order, err
}

// NameForImport returns a free name in dir for a backup that has come without one.
func NameForImport(dir string) string {
	others, _ := ListBackups(dir) // writing the backup reports an unusable directory
	return nextBackup(others, time.Now(), "-imported").Name
}

// nextBackup returns the description of a new backup that sorts after the others. If
// the name for the current second is taken, it uses the next free second.
func nextBackup(others []BackupInfo, now time.Time, tag string) BackupInfo {
	b, named := BackupInfo{Tag: tag, Made: now, order: now.Unix()}, now.Truncate(time.Second)
	if len(others) > 0 {
		newest := others[len(others)-1]
		b.order = max(b.order, newest.order+1)
		// If backups are made in quick succession, use a time after that of the newest
		// backup. Otherwise we might reuse the name of a backup that was just deleted.
		if last, _ := backupDate(newest.Name); !last.Before(named) && last.Sub(named) < time.Minute {
			named = last.Add(time.Second)
		}
	}
	for ; ; named = named.Add(time.Second) {
		b.Name = backupPrefix + named.Format(backupTime) + tag + backupSuffix
		if !slices.ContainsFunc(others, func(o BackupInfo) bool { return o.Name == b.Name }) {
			return b
		}
	}
}

// Backups returns the names of the backups, the oldest first.
func (s *Store) Backups() ([]string, error) {
	all, err := ListBackups(s.backupOptions().Dir)
	names := make([]string, len(all))
	for i, b := range all {
		names[i] = b.Name
	}
	return names, err
}

// IsBackupName reports whether a file is named like a backup.
func IsBackupName(name string) bool {
	_, ok := backupDate(name)
	return ok
}

// backupDate parses the time in a backup's name. ok is false if name is not a backup's
// name.
func backupDate(name string) (at time.Time, ok bool) {
	rest, ok := strings.CutPrefix(name, backupPrefix)
	if !ok {
		return at, false
	}
	if rest, ok = strings.CutSuffix(rest, backupSuffix); !ok || len(rest) < len(backupTime) {
		return at, false
	}
	at, err := time.ParseInLocation(backupTime, rest[:len(backupTime)], time.Local)
	return at, err == nil
}

// prune deletes the oldest backups beyond BackupOptions.MaxFiles. preUpgrade selects
// either the backups made before a schema upgrade or all others. The two kinds are
// counted separately, because a pre-upgrade backup is the only way back to the older
// release.
func (s *Store) prune(preUpgrade bool) {
	s.backupMu.Lock()
	defer s.backupMu.Unlock()
	o := s.backupOptions()
	all, err := ListBackups(o.Dir)
	all = slices.DeleteFunc(all, func(b BackupInfo) bool { return (b.Tag == tagPreUpgrade) != preUpgrade })
	for _, b := range all[:max(0, len(all)-o.MaxFiles)] {
		err = errors.Join(err, os.Remove(filepath.Join(o.Dir, b.Name)))
	}
	if err != nil {
		s.log.Warn("Can't delete old backups of the agent database.", slog.Any("error", err))
	}
}
