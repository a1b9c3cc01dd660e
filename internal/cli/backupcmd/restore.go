package backupcmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/platform/screen"
)

// Restore implements "testudo restore".
type Restore struct {
	command.NodeFlags
	File    string `arg:"" optional:"" placeholder:"FILE" help:"An archive of 'testudo backup', or a daily backup of the agent database; - is standard input, and needs --yes. With s3://BUCKET/PREFIX or file:///DIRECTORY, the newest backup there. Default: list the daily backups."`
	List    bool   `xor:"mode" help:"Only list the backups at a URL."`
	Check   bool   `xor:"mode" help:"Only verify the archive, and say what it holds."`
	Cluster bool   `xor:"mode" help:"Take an elected cluster back: its keys, groups, rules, settings and users. Run it on the master."`
	Keys    string `xor:"mode" placeholder:"FILE" help:"Give a fixed master this client.keys, such as a worker's, so that newer agents stay; - is standard input."`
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
	if c.List && !storeconfig.IsURL(c.File) {
		return errors.New("--list needs a URL such as s3://backups/prod")
	}
	return c.check(c.File)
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
		Caller:   e.Caller(),
	})
	if err != nil {
		return err
	}
	explanation := listFiles("replaces", plan.Replaced) + listFiles("deletes", plan.Deleted) +
		listFiles("has no copy of", archive.LeftOut.Names()) + explain(plan, archive)
	if err := c.Confirm(e, explanation, "Restore it?"); err != nil {
		return err
	}

	report, err := plan.Apply(e.Ctx, content)
	if report == nil {
		return err
	}
	if report.AwaitsLedger {
		args := command.EscapeArg(c.File) + c.arguments()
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

// listFiles says what a restore does with files, and names the first of them.
func listFiles(verb string, names []string) string {
	const limit = 20
	if len(names) == 0 {
		return ""
	}
	lines := []string{fmt.Sprintf("The restore %s %s:", verb, screen.Plural(len(names), "file"))}
	for _, name := range names[:min(limit, len(names))] {
		lines = append(lines, screen.Printable(name))
	}
	if len(names) > limit {
		lines = append(lines, fmt.Sprintf("and %d more", len(names)-limit))
	}
	return strings.Join(lines, "\n  ") + "\n"
}

// explain says what a restore will change.
func explain(p *recovery.Plan, archive *recovery.Archive) string {
	text := fmt.Sprintf("%s becomes %s.\n", p.Dir, origin(archive))
	if p.IsRunning() {
		text += "Its node is stopped meanwhile.\n"
	}
	if now := localnode.Describe(p.Dir); now.Node == archive.Node && now.Kind != "" && now.Kind != archive.Kind {
		text += fmt.Sprintf("Its role changes from %s to %s. Make sure that the cluster still has a master then.\n",
			now.Kind, archive.Kind)
	}
	switch archive.Kind {
	case backup.Eligible:
		return text + "The cluster's keys, groups, rules and users don't go back: the node gets them from the master. " +
			"To take those back, use --cluster.\n"
	case backup.Worker:
		return text + "The node then catches up with its master.\n"
	case backup.Witness:
		return text
	}
	return text + explainMaster(p) + explainAgents(p)
}

// explainMaster says which of a fixed master's data goes back.
func explainMaster(p *recovery.Plan) (text string) {
	if !p.IsRunning() {
		text += "If this machine replaces another, that one must stay off, and no worker may have become the master.\n"
	}
	text += "This is a master: it and its workers lose the groups and rules that are newer than the backup.\n" + clustercmd.UsersGoBack
	if p.MayUndoInbox() {
		text += "The inbox of alerts goes back too: newer notes are lost, and alerts that were closed since are open again.\n"
	}
	if p.UndoesRevocations() {
		text += clustercmd.NodesGoBack
	}
	if p.MayReviveSenders() {
		text += "Senders that were added since the backup are gone, and removed ones work until a worker connects. " +
			"Check 'testudo senders list'.\n"
	}
	return text
}

// explainAgents says which agents lose their keys, and which get them back.
func explainAgents(p *recovery.Plan) (text string) {
	list := func(names []string) string { return screen.Printable(strings.Join(names, ", ")) }
	lost, returning := p.ChangedAgents()
	if len(returning) > 0 {
		count := screen.Plural(len(returning), "removed agent")
		text += fmt.Sprintf("The restore brings back %s: %.200s.\n", count, list(returning))
	} else if len(lost) == 0 && !p.IsSameDisk() {
		text += clustercmd.LaterChangesUnknown
	}
	if len(lost) > 0 {
		text += fmt.Sprintf("%s must enrol again: %.200s.\n", screen.Plural(len(lost), "newer agent"), list(lost))
		return text + "To keep them, add --keys " + filepath.Join(p.Dir, layout.Keys) + ".\n"
	}
	if p.KeysFile == "" {
		text += "Agents that have enrolled since then must enrol again. To keep them, give a worker's etc/client.keys with --keys.\n"
	}
	return text
}

func restoredText(r *recovery.Restored) string {
	written := screen.Plural(r.Written, "file")
	lines := []string{fmt.Sprintf("Restored %s in %s: wrote and verified %s, and deleted %d.",
		r.Node, r.Home, written, r.Deleted)}
	if r.KeptIn != "" {
		lines = append(lines, "The earlier files are in "+filepath.Join(r.Home, r.KeptIn)+"; delete them when all is well.")
	}
	if len(r.Merged) > 0 {
		where := r.Merged[0]
		if len(r.Merged) > 1 {
			where += " and " + screen.Plural(len(r.Merged)-1, "further file")
		}
		lines = append(lines, "Merged the backup's days with the home's; the missing records are now in "+where+".")
	}
	for _, name := range r.Repaired {
		lines = append(lines, "Repaired "+name+".")
	}
	for _, name := range r.Damaged {
		lines = append(lines, "Neither the home nor the backup has all of "+name+" undamaged; another backup may have the rest.")
	}
	for _, name := range r.Ignored {
		lines = append(lines, "Ignored the backup's "+name+": that day doesn't fit its checksum, and the home has the original.")
	}
	for _, name := range r.ReadOnly {
		lines = append(lines, name+" is mounted or on a read-only mount, and wasn't restored; change it at its source.")
	}
	last := "The node isn't running; " + localnode.HowToStart + "."
	if r.Running {
		last = "The node is running, but isn't ready yet; see 'testudo doctor'."
	}
	if r.Ready {
		last = "The node is running and ready."
	}
	return screen.PrintableLines(slices.Concat(lines, r.Next, []string{last}))
}
