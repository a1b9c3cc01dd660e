// Package cli parses the command line, and has the help, the man page and the completion. The
// commands are in the packages below it, grouped by what the user does.
//
// The code calls a command or subcommand a "verb". If the binary is invoked under the name
// of a Wazuh program, such as wazuh-clusterd or cluster_control, it behaves like that
// program.
//
// The exit code is 0 on success, 1 on failure (with the reason in one line on standard
// error) and 2 for a usage error. wazuh-clusterd keeps Wazuh's exit codes
// (docs/reference/wazuh.md#running-as-wazuh-clusterd).
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/agentcmd"
	"testudo/internal/cli/alertcmd"
	"testudo/internal/cli/apicmd"
	"testudo/internal/cli/backupcmd"
	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/cli/configcmd"
	"testudo/internal/cli/controlcmd"
	"testudo/internal/cli/coveragecmd"
	"testudo/internal/cli/destinationcmd"
	"testudo/internal/cli/fleetcmd"
	"testudo/internal/cli/labcmd"
	"testudo/internal/cli/nodecmd"
	"testudo/internal/cli/responsecmd"
	"testudo/internal/cli/rulecmd"
	"testudo/internal/cli/sendercmd"
	"testudo/internal/cli/setupcmd"
	"testudo/internal/cli/statuscmd"
	"testudo/internal/cli/tokencmd"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/buildinfo"
	"testudo/internal/platform/child"
)

// Streams holds the program's standard output and standard error.
type Streams struct {
	Out io.Writer
	Err io.Writer
}

