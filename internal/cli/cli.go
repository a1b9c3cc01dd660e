// Package cli is the command line: one verb a file, and the programs of an
// existing installation that this program stands in for when it is called by
// their names.
//
// Exit codes: 0 done, 1 not done (one line on standard error says why), 2 wrong
// usage. Those of wazuh-clusterd are its own (docs/configuration.md §4).
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Exit codes.
const (
	exitDone   = 0
	exitFailed = 1
	exitUsage  = 2
)

// Streams is where the program writes.
type Streams struct {
	Out io.Writer
	Err io.Writer
}

// env is what a verb works with.
type env struct {
	ctx  context.Context // ends with SIGINT or SIGTERM
	out  io.Writer
	err  io.Writer
	args []string // of the whole program, with its name

	hints  *hints        // nil unless the verb works in a home
	daemon *daemonReport // set while this process starts as a daemon
}

// root is the grammar of testudo. The help lists the verbs in this order.
type root struct {
	Init   initCmd   `cmd:"" group:"Node" help:"Create the home of a new node."`
	Node   nodeCmd   `cmd:"" group:"Node" help:"Run a node of a cluster."`
	Status statusCmd `cmd:"" group:"Node" help:"Say whether the node runs and is ready."`
	Stop   stopCmd   `cmd:"" group:"Node" help:"Stop the node and wait until it has ended."`
	Doctor doctorCmd `cmd:"" group:"Node" help:"Examine a home and its node, and say how to solve each problem."`
	DB     dbCmd     `cmd:"" group:"Node" name:"db" help:"Back up, restore and check a node's agent database."`

	Ctl   ctlCmd   `cmd:"" group:"Cluster" help:"Ask a running node about its cluster: nodes, health, problems."`
	Files filesCmd `cmd:"" group:"Cluster" help:"Show what each node has of the synchronised files."`

	Agents agentsCmd `cmd:"" group:"Agents" help:"List, add and remove agents; their keys and groups."`
	Groups groupsCmd `cmd:"" group:"Agents" help:"List, create and remove groups of agents."`
	Enroll enrollCmd `cmd:"" group:"Agents" help:"Ask a node for a key, as an agent does."`

	Logtest logtestCmd `cmd:"" group:"Rules" help:"Show which decoder, fields and rule a log line gets."`
	Ruleset rulesetCmd `cmd:"" group:"Rules" help:"Check and test rules and decoders."`

	Demo     demoCmd     `cmd:"" group:"Try and measure" help:"Show a cluster at work on this machine."`
	Simulate simulateCmd `cmd:"" group:"Try and measure" help:"Try a cluster with simulated agents."`
	Bench    benchCmd    `cmd:"" group:"Try and measure" help:"Measure clusters on this machine."`

	Help       helpCmd       `cmd:"" group:"This program" help:"Describe a command."`
	Completion completionCmd `cmd:"" group:"This program" help:"Print the completion script for bash, zsh or fish."`
	Version    versionCmd    `cmd:"" group:"This program" help:"Print the version, as --version does."`

	Agent    agentCmd    `cmd:"" hidden:"" set:"by=id" help:"Add, remove, list, import and export the keys of agents."`
	Man      manCmd      `cmd:"" hidden:"" help:"Print the man page."`
	Complete completeCmd `cmd:"" hidden:"" help:"Complete a command line; the completion scripts call it."`
}

// Main runs the program that args names and returns its exit code.
func Main(args []string, s Streams) int {
	ctx, stop := withSignals(context.Background())
	defer stop()
	e := &env{ctx: ctx, out: s.Out, err: s.Err, args: args}
	if report := adoptDaemon(e); report != nil {
		defer report.close()
	}
	if name := filepath.Base(args[0]); slices.Contains(daemonNames, name) {
		return e.finish(name, e.clusterd(name))
	}
	if filepath.Base(args[0]) == controlName {
		return e.finish(controlName, e.control(args[1:]))
	}
	if words := asControl(args); words != nil {
		return e.finish(controlName, e.control(words))
	}
	return e.finish("testudo", e.testudo())
}

func (e *env) testudo() error {
	var grammar root
	if len(e.args) < 2 {
		e.args = append(e.args, "--help")
	}
	if e.args[1] == "--version" || e.args[1] == "-V" { // no flag of the grammar, because agents has a --version too
		e.args = slices.Concat(e.args[:1], []string{"version"}, e.args[2:])
	}
	run, err := e.parse(&grammar, kong.Name("testudo"), kong.Description(about))
	if err != nil || run == nil {
		return err
	}
	e.completeHints(run)
	return usageOf(run, run.Run(e))
}

// usageOf says which command's help is meant where an error is about usage.
func usageOf(run *kong.Context, err error) error {
	usage, ok := errors.AsType[usageError](err)
	if !ok || run == nil {
		return err
	}
	verb, _ := findVerb(run.Model.Node, run.Args)
	usage.command = verb.Path()
	return usage
}

// parse reads the arguments into a grammar. Both results are nil when help was
// asked for and given.
func (e *env) parse(grammar any, options ...kong.Option) (*kong.Context, error) {
	helped := false
	options = append(options,
		kong.Writers(e.out, e.err),
		kong.Exit(func(int) { helped = true }), // after --help; the parser goes on
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, WrapUpperBound: helpWidth}),
		kong.Help(printHelp),
		kong.Bind(e),
	)
	parser, err := kong.New(grammar, options...)
	if err != nil {
		return nil, fmt.Errorf("grammar of the command line: %w", err)
	}
	run, err := parser.Parse(e.args[1:])
	if helped {
		return nil, nil
	}
	if err != nil {
		if wrong, ok := errors.AsType[*kong.ParseError](err); ok {
			return nil, usageOf(wrong.Context, usageError{text: withSuggestion(wrong)})
		}
		return nil, usageError{text: err.Error()}
	}
	return run, nil
}

// usageError is a command line that cannot be understood.
type usageError struct {
	text    string
	command string // whose help has more, such as "agent add"; "" for that of the program
}

func (u usageError) Error() string { return u.text }

// codeError ends the program with a code after all has been said.
type codeError int

func (c codeError) Error() string { return fmt.Sprintf("exit code %d", int(c)) }

// codedError is a failure with an exit code other than 1.
type codedError struct {
	error
	code int
}

// finish says what went wrong, in one line, and gives the exit code.
func (e *env) finish(program string, err error) int {
	var usage usageError
	var code codeError
	var ended *signalError
	switch {
	case err == nil:
		return exitDone
	case errors.As(err, &usage):
		help := strings.TrimSpace(program + " " + usage.command)
		fmt.Fprintf(e.err, "%s: %s\nSee %s --help.\n", program, oneLine(usage.text), help)
		return exitUsage
	case errors.As(err, &code):
		return int(code)
	case errors.As(context.Cause(e.ctx), &ended) && errors.Is(err, context.Canceled):
		fmt.Fprintf(e.err, "%s: interrupted\n", program)
		return exitFailed
	}
	fmt.Fprintf(e.err, "%s: %s\n", program, oneLine(err.Error()))
	if coded, ok := errors.AsType[codedError](err); ok {
		return coded.code
	}
	return exitFailed
}

// oneLine joins the lines of joined errors. They may hold what a node or an agent
// said.
func oneLine(text string) string {
	return printable(strings.ReplaceAll(strings.TrimSpace(text), "\n", "; "))
}
