package clustercmd

import (
	"errors"
	"fmt"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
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
