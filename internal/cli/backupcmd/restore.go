package backupcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/cli/nodecmd"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/failover"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/screen"
)

// Restore implements "testudo restore".
type Restore struct {
	command.NodeFlags
	File    string `arg:"" optional:"" placeholder:"FILE" help:"An archive of 'testudo backup', or a daily backup of the agent database. Default: list the daily backups."`
	Check   bool   `xor:"mode" help:"Only verify the archive, and say what it holds."`
	Cluster bool   `xor:"mode" help:"Take an elected cluster back: its keys, groups, rules, settings and users. Run it on the master."`
	Keys    string `xor:"mode" placeholder:"FILE" help:"Give a fixed master this client.keys, such as a worker's, so that newer agents stay."`
	command.YesFlag
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Restore) Help() string {
	return "The home may be an empty directory, or hold the same node. The command verifies the whole archive, says what will change, and asks. " +
		"It stops a running node and starts it again. It keeps copies of the files that it replaces, and never deletes alerts."
}

// restoreWait is how long a restore waits for the node that it has started to be ready.
const restoreWait = 30 * time.Second

// Run verifies the archive and restores it.
func (c *Restore) Run(e *command.Env) error {
	if done, err := c.restoreOlder(e); done {
		return err
	}
	f, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer f.Close()
	archive := &archiveReport{File: c.File}
	if err := archive.verify(e.Ctx, f); err != nil {
		return fmt.Errorf("can't use %s, and nothing was changed: %w", c.File, err)
	}
	content := io.NewSectionReader(f, 0, archive.Bytes)
	switch {
	case c.Check && c.JSON:
		return command.WriteJSON(e.Out, archive)
	case c.Check:
		return e.Print(c.File + " is intact.\n" + archive.text())
	case c.Cluster:
		return c.restoreCluster(e, archive, content)
	}
	return c.restoreNode(e, archive, content)
}

// restoreNode restores the home, with its node stopped.
func (c *Restore) restoreNode(e *command.Env, archive *archiveReport, content io.Reader) error {
	dir := home.LocateNew(c.Home)
	target, err := c.target(dir, archive.Contents)
	if err != nil {
		return fmt.Errorf("can't restore %s: %w", screen.Printable(archive.Node), err)
	}
	p, err := nodecmd.FindProcess(e.Ctx, dir)
	if err != nil {
		return err
	} else if p != nil && !p.CanStart() {
		return fmt.Errorf("the node in %s runs in the foreground, in a container or with flags of its own, so this command couldn't start it again; end it with 'testudo stop' first", dir)
	}
	replaced, deleted, err := archive.Preview(target)
	if err != nil {
		return fmt.Errorf("compare %s with the archive: %w", dir, err)
	}
	if err := c.Confirm(e, listFiles("replaces", replaced)+listFiles("deletes", deleted)+c.explain(target, archive, p != nil), "Restore it?"); err != nil {
		return err
	}
	if p != nil {
		if err := p.Stop(e.Ctx); err != nil {
			return err
		}
		// Agents may have enrolled, and the node's role may have changed, while the question was open.
		if target, err = c.target(dir, archive.Contents); err != nil {
			return errors.Join(fmt.Errorf("can't restore %s: %w", screen.Printable(archive.Node), err), p.Start(e))
		}
	}
	before, _ := config.Load(config.LoadOptions{Home: dir})
	report := homeRestoreReport{Home: dir, Node: archive.Node}
	if report.Result, err = writeHome(e, archive.Contents, content, target); err != nil {
		if p != nil && !errors.Is(err, backup.ErrPartial) && e.Ctx.Err() == nil {
			return errors.Join(fmt.Errorf("restore %s: %w", dir, err), p.Start(e))
		}
		return fmt.Errorf("restore %s, whose node is stopped: %w", dir, err)
	}
	report.Next = nextSteps(e, before, archive, p != nil && p.UID == 0)
	if archive.Ledger && target.Extra[failover.AddressPath] != nil {
		report.Next = append(report.Next, "The node gets the replicated state from the other master-eligible nodes. If none has survived, start it and run 'testudo restore "+
			command.EscapeArg(c.File)+" --cluster'.")
	}
	if p != nil {
		err = p.Start(e)
		report.Running = err == nil
		report.Ready = report.Running && nodecmd.AwaitReady(e.Ctx, dir, restoreWait)
	}
	if c.JSON {
		return errors.Join(err, command.WriteJSON(e.Out, report))
	}
	return errors.Join(err, e.Print(report.text()))
}

