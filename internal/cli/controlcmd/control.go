// Package controlcmd has the options and exit codes of Wazuh's cluster_control
// (docs/reference/wazuh.md#running-as-cluster_control).
package controlcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Name is the name of Wazuh's cluster inspection tool. Under this name the
// program uses that tool's flags, output format and exit codes
// (docs/reference/wazuh.md#running-as-cluster_control).
const Name = "cluster_control"

const controlUsage = `usage: cluster_control [-h] [-d] [-fn [NODE ...]] [-fs [STATE ...]]
                       [-l | -a | -i [more] | -u] [--home DIR]
`

const controlHelp = controlUsage + `
Shows the nodes and agents of the cluster that this node belongs to.

options:
  -h, --help            this help
  -l, --list-nodes      list the nodes
  -a, --list-agents     list the agents
  -i [more], --health [more]
                        health of the nodes; with "more", in detail
  -u, --usage           examples
  -fn [NODE ...], --filter-node [NODE ...]
                        only these nodes
  -fs [STATE ...], --filter-agent-status [STATE ...]
                        with -a: only agents in these states
  -d, --debug           show the request, and exit with 1 if it fails
  --home DIR            home of the node, if not the installation's

'testudo ctl --help' has more.
`

const controlExamples = `Usage:
  cluster_control -l                            all nodes
  cluster_control -l -fn master w1              two nodes
  cluster_control -a                            all agents
  cluster_control -a -fs active -fn w1          active agents that report to w1
  cluster_control -i                            when each worker was last in sync
  cluster_control -i more -fn w1                details of one worker
`

// controlArgs is the command line of cluster_control.
type controlArgs struct {
	action string // "", "list", "agents", "health", "usage"
	help   bool
	more   bool
	debug  bool
	home   string
	nodes  []string // node filter; nil means all nodes
	states []string // agent state filter; nil means all states
}

// controlFlags maps the short and long options of cluster_control to canonical names.
var controlFlags = map[string]string{
	"-h":                    "help",
	"--help":                "help",
	"-d":                    "debug",
	"--debug":               "debug",
	"-l":                    "list",
	"--list-nodes":          "list",
	"-a":                    "agents",
	"--list-agents":         "agents",
	"-i":                    "health",
	"--health":              "health",
	"-u":                    "usage",
	"--usage":               "usage",
	"-fn":                   "node",
	"--filter-node":         "node",
	"-fs":                   "state",
	"--filter-agent-status": "state",
	"--home":                "home",
}

// parseControl parses the command line as Wazuh's cluster_control does: an option takes
// all words up to the next option, and long options may be abbreviated.
func parseControl(words []string) (a controlArgs, err error) {
	for len(words) > 0 {
		flag, value, given := strings.Cut(words[0], "=")
		name, err := controlFlag(flag)
		if err != nil {
			return a, err
		}
		rest := words[1:]
		n := 0
		for n < len(rest) && !strings.HasPrefix(rest[n], "-") {
			n++
		}
		values, after := rest[:n], rest[n:]
		if given {
			values = []string{value}
			after = rest
		}
		left, err := a.set(name, flag, values)
		if err != nil {
			return a, err
		}
		if len(left) > 0 {
			return a, command.UsageError{Text: "unexpected argument: " + strings.Join(left, " ")}
		}
		words = after
	}
	return a, nil
}

func controlFlag(flag string) (name string, err error) {
	if name, known := controlFlags[flag]; known {
		return name, nil
	}
	if strings.HasPrefix(flag, "--") && len(flag) > 2 {
		for long, n := range controlFlags {
			if !strings.HasPrefix(long, flag) {
				continue
			}
			if name != "" && name != n {
				return "", command.UsageError{Text: "ambiguous option: " + flag}
			}
			name = n
		}
	}
	if name == "" {
		return "", command.UsageError{Text: "unexpected argument: " + flag}
	}
	return name, nil
}

// set applies one option and its values. It returns the values that the option doesn't
// use.
func (a *controlArgs) set(name, flag string, values []string) (left []string, err error) {
	switch name {
	case "help":
		a.help = true
		return values, nil
	case "debug":
		a.debug = true
		return values, nil
	case "node":
		a.nodes = append(append([]string{}, a.nodes...), values...)
		return nil, nil
	case "state":
		a.states = append(append([]string{}, a.states...), values...)
		return nil, nil
	case "home":
		if len(values) != 1 || a.home != "" {
			return nil, command.UsageError{Text: "argument --home: expected one argument"}
		}
		a.home = values[0]
		return nil, nil
	}
	if a.action != "" && a.action != name {
		return nil, command.UsageError{Text: fmt.Sprintf("argument %s: not allowed with -l, -a, -i or -u", flag)}
	}
	a.action = name
	if name == "health" && len(values) > 0 {
		a.more = strings.EqualFold(values[0], "more")
		values = values[1:]
	}
	return values, nil
}