// root defines testudo's commands for the kong command-line parser. The help lists them
// in this order.
type root struct {
	Status          statuscmd.Status         `cmd:"" group:"Daily use" help:"Show whether everything is well, on this node and in its cluster."`
	Doctor          statuscmd.Doctor         `cmd:"" group:"Daily use" help:"Find problems, and say what to do about them. The exit code is 1 for warnings, 2 for errors."`
	Alerts          alertcmd.Alerts          `cmd:"" group:"Daily use" help:"Search and follow alerts, test their delivery, and verify old ones."`
	Block           responsecmd.Block        `cmd:"" group:"Daily use" help:"Block an address on agents for a time."`
	Blocks          responsecmd.Blocks       `cmd:"" group:"Daily use" help:"List the blocks, or show each agent's answer to one."`
	Unblock         responsecmd.Unblock      `cmd:"" group:"Daily use" help:"Lift the blocks of an address early."`
	Agents          agentcmd.Agents          `cmd:"" group:"Daily use" help:"Manage agents, their keys and their groups."`
	Trust           responsecmd.Trust        `cmd:"" group:"Daily use" help:"Exempt addresses from blocks and from alerts about scans."`
	Groups          agentcmd.Groups          `cmd:"" group:"Daily use" help:"List, add and remove groups of agents."`
	Vulnerabilities fleetcmd.Vulnerabilities `cmd:"" group:"Daily use" help:"Show what to upgrade first, and accept findings."`
	Fleet           fleetcmd.Fleet           `cmd:"" group:"Daily use" help:"Show the packages, ports, systems and failed checks of all agents."`
	Sources         statuscmd.Sources        `cmd:"" group:"Daily use" help:"Show where logs come from, and which aren't understood."`
	Coverage        coveragecmd.Coverage     `cmd:"" group:"Daily use" help:"Show which events each host lacks, and which rules can't fire."`
	Report          alertcmd.Report          `cmd:"" group:"Daily use" help:"Write a printable report on a period, as one HTML file."`
	Logtest         rulecmd.Logtest          `cmd:"" group:"Daily use" help:"Show which decoder and rule match a log line."`
	Ruleset         rulecmd.Ruleset          `cmd:"" group:"Daily use" help:"Check and test rules and decoders."`
	Silences        rulecmd.Silences         `cmd:"" group:"Daily use" help:"Stop false positives: list, add and undo silences."`
	Config          configcmd.Config         `cmd:"" group:"Daily use" help:"Read and change settings; show and undo changes."`
	Restart         nodecmd.Restart          `cmd:"" group:"Daily use" help:"Restart this node, or other nodes one at a time."`
	Backup          backupcmd.Backup         `cmd:"" group:"Daily use" help:"Save the node in one verified archive. It may be running."`

	Init    setupcmd.Init     `cmd:"" group:"Set up" help:"Create the home of a first node, or of one with the shared key."`
	Join    setupcmd.Join     `cmd:"" group:"Set up" help:"Join a cluster with a token, and create this node's home."`
	Node    nodecmd.Node      `cmd:"" group:"Set up" help:"Run a node of a cluster."`
	Reload  nodecmd.Reload    `cmd:"" group:"Set up" help:"Apply this node's changed settings without a restart."`
	Stop    nodecmd.Stop      `cmd:"" group:"Set up" help:"Stop the node and wait for it to exit."`
	Restore backupcmd.Restore `cmd:"" group:"Set up" help:"Take a node, or an elected cluster, back to a backup."`
	Users   apicmd.Users      `cmd:"" group:"Set up" help:"Manage the users of the API and the web UI."`
	Tokens  tokencmd.Tokens   `cmd:"" group:"Set up" help:"Manage the API tokens of scripts."`
	Senders sendercmd.Senders `cmd:"" group:"Set up" help:"Manage the programs that may send logs over HTTP."`

	Destinations destinationcmd.Destinations `cmd:"" group:"Set up" help:"Send alerts to chats, pagers, mail, webhooks and syslog servers."`

	Ctl       clustercmd.Ctl     `cmd:"" group:"Cluster" help:"Invite, list, drain and forget nodes, and manage the election."`
	Files     clustercmd.Files   `cmd:"" group:"Cluster" help:"Show the synchronisation state of files on each node."`
	Readdress setupcmd.Readdress `cmd:"" group:"Cluster" help:"Give this node its new address, or the master's."`
	Witness   nodecmd.Witness    `cmd:"" group:"Cluster" help:"Vote in the election of the master, without being a node."`

	Replay   rulecmd.Replay       `cmd:"" group:"Tools" help:"Show which alerts old logs would have raised."`
	API      apicmd.API           `cmd:"" group:"Tools" name:"api" help:"Call the HTTP API."`
	Enrol    agentcmd.Enrol       `cmd:"" group:"Tools" help:"Request an agent key from a node, as an agent would."`
	Firewall responsecmd.Firewall `cmd:"" group:"Tools" help:"List and undo the blocks of addresses on this machine."`
	Execd    responsecmd.Execd    `cmd:"" group:"Tools" help:"Run active responses in a separate process, which can be root."`

	Demo     labcmd.Demo     `cmd:"" group:"Try and measure" help:"Run a demonstration cluster on this machine."`
	Simulate labcmd.Simulate `cmd:"" group:"Try and measure" help:"Load-test a cluster with simulated agents."`
	Bench    labcmd.Bench    `cmd:"" group:"Try and measure" help:"Run benchmarks on this machine."`

	Help       helpCmd       `cmd:"" group:"This program" help:"Describe a command."`
	Completion completionCmd `cmd:"" group:"This program" help:"Print the completion script for bash, zsh or fish."`
	Version    versionCmd    `cmd:"" group:"This program" help:"Print the version, as --version does."`

	DB       backupcmd.DB   `cmd:"" hidden:"" name:"db" help:"Back up, restore and check a node's agent database."`
	Agent    agentcmd.Agent `cmd:"" hidden:"" set:"by=id" help:"Add, remove, list, import and export the keys of agents."`
	Man      manCmd         `cmd:"" hidden:"" help:"Print the man page."`
	Complete completeCmd    `cmd:"" hidden:"" help:"Complete a command line; the completion scripts call it."`
}

