package cli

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

	"testudo/internal/agents/agentdb"
	"testudo/internal/agents/wdb"
	"testudo/internal/platform/screen"
)

// dbCmd looks after the database of agents.
type dbCmd struct {
	Backup  dbBackupCmd  `cmd:"" help:"Back up the agent database. The node may be running."`
	Restore dbRestoreCmd `cmd:"" help:"Replace the agent database by a backup. The node may be running."`
	List    dbListCmd    `cmd:"" help:"List the backups."`
	Check   dbCheckCmd   `cmd:"" help:"Check the agent database for damage. The exit code is 1 if there is any."`
}

// backupDir is where backups are, relative to the home.
const backupDir = "backup/db"

// dbBackupCmd makes a backup.
type dbBackupCmd struct {
	homeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// backupReport is what --json writes.
type backupReport struct {
	Backup string `json:"backup"` // its path
	Bytes  int64  `json:"bytes"`
}

// Run makes it.
func (c *dbBackupCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	path, err := makeBackup(e.ctx, dir)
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
		return writeJSON(e.out, report)
	}
	_, err = fmt.Fprintf(e.out, "%s (%s)\n", report.Backup, screen.Size(report.Bytes))
	return err
}

// makeBackup has whoever serves the database save it, else does it itself.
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
		return "", fmt.Errorf("the node answers %.60q", payload)
	}
	return paths[0], nil
}

// dbRestoreCmd puts a backup back.
type dbRestoreCmd struct {
	homeFlag
	Name string `arg:"" optional:"" help:"Name of the backup, as 'testudo db list' shows it. Default: the newest."`
	Save bool   `default:"true" negatable:"" help:"Back up the current database first."`
	JSON bool   `name:"json" help:"Write JSON."`
}

// restoreReport is what --json writes.
type restoreReport struct {
	Restored string `json:"restored"`
	Saved    bool   `json:"saved"`             // the database that was there is a backup now
	Running  bool   `json:"running"`           // a node ran, and goes on with the restored database
	Damaged  string `json:"damaged,omitempty"` // where the database that was there is, when it could not be used
}

// Validate is called by the parser.
func (c *dbRestoreCmd) Validate() error {
	if c.Name != "" && !agentdb.IsBackupName(filepath.Base(c.Name)) {
		return fmt.Errorf("%s is not called like a backup; 'testudo db list' shows them", c.Name)
	}
	return nil
}

// Run puts it back.
func (c *dbRestoreCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	report := restoreReport{Saved: c.Save}
	if report.Restored, err = c.choose(dir); err != nil {
		return err
	}
	if err = restoreBackup(e.ctx, dir, &report); err != nil {
		return fmt.Errorf("restore %s in %s: %w", report.Restored, dir, err)
	}
	if c.JSON {
		return writeJSON(e.out, report)
	}
	text := fmt.Sprintf("Restored %s in %s.\n", report.Restored, dir)
	if report.Running {
		text += "The node goes on with it; what agents have reported since comes back with their next keep-alives.\n"
	}
	if report.Damaged != "" {
		text += fmt.Sprintf("The database that was there could not be used; it is %s now.\n", report.Damaged)
	}
	_, err = fmt.Fprint(e.out, text)
	return err
}

// choose gives the name of the backup that is wanted, which must be there.
func (c *dbRestoreCmd) choose(dir string) (string, error) {
	backups, err := listBackups(dir)
	if err != nil {
		return "", err
	}
	if c.Name == "" && len(backups) == 0 {
		return "", fmt.Errorf("there is no backup in %s", filepath.Join(dir, backupDir))
	}
	if c.Name == "" {
		return backups[0].Name, nil
	}
	name := filepath.Base(c.Name)
	if !slices.ContainsFunc(backups, func(b backup) bool { return b.Name == name }) {
		return "", fmt.Errorf("there is no backup %s in %s; 'testudo db list' shows what there is", name, filepath.Join(dir, backupDir))
	}
	return name, nil
}

// restoreBackup has whoever serves the database put the backup in its place, else
// does it itself. What the report says of Saved is what is asked for.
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

// dbListCmd shows the backups.
type dbListCmd struct {
	homeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// backup is one backup.
type backup struct {
	Name  string `json:"name"`
	Time  string `json:"time"` // local time
	Made  string `json:"made"` // the same in UTC, RFC 3339
	Kind  string `json:"kind"` // daily, before a restore, before an upgrade
	Bytes int64  `json:"bytes"`
}

// listBackups finds them, the newest first.
func listBackups(dir string) ([]backup, error) {
	entries, err := agentdb.ListBackups(filepath.Join(dir, backupDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for backups: %w", err)
	}
	kinds := map[string]string{"-pre_restore": "before a restore", "-pre_upgrade": "before an upgrade"}
	found := make([]backup, 0, len(entries))
	for _, b := range slices.Backward(entries) {
		found = append(found, backup{
			Name: b.Name, Time: b.Made.Format(time.DateTime), Made: b.Made.UTC().Format(time.RFC3339),
			Kind: cmp.Or(kinds[b.Tag], "backup"), Bytes: b.Bytes,
		})
	}
	return found, nil
}

// Run shows them.
func (c *dbListCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	backups, err := listBackups(dir)
	switch {
	case err != nil:
		return err
	case c.JSON:
		return writeJSON(e.out, map[string]any{"backups": notNil(backups)})
	case len(backups) == 0:
		_, err = fmt.Fprintf(e.out, "No backups in %s.\n", filepath.Join(dir, backupDir))
		return err
	}
	rows := make([][]string, 0, len(backups))
	for _, b := range backups {
		rows = append(rows, []string{b.Name, b.Time, b.Kind, screen.Size(b.Bytes)})
	}
	columns := []screen.Column{{Title: "backup"}, {Title: "local time"}, {Title: "kind"}, {Title: "size", Right: true}}
	_, err = fmt.Fprint(e.out, screen.Table(columns, rows, screen.New(e.out).Width()))
	return err
}