// Run runs the program as cluster_control.
func Run(e *command.Env, words []string) error {
	a, err := parseControl(words)
	if err != nil {
		fmt.Fprintf(e.Err, "%s%s: error: %s\n", controlUsage, Name, terminal.OneLine(err.Error()))
		return command.CodeError(command.ExitUsage)
	}
	if a.help {
		return e.Print(controlHelp)
	}
	cluster, client, err := connectControl(e, a.home)
	if err != nil {
		return controlFailed(e, err)
	}
	if a.debug {
		client.Trace = func(command string, argument []byte) {
			fmt.Fprintf(e.Err, "DEBUG: %s %s\n", command, argument)
		}
	}
	if a.states != nil && a.action != "agents" {
		fmt.Fprintf(e.Err, "ERROR: Wrong arguments.\n%s", controlUsage)
		return command.CodeError(command.ExitFailed)
	}
	text, err := a.run(e.Ctx, cluster, client)
	if e.Ctx.Err() != nil {
		err, text = nil, "" // Wazuh's tool exits with 0 when interrupted
	}
	switch {
	case errcode.Has(err, errcode.NotRunning):
		return controlFailed(e, errNotRunning)
	case err != nil:
		fmt.Fprintf(e.Err, "ERROR: %s\n", terminal.OneLine(err.Error()))
		if a.debug {
			return command.CodeError(command.ExitFailed)
		}
		return nil
	}
	return e.Print(text)
}

var errNotRunning = errors.New("Cluster is not running.") //nolint:staticcheck // Wazuh's wording

// controlFailed prints err in cluster_control's format and sets exit code 1.
func controlFailed(e *command.Env, err error) error {
	fmt.Fprintf(e.Err, "ERROR: %s\n", terminal.OneLine(err.Error()))
	return command.CodeError(command.ExitFailed)
}

// connectControl returns the cluster name and a client for the node in dir. It fails if
// the node isn't running.
func connectControl(e *command.Env, dir string) (cluster string, client *ctl.Client, err error) {
	if dir, err = (command.HomeFlag{Home: dir}).Locate(""); err != nil {
		return "", nil, err
	}
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	for _, p := range problems {
		if p.Severity == config.SeverityError {
			return "", nil, errors.New(p.String())
		}
	}
	client = ctl.New(dir)
	if cfg.Cluster.Disabled {
		return "", nil, errNotRunning
	}
	if err := client.Running(e.Ctx); err != nil {
		if errcode.Has(err, errcode.NotRunning) {
			return "", nil, errNotRunning
		}
		return "", nil, command.WithRemedy(err, dir)
	}
	return cfg.Cluster.Name, client, nil
}

// run performs the selected action and returns the formatted output.
func (a *controlArgs) run(ctx context.Context, cluster string, c *ctl.Client) (string, error) {
	switch a.action {
	case "list":
		nodes, err := c.Nodes(ctx, a.nodes)
		return ctl.ClassicNodes(nodes), err
	case "agents":
		agents, err := c.Agents(ctx, a.nodes, a.states)
		return ctl.ClassicAgents(agents), err
	case "health":
		names := a.nodes
		if names == nil {
			nodes, err := c.Nodes(ctx, nil)
			if err != nil {
				return "", err
			}
			for _, n := range nodes {
				names = append(names, n.Name)
			}
		}
		h, err := c.Health(ctx, names)
		if a.more {
			return ctl.ClassicHealthMore(cluster, h), err
		}
		return ctl.ClassicHealth(cluster, h), err
	case "usage":
		return controlExamples, nil
	}
	return controlHelp, nil
}

// CtlArgs returns the arguments after "ctl" if they use cluster_control's options, as
// in "testudo ctl -l". Otherwise it returns nil.
func CtlArgs(args []string) []string {
	if len(args) < 3 || args[1] != "ctl" {
		return nil
	}
	for _, word := range args[2:] {
		switch controlFlags[word] {
		case "list", "agents", "health", "usage", "node", "state":
			return args[2:]
		}
	}
	return nil
}