// target checks that the archive fits the home, and decides which of the home's files stay.
func (c *Restore) target(dir string, b *backup.Contents) (t backup.Target, err error) {
	t = backup.Target{Dir: dir, Extra: map[string][]byte{}}
	now, hasElection := localnode.Describe(dir), replica.HasState(filepath.Join(dir, home.MastersDir))
	isSame := now.Node == b.Node && (now.Kind == "" || now.Cluster == b.Cluster && (now.Kind == backup.Witness) == (b.Kind == backup.Witness))
	isUsed := now.Key != "" || hasElection || len(agentadmin.AgentNames(dir)) > 0 // more than a new installation
	switch {
	case home.IsAgent(dir):
		err = fmt.Errorf("%s holds a Wazuh agent; give another --home, such as %s", dir, home.BesideAgent)
	case !home.CanCreate(dir):
		err = fmt.Errorf("can't write to %s; run this as root or as its owner, or give another --home", dir)
	case now.Node != "" && !isSame && (isUsed || b.Kind == backup.Witness):
		err = fmt.Errorf("%s holds another node, %s of cluster %s; give an empty directory with --home", dir, now.Node, now.Cluster)
	case b.Kind == backup.Master && (hasElection || isSame && now.Kind != backup.Master && now.Kind != ""):
		err = errors.New("it was a fixed master then and isn't now, so it would start as a second master; if the whole cluster is lost, give an empty directory with --home")
	case b.Kind != backup.Master && now.Kind == backup.Master && isUsed:
		err = fmt.Errorf("it was a %s then and is a fixed master now, so its cluster would lose its master and the newer keys; "+
			"use a backup that it made as a fixed master, or, to rebuild the earlier cluster, stop it and give an empty directory with --home", b.Kind)
	case c.Keys != "" && b.Kind != backup.Master:
		err = errors.New("--keys is only for a fixed master")
	case c.Keys != "":
		if t.Extra[layout.Keys], err = os.ReadFile(c.Keys); err == nil && len(agentsIn(t.Extra[layout.Keys])) == 0 {
			err = fmt.Errorf("%s has no agents' keys", c.Keys)
		}
	}
	if err == nil && !localnode.HasConf(dir) && !identity.Exists(dir) {
		err = b.CheckEmpty(dir)
	}
	// The node may have joined again, or got a new certificate. Only a master with another
	// certificate authority needs the old identity.
	if now.Key != "" && (now.Key == b.Key || b.Key == "" || now.Kind != backup.Master) {
		t.Keep = append(t.Keep, identity.Path)
		if register, _ := os.ReadFile(filepath.Join(dir, ledger.StorePath(ledger.Identity))); json.Valid(register) {
			t.Keep = append(t.Keep, ledger.StorePath(ledger.Identity))
		}
	}
	if isSame && now.Kind != backup.Master || hasElection {
		t.Keep = append(t.Keep, layout.KnownMasters)
	}
	if b.Address != "" && !hasElection {
		name, text := replica.EmptyState(b.Cluster, b.Node)
		t.Extra[path.Join(home.MastersDir, name)], t.Extra[failover.AddressPath] = text, []byte(b.Address+"\n")
	}
	return t, err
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
func (c *Restore) explain(t backup.Target, archive *archiveReport, isRunning bool) string {
	text := fmt.Sprintf("%s becomes %s.\n", t.Dir, archive.origin())
	if isRunning {
		text += "Its node is stopped meanwhile.\n"
	}
	if now := localnode.Describe(t.Dir); now.Node == archive.Node && now.Kind != "" && now.Kind != archive.Kind {
		text += fmt.Sprintf("Its role changes from %s to %s. Make sure that the cluster still has a master then.\n", now.Kind, archive.Kind)
	}
	switch archive.Kind {
	case backup.Eligible:
		return text + "The cluster's keys, groups, rules and users don't go back: the node gets them from the master. To take those back, use --cluster.\n"
	case backup.Worker:
		return text + "The node then catches up with its master.\n"
	case backup.Witness:
		return text
	}
	if !isRunning {
		text += "If this machine replaces another, that one must stay off, and no worker may have become the master.\n"
	}
	text += "This is a master: it and its workers lose the groups and rules that are newer than the backup.\n" + clustercmd.UsersGoBack
	if archive.Key != "" && !slices.Contains(t.Keep, ledger.StorePath(ledger.Identity)) {
		text += clustercmd.NodesGoBack
	}
	keys, _ := os.ReadFile(filepath.Join(t.Dir, layout.Keys)) // an empty directory has none
	newer, restored := agentsIn(keys), archive.Keys
	if c.Keys != "" {
		restored = t.Extra[layout.Keys]
	}
	for agent := range agentsIn(restored) {
		delete(newer, agent)
	}
	if names := slices.Sorted(maps.Keys(newer)); len(names) > 0 {
		text += screen.Printable(fmt.Sprintf("%s must enrol again: %.200s.", screen.Plural(len(names), "newer agent"), strings.Join(names, ", "))) + "\n"
		return text + "To keep them, add --keys " + filepath.Join(t.Dir, layout.Keys) + ".\n"
	} else if c.Keys == "" {
		text += "Agents that have enrolled since then must enrol again. To keep them, give a worker's etc/client.keys with --keys.\n"
	}
	return text
}

// writeHome creates the home if necessary, and restores its files.
func writeHome(e *command.Env, archive *backup.Contents, content io.Reader, t backup.Target) (result backup.Result, err error) {
	isNew := !localnode.HasConf(t.Dir) && !identity.Exists(t.Dir)
	if err := home.MakeFor(t.Dir, isNew, archive.Kind == backup.Witness); err != nil {
		return result, err
	}
	release, err := localnode.Reserve(t.Dir)
	if err != nil {
		return result, err
	}
	defer release()
	return archive.Restore(e.Ctx, content, t)
}

// nextSteps lists what the operator must know or do. before is the home's earlier configuration.
func nextSteps(e *command.Env, before *config.Config, archive *archiveReport, staysRoot bool) []string {
	dir, steps := before.Home, []string{}
	if archive.Kind == backup.Witness {
		return steps
	}
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	for _, p := range preflight.StartProblems(e.Ctx, cfg, problems, staysRoot) {
		if p.Severity == config.SeverityError {
			steps = append(steps, "Correct this first: "+p.String())
		}
	}
	holder, _ := identity.Open(dir) // preflight.StartProblems reports a damaged identity
	if self, ok := holder.Self(); ok && !self.Role.Votes() && self.Expires.Before(time.Now()) {
		steps = append(steps, "The node's certificate has expired. If the master refuses it, "+identity.ComeBack+".")
	}
	if (!holder.Has() || archive.Kind == backup.Master) && before.Cluster.NodeName == archive.Node && before.Cluster.Key != "" && before.Cluster.Key != cfg.Cluster.Key {
		steps = append(steps, "The cluster's key in etc/ossec.conf has gone back. If it was rotated since, set the present one again.")
	}
	if !archive.Alerts {
		steps = append(steps, "The backup has no alerts. On a new machine, their destinations begin with the next alert.")
	}
	return steps
}

// homeRestoreReport is the JSON output of "testudo restore".
type homeRestoreReport struct {
	Home string `json:"home"`
	Node string `json:"node"`
	backup.Result
	Running bool     `json:"running"`
	Ready   bool     `json:"ready"`
	Next    []string `json:"next"`
}

func (r homeRestoreReport) text() string {
	lines := []string{fmt.Sprintf("Restored %s in %s: wrote and verified %s, and deleted %d.", r.Node, r.Home, screen.Plural(r.Written, "file"), r.Deleted)}
	if r.KeptIn != "" {
		lines = append(lines, "The earlier files are in "+filepath.Join(r.Home, r.KeptIn)+"; delete them when all is well.")
	}
	for _, name := range r.Conflicts {
		lines = append(lines, "The home has other alerts in "+name+". The backup's are beside it, with the ending "+backup.ConflictSuffix+"; searches skip them.")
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
