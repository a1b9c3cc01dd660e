package backupcmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/platform/terminal"
)

// restoreCluster makes the running node replace the replicated state with the archive's.
func (c *Restore) restoreCluster(e *command.Env, archive *recovery.Archive, content io.Reader) error {
	if !archive.Ledger {
		return fmt.Errorf("%s has no replicated state, because it is from %s; leave out --cluster", c.source(), origin(archive))
	}
	write := func(w io.Writer) error { return backup.CopyLedger(e.Ctx, content, w) }
	return c.restoreLedger(e, archive, archive.Made, write)
}

// restoreLedger saves the present replicated state, and loads the one that write provides. archive
// is nil for a backup of only that state.
func (c *Restore) restoreLedger(e *command.Env, archive *recovery.Archive, made time.Time, write func(io.Writer) error) error {
	dir, _ := home.Locate(c.Home)
	cluster := ""
	if archive != nil {
		cluster = archive.Cluster
	}
	if err := recovery.CheckLedger(e.Ctx, dir, c.source(), cluster); err != nil {
		return err
	}
	masters := clustercmd.MastersRestore{AccessFlag: c.AccessFlag, YesFlag: c.YesFlag}
	masters.Home = c.Home
	masters.JSON = c.JSON
	if err := masters.ConfirmRestore(e, c.source(), made, archive); err != nil {
		return err
	}
	report, kept, err := recovery.RestoreLedger(e.Ctx, dir, c.Choice(), write)
	if err != nil {
		return err
	}
	message := "Founded the cluster again from " + c.source() + ". Workers return by themselves; " +
		"restore the other master-eligible nodes, or forget them and invite new ones."
	if kept != "" {
		message = "Took the cluster back to " + c.source() + ". " +
			"To undo that, run 'testudo restore " + terminal.EscapeArg(kept) + " --access backup' on the master."
	}
	report.Message = message
	return e.Show(c.JSON, report, ctl.MessageText(report)) // no table: the members are still taking up their roles
}

// flagsError is the error for flags that don't apply to a backup of only a part of a node.
func (c *Restore) flagsError() error {
	return fmt.Errorf("%s isn't the archive of a whole node, so give it without flags; the node checks it before it changes anything",
		c.source())
}

// restoreBareLedger restores a backup of only the replicated state.
func (c *Restore) restoreBareLedger(e *command.Env, f *os.File) error {
	if c.Check || c.Keys != "" {
		return c.flagsError()
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	var made time.Time
	if !command.IsPipe(c.File) && !storeconfig.IsURL(c.File) {
		made = info.ModTime()
	}
	return c.restoreLedger(e, nil, made, recovery.CopyOf(f))
}

// restoreDatabase restores a backup of only the agent database. f is nil for one of the node's own.
func (c *Restore) restoreDatabase(e *command.Env, f *os.File) error {
	if c.Check || c.Keys != "" || c.Cluster {
		return c.flagsError()
	}
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	explanation := "The agents' groups, labels and states become those in " + filepath.Base(c.source()) + ". Keys and files stay.\n"
	if err := c.Confirm(e, explanation, "Restore it?"); err != nil {
		return err
	}
	database := dbRestoreCmd{HomeFlag: c.HomeFlag, Name: c.File, Save: true, JSON: c.JSON}
	return database.restore(e, dir, f)
}