// Main runs the command line in args and returns the exit code. The name in args[0]
// selects between testudo and the Wazuh programs that it replaces.
func Main(args []string, s Streams) int {
	if os.Getpid() == 1 {
		code, err := child.RunAsInit(args)
		if err == nil {
			return code
		}
		fmt.Fprintf(s.Err, "testudo: running as process 1, but orphaned processes aren't collected: %v\n", err)
	}
	ctx, stop := command.WithSignals(context.Background())
	defer stop()
	e := &command.Env{Ctx: ctx, Out: s.Out, Err: s.Err, Args: args}
	if report := command.AdoptDaemon(e); report != nil {
		defer report.Close()
	}

	name := filepath.Base(args[0])
	if slices.Contains(nodecmd.DaemonNames, name) {
		return e.Finish(name, clusterd(e, name))
	}
	if name == controlcmd.Name {
		return e.Finish(controlcmd.Name, controlcmd.Run(e, args[1:]))
	}
	if words := controlcmd.CtlArgs(args); words != nil {
		return e.Finish(controlcmd.Name, controlcmd.Run(e, words))
	}
	return e.Finish("testudo", testudo(e))
}

func testudo(e *command.Env) error {
	if err := setupcmd.RefuseTokenArgument(e.Args[1:]); err != nil {
		return err
	}
	run, err := parse(e, grammarFor(e.Args[1:]), kong.Name("testudo"), kong.Description(about))
	if err != nil || run == nil {
		return err
	}
	e.UseVariables(run)
	e.CompleteHints(run, modelFor)
	return usageOf(run, runRecorded(e, run))
}

// usageOf adds the selected command to a command.UsageError, so that the message can point to
// the right help. Other errors are returned unchanged.
func usageOf(run *kong.Context, err error) error {
	usage, ok := errors.AsType[command.UsageError](err)
	if !ok || run == nil {
		return err
	}
	verb, _ := command.FindVerb(run.Model.Node, run.Args)
	usage.Command = verb.Path()
	return usage
}

// parse parses the arguments into grammar. It returns nil, nil if it has printed the
// help.
func parse(e *command.Env, grammar any, options ...kong.Option) (*kong.Context, error) {
	helped := false
	options = append(options,
		kong.Writers(e.Out, e.Err),
		kong.Exit(func(int) { helped = true }), // kong calls this after --help, then continues parsing
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, WrapUpperBound: helpWidth}),
		kong.Help(printHelp),
		kong.Bind(e),
	)
	parser, err := kong.New(grammar, options...)
	if err != nil {
		return nil, fmt.Errorf("grammar of the command line: %w", err)
	}

	words := commandFirst(parser.Model.Node, e.Args[1:])
	words = flagsFirst(parser.Model.Node, words)
	run, err := parser.Parse(words)
	if helped {
		return nil, nil
	}
	if err != nil {
		if parseErr, ok := errors.AsType[*kong.ParseError](err); ok {
			return nil, usageOf(parseErr.Context, command.UsageError{Text: withSuggestion(parseErr)})
		}
		return nil, command.UsageError{Text: err.Error()}
	}
	if f := repeatedFlag(run); f != nil {
		return nil, usageOf(run, command.UsageError{Text: "--" + f.Name + " is given twice, but takes only one value"})
	}
	if v := emptySelector(run); v != nil {
		return nil, usageOf(run, command.UsageError{Text: v.ShortSummary() + " is empty; give a value, or leave it out"})
	}
	return run, nil
}

// clusterd runs the program as the Wazuh daemon with the given name.
func clusterd(e *command.Env, name string) error {
	var c nodecmd.Clusterd
	run, err := parse(e, &c, kong.Name(name), kong.Description("The cluster daemon of a node."))
	switch {
	case err != nil || run == nil:
		return err
	case c.SSL:
		return command.UsageError{Text: "there is no TLS on the cluster's port here (--ssl); " +
			"all traffic is encrypted with the cluster's key, and a tunnel can carry it"}
	case c.Version:
		_, err := fmt.Fprintf(e.Out, "%s (Testudo) %s\nCluster protocol %s to %s\nBy the authors of Testudo\nApache License 2.0\n",
			name, buildinfo.Version(), wazuhversion.Oldest, wazuhversion.Newest)
		return err
	}
	return nodecmd.RunClusterd(e, name, c)
}
