package backupcmd

import (
	"bytes"
	"crypto/sha256"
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
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/screen"
)

// restoreCluster makes the running node replace the replicated state with the archive's.
func (c *Restore) restoreCluster(e *command.Env, archive *archiveReport, content io.Reader) error {
	if !archive.Ledger {
		return fmt.Errorf("%s has no replicated state, because it is from %s; leave out --cluster", c.File, archive.origin())
	}
	return c.restoreLedger(e, archive.Cluster, archive.Made, func(w io.Writer) error { return backup.CopyLedger(e.Ctx, content, w) })
}

// restoreLedger saves the present replicated state, and loads the one that write provides. cluster
// is the name of that state's cluster, or "" if it isn't known.
func (c *Restore) restoreLedger(e *command.Env, cluster string, made time.Time, write func(io.Writer) error) error {
	dir, _ := home.Locate(c.Home)
	if _, running, err := ctl.FindProcess(e.Ctx, dir); err == nil && !running {
		return fmt.Errorf("no node is running in %s, and the replicated state needs one; on a new machine, first restore the node without --cluster and start it", dir)
	}
	if own := localnode.Describe(dir).Cluster; cluster != "" && own != cluster {
		return fmt.Errorf("%s is from cluster %s, and this node belongs to %s", c.File, screen.Printable(cluster), own)
	}
	old := clustercmd.MastersRestore{YesFlag: c.YesFlag}
	old.Home, old.JSON = c.Home, c.JSON
	if err := old.ConfirmRestore(e, c.File, made); err != nil {
		return err
	}
	temp := ledgerTemp()
	state := filepath.Join(dir, temp)
	defer os.Remove(state)
	if err := writeForNode(dir, temp, write); err != nil {
		return err
	}
	report, err := old.Ask(e, failover.Request{Op: failover.OpStatus})
	if err != nil {
		return err
	}
	message := "Founded the cluster again from " + c.File + ". Workers return by themselves; restore the other master-eligible nodes, or forget them and invite new ones."
	if report.Replica != nil && report.Replica.Master != "" {
		kept := filepath.Join(dir, layout.DatabaseBackupDir, "before-restore-"+time.Now().Format("20060102-150405.000")+".tar")
		if _, err := old.Ask(e, failover.Request{Op: failover.OpBackup, File: kept}); err != nil {
			return fmt.Errorf("can't keep the present state, so nothing was changed: %w", err)
		}
		message = "Took the cluster back to " + c.File + ". To undo that, run 'testudo restore " + command.EscapeArg(kept) + "' on the master."
	}
	if report, err = old.Ask(e, failover.Request{Op: failover.OpRestore, File: state}); err != nil {
		return err
	}
	report.Message = message
	if c.JSON {
		return command.WriteJSON(e.Out, report)
	}
	return e.Print(screen.Printable(message) + "\n") // no table: the members are still taking up their roles
}

// writeForNode writes a new file that only the node's account can read. name is relative to dir.
func writeForNode(dir, name string, write func(io.Writer) error) error {
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err = errors.Join(write(f), f.Close()); err != nil {
		return errors.Join(err, root.Remove(name))
	}
	return nil
}

// haveSameContent reports whether two files can be read and are equal.
func haveSameContent(a, b string) bool {
	sum := func(name string) []byte {
		f, _, err := openfile.Regular(os.OpenFile, name)
		if err != nil {
			return nil
		}
		defer f.Close()
		hash := sha256.New()
		if _, err := io.Copy(hash, f); err != nil {
			return nil
		}
		return hash.Sum(nil)
	}
	first := sum(a)
	return first != nil && bytes.Equal(first, sum(b))
}

// restoreOlder handles the backups that hold only the agent database, or only the replicated
// state. It returns false for any other file.
func (c *Restore) restoreOlder(e *command.Env) (done bool, err error) {
	if c.File == "" {
		fmt.Fprintln(e.Err, "testudo: give the archive to restore, or one of these daily backups of the agent database")
		return true, errors.Join((&dbListCmd{c.HomeFlag, c.JSON}).Run(e), command.CodeError(command.ExitUsage))
	}
	name, head := filepath.Base(c.File), make([]byte, 16)
	f, openErr := os.Open(c.File)
	if openErr == nil {
		defer f.Close()
		_, _ = f.ReadAt(head, 0) // a short file is reported as an archive that is cut off
	}
	copyFile := func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	}
	isLedger := bytes.HasPrefix(head, []byte("backup.json\x00")) // the first name in that tar archive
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
	if openErr == nil { // the node reads only its own directory, where the file may be already
		own := filepath.Join(layout.DatabaseBackupDir, name)
		if err := writeForNode(dir, own, copyFile); err != nil && !errors.Is(err, os.ErrExist) {
			return true, err
		} else if own = filepath.Join(dir, own); !haveSameContent(c.File, own) {
			return true, fmt.Errorf("%s is another backup with the same name; move it away first", own)
		}
	}
	return true, (&dbRestoreCmd{HomeFlag: c.HomeFlag, Name: name, Save: true, JSON: c.JSON}).Run(e)
}
