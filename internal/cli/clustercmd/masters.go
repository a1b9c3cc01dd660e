package clustercmd

import (
	"errors"
	"fmt"
	"os"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/feature/statetables"
	"testudo/internal/installation/home"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/terminal"
)

// ctlMastersCmd groups the subcommands of "testudo ctl masters" (docs/failover.md).
type ctlMastersCmd struct {
	Status   mastersStatusCmd   `cmd:"" default:"withargs" help:"Show the master, and each member's role, term, lag and health. The exit code is 3 if there is a problem."`
	Add      mastersAddCmd      `cmd:"" help:"Make a worker master-eligible, without stopping it."`
	Remove   mastersRemoveCmd   `cmd:"" help:"Remove a member from the election. A node stays a plain worker."`
	Transfer mastersTransferCmd `cmd:"" help:"Make another member the master. Nothing is lost."`
	Promote  mastersPromoteCmd  `cmd:"" help:"Make this node the master although it has no majority."`
	Disable  mastersDisableCmd  `cmd:"" help:"End the election on this node. Its role comes from ossec.conf again."`
	Backup   mastersBackupCmd   `cmd:"" hidden:"" help:"Save the replicated keys, groups, files and users in a file."`
	Restore  MastersRestore     `cmd:"" hidden:"" help:"Replace the replicated keys, groups, files and users with a backup."`
}

// mastersFlags are the flags of the subcommands of "testudo ctl masters" that work only on the
// node's machine: they concern its files, or need no master, without which nobody can log in.
type mastersFlags struct {
	command.NodeFlags
	via command.RemoteFlags
}

// remoteMastersFlags are the flags of the other subcommands.
type remoteMastersFlags struct{ command.ClusterFlags }

func (f *remoteMastersFlags) masters() *mastersFlags {
	return &mastersFlags{f.NodeFlags, f.RemoteFlags}
}

// ask sends a request to the node.
func (f *mastersFlags) ask(e *command.Env, request failover.Request) (failover.Report, error) {
	client, dir, err := f.via.Reach(e, f.HomeFlag)
	if err != nil {
		return failover.Report{}, err
	}
	report, err := client.Masters(e.Ctx, request)
	return report, command.WithRemedy(err, dir)
}

// run sends a request, and prints its outcome and the resulting members.
func (f *mastersFlags) run(e *command.Env, request failover.Request) error {
	report, err := f.ask(e, request)
	if err != nil {
		return err
	}
	return f.print(e, report)
}

func (f *mastersFlags) print(e *command.Env, report failover.Report) error {
	switch {
	case f.JSON:
		return command.WriteJSON(e.Out, report)
	case report.Message == "":
		return e.Print(ctl.MastersText(report, time.Now(), e.Width()))
	}
	return e.Print(ctl.OutcomeText(report, time.Now(), e.Width()))
}

type mastersStatusCmd struct{ remoteMastersFlags }

// Run shows the election as the node sees it.
func (c *mastersStatusCmd) Run(e *command.Env) error {
	report, err := c.masters().ask(e, failover.Request{Op: failover.OpStatus})
	if err != nil {
		return err
	}
	if err := c.masters().print(e, report); err != nil {
		return err
	}
	if !ctl.AreMastersHealthy(report) {
		return command.CodeError(command.ExitUnhealthy)
	}
	return nil
}

