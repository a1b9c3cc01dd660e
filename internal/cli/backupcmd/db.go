package backupcmd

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
	"testudo/internal/cli/command"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/screen"
)

// DB groups the subcommands of "testudo db", which maintain the agent database.
type DB struct {
	Backup  dbBackupCmd  `cmd:"" help:"Back up the agent database. The node may be running."`
	Restore dbRestoreCmd `cmd:"" help:"Replace the agent database with a backup. The node may be running."`
	List    dbListCmd    `cmd:"" help:"List the backups."`
	Check   dbCheckCmd   `cmd:"" help:"Check the agent database for damage. The exit code is 1 if there is any."`
}

// dbBackupCmd implements "testudo db backup".
type dbBackupCmd struct {
	command.HomeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// backupReport is the JSON output of "testudo db backup".
type backupReport struct {
	Backup string `json:"backup"` // path of the backup file
	Bytes  int64  `json:"bytes"`
}

// Run creates a backup and prints its path and size.
func (c *dbBackupCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	path, err := makeBackup(e.Ctx, dir)
	if err != nil {
		return fmt.Errorf("back up the database of %s: %w", dir, err)
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	report := backupReport{Backup: path}
	if info, err := os.Stat(path); err == nil {
		report.Bytes = info.Size()
	}
	if c.JSON {
		return command.WriteJSON(e.Out, report)
	}
	_, err = fmt.Fprintf(e.Out, "%s (%s)\n", report.Backup, screen.Size(report.Bytes))
	return err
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

// dbRestoreCmd implements "testudo db restore".
type dbRestoreCmd struct {
	command.HomeFlag
	Name string `arg:"" optional:"" help:"Name of the backup, as 'testudo restore' lists it. Default: the newest."`
	Save bool   `default:"true" negatable:"" help:"Back up the current database first."`
	JSON bool   `name:"json" help:"Write JSON."`
}

// restoreReport is the JSON output of "testudo db restore".
type restoreReport struct {
	Restored string `json:"restored"`
	Saved    bool   `json:"saved"`             // the previous database was backed up first
	Running  bool   `json:"running"`           // a running node now uses the restored database
	Damaged  string `json:"damaged,omitempty"` // new path of the previous database, if it was unusable
}

// Validate checks that the argument has the form of a backup name.
func (c *dbRestoreCmd) Validate() error {
	if c.Name != "" && !agentdb.IsBackupName(filepath.Base(c.Name)) {
		return fmt.Errorf("%s is not a backup name; 'testudo restore' lists the backups", c.Name)
	}
	return nil
}

// Run restores the backup and prints the outcome.
func (c *dbRestoreCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	report := restoreReport{Saved: c.Save}
	if report.Restored, err = c.choose(dir); err != nil {
		return err
	}
	if err = restoreBackup(e.Ctx, dir, &report); err != nil {
		return fmt.Errorf("restore %s in %s: %w", report.Restored, dir, err)
	}
	if c.JSON {
		return command.WriteJSON(e.Out, report)
	}
	text := fmt.Sprintf("Restored %s in %s.\n", report.Restored, dir)
	if report.Running {
		text += "The running node now uses it. Agent states will be updated by their next keep-alives.\n"
	}
	if report.Damaged != "" {
		text += fmt.Sprintf("The previous database was unusable and was moved to %s.\n", report.Damaged)
	}
	_, err = fmt.Fprint(e.Out, text)
	return err
}

// choose returns the name of the requested backup, by default the newest. It fails if
// the backup doesn't exist.
func (c *dbRestoreCmd) choose(dir string) (string, error) {
	backups, err := listBackups(dir)
	if err != nil {
		return "", err
	}
	if c.Name == "" && len(backups) == 0 {
		return "", fmt.Errorf("there is no backup in %s", filepath.Join(dir, layout.DatabaseBackupDir))
	}
	if c.Name == "" {
		return backups[0].Name, nil
	}
	name := filepath.Base(c.Name)
	if !slices.ContainsFunc(backups, func(b dbBackup) bool { return b.Name == name }) {
		return "", fmt.Errorf("there is no backup %s in %s; 'testudo restore' lists the backups", name, filepath.Join(dir, layout.DatabaseBackupDir))
	}
	return name, nil
}

// restoreBackup asks the process that serves the database to restore a backup. If there
// is no such process, it restores the file directly.
//
// report is both input and output. On entry, report.Restored names the backup, and
// report.Saved says whether to back up the current database first. On return, report
// holds the outcome.
func restoreBackup(ctx context.Context, dir string, report *restoreReport) error {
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

// dbListCmd implements "testudo db list".
type dbListCmd struct {
	command.HomeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// dbBackup describes one backup in the output of "testudo db list".
type dbBackup struct {
	Name  string `json:"name"`
	Time  string `json:"time"` // local time
	Made  string `json:"made"` // Time converted to UTC, in RFC 3339 format
	Kind  string `json:"kind"` // "backup", "before a restore" or "before an upgrade"
	Bytes int64  `json:"bytes"`
}

// listBackups returns the database backups of the node in dir, newest first.
func listBackups(dir string) ([]dbBackup, error) {
	entries, err := agentdb.ListBackups(filepath.Join(dir, layout.DatabaseBackupDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for backups: %w", err)
	}
	kinds := map[string]string{"-pre_restore": "before a restore", "-pre_upgrade": "before an upgrade"}
	found := make([]dbBackup, 0, len(entries))
	for _, b := range slices.Backward(entries) {
		found = append(found, dbBackup{
			Name: b.Name, Time: b.Made.Format(time.DateTime), Made: b.Made.UTC().Format(time.RFC3339),
			Kind: cmp.Or(kinds[b.Tag], "backup"), Bytes: b.Bytes,
		})
	}
	return found, nil
}

// Run lists the backups.
func (c *dbListCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	backups, err := listBackups(dir)
	switch {
	case err != nil:
		return err
	case c.JSON:
		return command.WriteJSON(e.Out, map[string]any{"backups": command.OrEmpty(backups)})
	case len(backups) == 0:
		_, err = fmt.Fprintf(e.Out, "No backups in %s.\n", filepath.Join(dir, layout.DatabaseBackupDir))
		return err
	}
	rows := make([][]string, 0, len(backups))
	for _, b := range backups {
		rows = append(rows, []string{b.Name, b.Time, b.Kind, screen.Size(b.Bytes)})
	}
	columns := []screen.Column{{Title: "backup"}, {Title: "local time"}, {Title: "kind"}, {Title: "size", Right: true}}
	_, err = fmt.Fprint(e.Out, screen.Table(columns, rows, screen.New(e.Out).Width()))
	return err
}
