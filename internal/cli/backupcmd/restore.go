package backupcmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/platform/terminal"
)

// Restore implements "testudo restore".
type Restore struct {
	command.NodeFlags
	File    string `arg:"" optional:"" placeholder:"FILE" help:"An archive of 'testudo backup', or a daily backup of the agent database; - is standard input, and needs --yes. With a directory, s3://BUCKET/PREFIX or file:///DIRECTORY, the newest backup there. Default: list the daily backups."`
	List    bool   `xor:"mode" help:"Only list the backups in a directory or at a URL."`
	Check   bool   `xor:"mode" help:"Only verify the archive, and say what it holds."`
	Cluster bool   `xor:"mode" help:"Take an elected cluster back: its keys, groups, rules, settings and users. Run it on the master."`
	Keys    string `xor:"mode" placeholder:"FILE" help:"Give a fixed master this client.keys, such as a worker's, so that newer agents stay; - is standard input."`
	clustercmd.AccessFlag
	command.YesFlag
	StoreFlags
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Restore) Help() string {
	return "The home may be an empty directory, or hold the same node. " +
		"The command verifies the whole archive, says what will change, and asks. " +
		"It stops a running node and starts it again. " +
		"It keeps copies of the files that it replaces, and merges the backup's alerts with the home's."
}

// Validate checks that only one file is standard input, and the flags for a URL.
func (c *Restore) Validate() error {
	if c.File == "-" && c.Keys == "-" {
		return errors.New("the archive and --keys can't both be standard input; give a file for one of them")
	}
	if c.List && !storeconfig.IsURL(directoryAsURL(c.File)) {
		return errors.New("--list needs an existing directory, or a URL such as s3://backups/prod")
	}
	return c.check(c.File)
}

// directoryAsURL returns the file:// URL of a directory, and any other argument unchanged.
func directoryAsURL(arg string) string {
	if arg == "-" {
		return arg
	}
	info, err := os.Stat(arg)
	if err != nil || !info.IsDir() {
		return arg
	}
	dir, err := filepath.Abs(arg)
	if err != nil {
		return arg
	}
	return storeconfig.Location{Path: dir}.String()
}

// open opens the archive, or a copy of it.
func (c *Restore) open(e *command.Env) (*os.File, error) {
	if storeconfig.IsURL(c.File) {
		return c.download(e)
	}
	return command.OpenArchive(e, c.File, home.LocateNew(c.Home))
}

// source names the archive in messages.
func (c *Restore) source() string { return command.InputName(c.File) }

// Run verifies the archive and restores it.
func (c *Restore) Run(e *command.Env) error {
	if c.File == "" {
		fmt.Fprintln(e.Err, "testudo: give the archive to restore, or one of these daily backups of the agent database")
		list := dbListCmd{HomeFlag: c.HomeFlag, JSON: c.JSON}
		return errors.Join(list.Run(e), command.CodeError(command.ExitUsage))
	}
	c.File = directoryAsURL(c.File)
	if c.List {
		return c.list(e)
	}

	f, err := c.open(e)
	name := filepath.Base(c.File)
	if errors.Is(err, os.ErrNotExist) && name == c.File && agentdb.IsBackupName(name) { // the node's own file
		return c.restoreDatabase(e, nil)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	switch form := backup.FormOf(f); {
	case form == backup.OfLedger:
		return c.restoreBareLedger(e, f)
	case form == backup.OfDatabase, agentdb.IsBackupName(name):
		return c.restoreDatabase(e, f)
	}
	return c.useArchive(e, f)
}

// useArchive verifies the archive of a whole node, and then describes or restores it.
func (c *Restore) useArchive(e *command.Env, f *os.File) error {
	archive, err := recovery.Verify(e.Ctx, f)
	if err != nil {
		return fmt.Errorf("can't use %s, and nothing was changed: %w", c.source(), err)
	}
	archive.File = c.source()
	content := io.NewSectionReader(f, 0, archive.Bytes)
	switch {
	case c.Check && c.JSON:
		return command.WriteJSON(e.Out, archive)
	case c.Check && len(archive.LeftOut.Names()) > 0:
		return e.Print(c.source() + " is intact, but incomplete.\n" + archiveText(archive))
	case c.Check:
		return e.Print(c.source() + " is intact.\n" + archiveText(archive))
	case c.Cluster:
		return c.restoreCluster(e, archive, content)
	}
	return c.restoreNode(e, archive, content)
}

// restoreNode says what will change, asks, and restores the home.
func (c *Restore) restoreNode(e *command.Env, archive *recovery.Archive, content io.ReadSeeker) error {
	keys, err := c.pipedKeys(e)
	if err != nil {
		return err
	}
	plan, err := recovery.NewPlan(e.Ctx, archive, recovery.Options{
		Dir:      home.LocateNew(c.Home),
		KeysFile: c.Keys,
		Keys:     keys,
		Access:   c.Choice(),
		Caller:   e.Caller(),
	})
	if err != nil {
		return err
	}
	explanation := listFiles("replaces", plan.Replaced) + listFiles("deletes", plan.Deleted) +
		listFiles("has no copy of", archive.LeftOut.Names()) + explain(plan, archive, c.AccessFlag) + explainAlerts(plan, archive)
	if err := c.Confirm(e, explanation, "Restore it?"); err != nil {
		return err
	}

	report, err := plan.Apply(e.Ctx, content)
	if report == nil {
		return err
	}
	if report.AwaitsLedger {
		args := terminal.EscapeArg(c.File) + c.arguments()
		report.Next = append(report.Next, "The node gets the replicated state from the other master-eligible nodes. "+
			"If none has survived, start it and run 'testudo restore "+args+" --cluster'.")
	}
	return errors.Join(err, e.Show(c.JSON, report, restoredText(report)))
}

// pipedKeys returns nil unless --keys is a pipe.
func (c *Restore) pipedKeys(e *command.Env) ([]byte, error) {
	if !command.IsPipe(c.Keys) {
		return nil, nil
	}
	in, err := command.OpenInput(e, c.Keys)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(in)
}