type mastersAddCmd struct {
	remoteMastersFlags
	Node    string `arg:"" optional:"" name:"node" help:"Name of a connected Testudo worker, or of a removed member. Default: this master itself."`
	Address string `placeholder:"HOST[:PORT]" help:"Where the other members reach the node. Default: the address from which it has connected, and the cluster's port."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*mastersAddCmd) Help() string {
	return "Run this on the master, or with --url. " +
		"The first add begins the election and creates etc/masters.key, which each new member with the shared key needs a copy of. " +
		"The command returns when the node has caught up. A standby takes over by itself only if there are at least three members."
}

// Run adds the node and waits until it has caught up.
func (c *mastersAddCmd) Run(e *command.Env) error {
	return c.masters().run(e, failover.Request{Op: failover.OpAdd, Name: c.Node, Address: c.Address})
}

type mastersRemoveCmd struct {
	remoteMastersFlags
	Node string `arg:"" name:"node" help:"Name of the member. It doesn't have to be running."`
}

// Run removes the member.
func (c *mastersRemoveCmd) Run(e *command.Env) error {
	return c.masters().run(e, failover.Request{Op: failover.OpRemove, Name: c.Node})
}

type mastersTransferCmd struct {
	remoteMastersFlags
	Node string `arg:"" name:"node" help:"Name of the standby that becomes the master."`
}

// Run transfers the master role to another node, and waits until the workers have followed.
func (c *mastersTransferCmd) Run(e *command.Env) error {
	client, dir, err := c.Reach(e, c.HomeFlag)
	if err != nil {
		return err
	}
	return client.Interrupt(e.Ctx, ctl.ReconnectTime, c.Progress(e), func() error {
		report, err := client.Masters(e.Ctx, failover.Request{Op: failover.OpTransfer, Name: c.Node})
		if err != nil {
			return command.WithRemedy(err, dir)
		}
		return c.masters().print(e, report)
	})
}

type mastersPromoteCmd struct {
	mastersFlags
	Force   bool     `help:"Accept that acknowledged changes may be lost. Without it, the command only explains."`
	Members []string `placeholder:"HOST[:PORT]" help:"New addresses of members that this node doesn't find, separated by commas."`
	command.YesFlag
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*mastersPromoteCmd) Help() string {
	return "Use this if the master of two nodes has failed, or if a majority is lost for good or has new addresses. " +
		"Run it on any surviving node; it takes the newest log among the nodes that answer. " +
		"It shows the logs of the nodes that answer and what may be lost, and asks before it changes anything."
}

// Run explains the risks, asks for confirmation and promotes the node.
func (c *mastersPromoteCmd) Run(e *command.Env) error {
	survey := failover.Request{Op: failover.OpStatus}
	if len(c.Members) > 0 {
		survey = failover.Request{Op: failover.OpLocate, Addresses: c.Members}
	}
	report, err := c.ask(e, survey)
	if err != nil {
		return err
	}
	s := report.Replica
	switch {
	case s == nil || s.Removed:
		return fmt.Errorf("%s isn't master-eligible, so it can't be promoted", report.Node)
	case s.Master != "" && s.Majority:
		return fmt.Errorf("%s is the master and has a majority; to choose another master, use 'testudo ctl masters transfer NODE'",
			s.Master)
	}

	explanation := ctl.PromotionText(s, time.Now(), terminal.New(e.Err).Width())
	if !c.Force {
		fmt.Fprint(e.Err, explanation)
		return errors.New("nothing was changed; to promote this node, repeat the command with --force")
	}
	if err := c.Confirm(e, explanation, "Promote "+terminal.Printable(s.Name)+"?"); err != nil {
		return err
	}

	request := failover.Request{Op: failover.OpPromote, Force: true}
	for _, m := range s.Members {
		if m.Reachable {
			request.Survivors = append(request.Survivors, m.Name)
		}
	}
	return c.run(e, request)
}

type mastersDisableCmd struct{ mastersFlags }

// Help returns the extra paragraph shown by --help and in the man page.
func (*mastersDisableCmd) Help() string {
	return "Run this on a removed node, or on the master after removing all other members. " +
		"First delete the list \"masters\" in its etc/testudo.yaml, and set <node_type> in its etc/ossec.conf to the role that it has."
}

// Run disables master election on the node.
func (c *mastersDisableCmd) Run(e *command.Env) error {
	return c.run(e, failover.Request{Op: failover.OpDisable})
}

type mastersBackupCmd struct {
	mastersFlags
	File string `arg:"" placeholder:"FILE" help:"The new file. The node writes it, so choose a directory that its account may write, such as backup in the home."`
}

// Run asks the node to write a backup.
func (c *mastersBackupCmd) Run(e *command.Env) error {
	path, err := command.AbsolutePath(c.File)
	if err != nil {
		return err
	}
	report, err := c.ask(e, failover.Request{Op: failover.OpBackup, File: path})
	if err != nil {
		return err
	}
	return e.Show(c.JSON, report, terminal.Printable(report.Message)+"\n")
}

// MastersRestore implements "testudo ctl masters restore".
type MastersRestore struct {
	mastersFlags
	File string `arg:"" placeholder:"FILE" help:"The backup; - is standard input. The node reads a file itself, so its account needs access."`
	AccessFlag
	command.YesFlag
}

// AccessFlag chooses whose users and credentials apply after a restore.
type AccessFlag struct {
	Access string `enum:"both,backup,current" default:"both" help:"Whose users, roles and enrolment password apply afterwards. With both, nobody gets more access than the backup and the current state both grant. backup also brings back revoked access."`
}

// Choice returns the flag's value.
func (f AccessFlag) Choice() ledger.Access {
	if f.Access == "both" {
		return ledger.AccessOfBoth
	}
	return ledger.Access(f.Access)
}

// Explain says what a restore of the master's state does to the users. isKnown is false if the present
// users are lost.
func (f AccessFlag) Explain(isKnown bool) string {
	const loginsEnd = "All login tokens end. Removed agents can connect again.\n"
	switch {
	case !isKnown || f.Choice() == ledger.AccessOfBackup:
		return "The users go back: newer users are deleted, and deleted users and old passwords work again.\n" + loginsEnd
	case f.Choice() == ledger.AccessOfPresent:
		return "The users, their roles and their passwords stay as they are now.\n" + loginsEnd
	}
	return "The users go back, but revoked access doesn't: users that were removed or got a new password since are locked. " +
		"To choose one side instead, add --access backup or --access current.\n" + loginsEnd
}

// Run asks for confirmation, then tells the node to restore a backup.
func (c *MastersRestore) Run(e *command.Env) error {
	if command.IsPipe(c.File) {
		return c.restorePiped(e)
	}
	path, err := command.AbsolutePath(c.File)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return fmt.Errorf("look for the backup: %w", err)
	}
	if err := c.ConfirmRestore(e, path, info.ModTime(), nil); err != nil {
		return err
	}
	return c.run(e, failover.Request{Op: failover.OpRestore, File: path, Access: c.Choice()})
}

// restorePiped passes the node a copy of a pipe's content.
func (c *MastersRestore) restorePiped(e *command.Env) error {
	dir, _ := home.Locate(c.Home) // ConfirmRestore reports a missing home
	f, err := command.OpenArchive(e, c.File, dir)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := c.ConfirmRestore(e, command.InputName(c.File), time.Time{}, nil); err != nil {
		return err
	}
	report, _, err := recovery.RestoreLedger(e.Ctx, dir, c.Choice(), recovery.CopyOf(f))
	if err != nil {
		return err
	}
	report.Message = "Restored the replicated state from " + command.InputName(c.File) + "."
	return e.Show(c.JSON, report, ctl.MessageText(report))
}

// ConfirmRestore checks that the node may replace the replicated state, and asks the operator.
// made is zero if it is unknown. archive is nil for a backup of only the replicated state.
func (c *MastersRestore) ConfirmRestore(e *command.Env, path string, made time.Time, archive *recovery.Archive) error {
	report, err := c.ask(e, failover.Request{Op: failover.OpStatus})
	if err != nil {
		return err
	}
	s := report.Replica
	if s == nil {
		return fmt.Errorf("%s isn't master-eligible, so it has no replicated state to restore", report.Node)
	}
	if s.Master != "" && s.Master != s.Name {
		return fmt.Errorf("%s isn't the master; restore the backup on %s", s.Name, s.Master)
	}
	date := "unknown date"
	if !made.IsZero() {
		date = made.Local().Format(time.DateTime)
	}
	explanation := fmt.Sprintf("The keys, groups, synchronised files, users and inbox of the whole cluster become those in %s,\n"+
		"a file of %s. Later changes are lost: agents that have enrolled since then must enrol again.\n",
		path, date) + c.Explain(s.Master != "") + retentionGoesBack
	if s.Master == "" {
		explanation += "That includes changes which other members still have. " +
			"To keep those, use 'testudo ctl masters promote' instead.\n" + LaterChangesUnknown + IDsAwaitWorkers
	}
	dir, _ := home.Locate(c.Home)
	switch {
	case archive == nil:
		explanation += recovery.TrustGoesBack
	case s.Master == "": // the home's list may itself come from the backup
		explanation += archive.TrustChanges("")
	default:
		explanation += archive.TrustChanges(dir)
	}
	for _, warning := range statetables.All().Warnings(s.Master != "") {
		explanation += warning + "\n"
	}
	return c.Confirm(e, explanation, "Restore it?")
}

// Warnings for a restore of the master's state.
const (
	retentionGoesBack = "If the backup has a shorter retention, that waits a day before it deletes alerts; " +
		"'testudo status' then says which.\n"
	LaterChangesUnknown = "This home can't know which users and agents were removed since the backup, " +
		"or whether the enrolment password was changed; repeat those changes.\n"
	IDsAwaitWorkers = "The master may give the ids of newer agents again until a worker that knew them has connected.\n"
)
