// Package globaldb checks, backs up and restores a home's agent database: through the running
// node, or in its file.
package globaldb

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/layout"
)

// Saved is the outcome of [Backup].
type Saved struct {
	Backup string `json:"backup"` // path of the backup file
	Bytes  int64  `json:"bytes"`
}

// Backup backs up the database of the node in dir.
func Backup(ctx context.Context, dir string) (Saved, error) {
	path, err := makeBackup(ctx, dir)
	if err != nil {
		return Saved{}, fmt.Errorf("back up the database of %s: %w", dir, err)
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	report := Saved{Backup: path}
	if info, err := os.Stat(path); err == nil {
		report.Bytes = info.Size()
	}
	return report, nil
}

// makeBackup asks the process that serves the database to back it up. If there is no
// such process, it backs up the file directly.
func makeBackup(ctx context.Context, dir string) (path string, err error) {
	conn, err := wdb.ConnectHome(ctx, dir)
	if errors.Is(err, wdb.ErrNoServer) {
		return backupFile(ctx, dir)
	}
	if err != nil {
		return "", err
	}
	defer conn.Close()
	payload, _, err := conn.Call(ctx, "global backup create")
	if err != nil {
		return "", err
	}
	var paths []string
	if err := json.Unmarshal(payload, &paths); err != nil || len(paths) != 1 {
		return "", fmt.Errorf("unexpected answer from the node: %.60q", payload)
	}
	return paths[0], nil
}

// Entry describes one backup.
type Entry struct {
	Name  string `json:"name"`
	Time  string `json:"time"` // local time
	Made  string `json:"made"` // Time converted to UTC, in RFC 3339 format
	Kind  string `json:"kind"` // "backup", "before a restore" or "before an upgrade"
	Bytes int64  `json:"bytes"`
}

// List returns the database backups of the node in dir, newest first.
func List(dir string) ([]Entry, error) {
	entries, err := agentdb.ListBackups(filepath.Join(dir, layout.DatabaseBackupDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for backups: %w", err)
	}
	kinds := map[string]string{"-pre_restore": "before a restore", "-pre_upgrade": "before an upgrade"}
	found := make([]Entry, 0, len(entries))
	for _, b := range slices.Backward(entries) {
		found = append(found, Entry{
			Name: b.Name, Time: b.Made.Format(time.DateTime), Made: b.Made.UTC().Format(time.RFC3339),
			Kind: cmp.Or(kinds[b.Tag], "backup"), Bytes: b.Bytes,
		})
	}
	return found, nil
}

// Restored is the outcome of [Restore].
type Restored struct {
	Restored string `json:"restored"`
	Saved    bool   `json:"saved"`             // the previous database was backed up first
	Running  bool   `json:"running"`           // a running node now uses the restored database
	Damaged  string `json:"damaged,omitempty"` // new path of the previous database, if it was unusable
}

// Restore replaces the database of the node in dir with the named backup, by default the newest.
// With save, it backs up the present database first.
func Restore(ctx context.Context, dir, name string, save bool) (report Restored, err error) {
	report.Saved = save
	if report.Restored, err = choose(dir, name); err != nil {
		return report, err
	}
	if err = restoreBackup(ctx, dir, &report); err != nil {
		return report, fmt.Errorf("restore %s in %s: %w", report.Restored, dir, err)
	}
	return report, nil
}

// choose returns the name of the requested backup, by default the newest. It fails if
// the backup doesn't exist.
func choose(dir, name string) (string, error) {
	backups, err := List(dir)
	if err != nil {
		return "", err
	}
	if name == "" && len(backups) == 0 {
		return "", fmt.Errorf("there is no backup in %s", filepath.Join(dir, layout.DatabaseBackupDir))
	}
	if name == "" {
		return backups[0].Name, nil
	}
	name = filepath.Base(name)
	if !slices.ContainsFunc(backups, func(b Entry) bool { return b.Name == name }) {
		return "", fmt.Errorf("there is no backup %s in %s; 'testudo restore' lists the backups",
			name, filepath.Join(dir, layout.DatabaseBackupDir))
	}
	return name, nil
}

// restoreBackup asks the process that serves the database to restore a backup. If there
// is no such process, it restores the file directly.
//
// report is both input and output. On entry, report.Restored names the backup, and
// report.Saved says whether to back up the current database first. On return, report
// holds the outcome.
func restoreBackup(ctx context.Context, dir string, report *Restored) error {
	conn, err := wdb.ConnectHome(ctx, dir)
	if errors.Is(err, wdb.ErrNoServer) {
		report.Damaged, err = restoreFile(ctx, dir, report.Restored, report.Saved)
		report.Saved = report.Saved && report.Damaged == ""
		return err
	}
	if err != nil {
		return err
	}
	defer conn.Close()
	report.Running = true
	text, err := json.Marshal(struct {
		Snapshot string `json:"snapshot"`
		Save     bool   `json:"save_pre_restore_state"`
	}{report.Restored, report.Saved})
	if err != nil {
		return err
	}
	return conn.Do(ctx, "global backup restore "+string(text))
}
