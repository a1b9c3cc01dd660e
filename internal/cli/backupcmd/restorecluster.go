package backupcmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/screen"
)

// restoreCluster makes the running node replace the replicated state with the archive's.
func (c *Restore) restoreCluster(e *command.Env, archive *recovery.Archive, content io.Reader) error {
	if !archive.Ledger {
		return fmt.Errorf("%s has no replicated state, because it is from %s; leave out --cluster", c.File, origin(archive))
	}
	return c.restoreLedger(e, archive.Cluster, archive.Made, func(w io.Writer) error { return backup.CopyLedger(e.Ctx, content, w) })
}

// restoreLedger saves the present replicated state, and loads the one that write provides. cluster
// is the name of that state's cluster, or "" if it isn't known.
func (c *Restore) restoreLedger(e *command.Env, cluster string, made time.Time, write func(io.Writer) error) error {
	dir, _ := home.Locate(c.Home)
	if err := recovery.CheckLedger(e.Ctx, dir, c.File, cluster); err != nil {
		return err
	}
	old := clustercmd.MastersRestore{YesFlag: c.YesFlag}
	old.Home, old.JSON = c.Home, c.JSON
	if err := old.ConfirmRestore(e, c.File, made); err != nil {
		return err
	}
	report, kept, err := recovery.RestoreLedger(e.Ctx, dir, write)
	if err != nil {
		return err
	}
	message := "Founded the cluster again from " + c.File + ". Workers return by themselves; restore the other master-eligible nodes, or forget them and invite new ones."
	if kept != "" {
		message = "Took the cluster back to " + c.File + ". To undo that, run 'testudo restore " + command.EscapeArg(kept) + "' on the master."
	}
	report.Message = message
	if c.JSON {
		return command.WriteJSON(e.Out, report)
	}
	return e.Print(screen.Printable(message) + "\n") // no table: the members are still taking up their roles
}

// restoreOlder handles the backups that hold only the agent database, or only the replicated
// state. It returns false for any other file.
func (c *Restore) restoreOlder(e *command.Env) (done bool, err error) {
	if c.File == "" {
		fmt.Fprintln(e.Err, "testudo: give the archive to restore, or one of these daily backups of the agent database")
		return true, errors.Join((&dbListCmd{c.HomeFlag, c.JSON}).Run(e), command.CodeError(command.ExitUsage))
	}
	name := filepath.Base(c.File)
	f, openErr := os.Open(c.File)
	if openErr == nil {
		defer f.Close()
	}
	copyFile := func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	}
	isLedger := openErr == nil && recovery.IsLedger(f)
	switch {
	case !isLedger && !agentdb.IsBackupName(name):
		return false, nil
	case c.Check || c.Keys != "" || c.Cluster && !isLedger:
		return true, fmt.Errorf("%s isn't the archive of a whole node, so give it without flags; the node checks it before it changes anything", c.File)
	case openErr != nil && (c.File != name || !errors.Is(openErr, os.ErrNotExist)): // a bare name may mean the node's own file
		return true, openErr
	case isLedger:
		info, err := f.Stat()
		if err != nil {
			return true, err
		}
		return true, c.restoreLedger(e, "", info.ModTime(), copyFile)
	}
	dir, err := c.Locate("")
	if err != nil {
		return true, err
	}
	if err := c.Confirm(e, "The agents' groups, labels and states become those in "+name+". Keys and files stay.\n", "Restore it?"); err != nil {
		return true, err
	}
	if openErr == nil {
		if err := recovery.AddDatabaseBackup(dir, f); err != nil {
			return true, err
		}
	}
	return true, (&dbRestoreCmd{HomeFlag: c.HomeFlag, Name: name, Save: true, JSON: c.JSON}).Run(e)
}
