package backupcmd

import (
	"fmt"
	"os"
	"path/filepath"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/cli/command"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/globaldb"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/terminal"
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

// Run creates a backup and prints its path and size.
func (c *dbBackupCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	report, err := globaldb.Backup(e.Ctx, dir)
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, report)
	}
	_, err = fmt.Fprintf(e.Out, "%s (%s)\n", report.Backup, terminal.Size(report.Bytes))
	return err
}

// dbRestoreCmd implements "testudo db restore".
type dbRestoreCmd struct {
	command.HomeFlag
	Name string `arg:"" optional:"" help:"Name of the backup, as 'testudo restore' lists it; - is standard input. Default: the newest."`
	Save bool   `default:"true" negatable:"" help:"Back up the current database first."`
	JSON bool   `name:"json" help:"Write JSON."`
}

// Validate checks that the argument has the form of a backup name.
func (c *dbRestoreCmd) Validate() error {
	if c.Name != "" && !command.IsPipe(c.Name) && !agentdb.IsBackupName(filepath.Base(c.Name)) {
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
	if !command.IsPipe(c.Name) {
		return c.restore(e, dir, nil)
	}
	f, err := command.OpenArchive(e, c.Name, dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return c.restore(e, dir, f)
}

// restore restores the backup in f, or the named one of the node if f is nil.
func (c *dbRestoreCmd) restore(e *command.Env, dir string, f *os.File) error {
	name := c.Name
	if f != nil {
		name = filepath.Base(name)
		if !agentdb.IsBackupName(name) {
			backups := filepath.Join(dir, layout.DatabaseBackupDir)
			name = agentdb.NameForImport(backups)
			defer os.Remove(filepath.Join(backups, name)) // it would pass for the newest backup
		}
		if err := recovery.AddDatabaseBackup(dir, name, f); err != nil {
			return err
		}
	}
	report, err := globaldb.Restore(e.Ctx, dir, name, c.Save)
	if err != nil {
		return err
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

// dbListCmd implements "testudo db list".
type dbListCmd struct {
	command.HomeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// Run lists the backups.
func (c *dbListCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	backups, err := globaldb.List(dir)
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
		rows = append(rows, []string{b.Name, b.Time, b.Kind, terminal.Size(b.Bytes)})
	}
	columns := []terminal.Column{{Title: "backup"}, {Title: "local time"}, {Title: "kind"}, {Title: "size", Right: true}}
	_, err = fmt.Fprint(e.Out, terminal.Table(columns, rows, e.Width()))
	return err
}
