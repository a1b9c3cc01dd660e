package agentcmd

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/spelling"
	"testudo/internal/platform/terminal"
)

// agentsListCmd implements "testudo agents list".
type agentsListCmd struct {
	command.HomeFlag
	command.RemoteFlags
	State   []string      `placeholder:"STATE" values:"active,disconnected,pending,never_connected" help:"Only agents in these states: active, disconnected, pending, never_connected."`
	Group   string        `placeholder:"GROUP" help:"Only agents of this group."`
	Node    []string      `placeholder:"NODE" help:"Only agents that report to these nodes."`
	Version string        `placeholder:"VERSION" help:"Only agents of this version, such as 4.7.5."`
	Name    string        `placeholder:"TEXT" help:"Only agents whose name contains this text."`
	Cluster bool          `xor:"source" help:"Query the master. A worker has only a copy, which can be behind."`
	Keys    bool          `xor:"source" help:"List the agents of etc/client.keys, with the addresses that they may connect from."`
	Removed bool          `xor:"source" help:"List the removed agents that still have a line in etc/client.keys."`
	After   string        `placeholder:"ID" help:"Only agents with a higher ID; use this to get the next page."`
	Limit   *int          `placeholder:"N" help:"Maximum number of agents; 0 for all. Default: 100, or all with --csv."`
	Count   bool          `help:"Show only the number of agents by node and state."`
	Watch   bool          `help:"Refresh until Ctrl-C. With --json, print one line each time."`
	Every   time.Duration `default:"2s" help:"Refresh interval of --watch, at least 100ms."`
	JSON    bool          `name:"json" help:"Write JSON."`
	CSV     bool          `name:"csv" help:"Write CSV."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentsListCmd) Help() string {
	return "If the master scans for vulnerabilities, the list has each agent's numbers of fixable and known exploited CVEs. " +
		"On a worker, that needs --cluster or --url."
}

const defaultAgents = 100

// limit returns the number of agents to show; 0 for all.
func (c *agentsListCmd) limit() int {
	switch {
	case c.Limit != nil:
		return *c.Limit
	case c.CSV:
		return 0
	}
	return defaultAgents
}

// Validate rejects invalid flag values, and filters combined with --count.
func (c *agentsListCmd) Validate() error {
	isUnknown := func(state string) bool { return !slices.Contains(agentreader.Statuses(), state) }
	switch {
	case slices.ContainsFunc(c.State, isUnknown):
		return fmt.Errorf("--state must be one of %s", strings.Join(agentreader.Statuses(), ", "))
	case c.CSV && (c.JSON || c.Count || c.Watch):
		return errors.New("--csv can't be used with --json, --count or --watch")
	case c.limit() < 0:
		return errors.New("--limit must not be negative")
	case c.Count && (c.filtered() || c.After != ""):
		return errors.New("--count counts all agents; remove the filters, or omit --count and read the total below the list")
	}
	if c.After != "" {
		if _, err := agent.ParseID(c.After); err != nil {
			return errors.New("--after must be an agent ID")
		}
	}
	return command.CheckRefresh(c.Every)
}

func (c *agentsListCmd) filtered() bool {
	return len(c.State) > 0 || c.Group != "" || len(c.Node) > 0 || c.Version != "" || c.Name != ""
}

func (c *agentsListCmd) filter() agentreader.Filter {
	after, err := agent.ParseID(c.After)
	if err != nil {
		after = 0 // --after wasn't given, since Validate rejects invalid IDs
	}
	return agentreader.Filter{
		Status:  strings.Join(c.State, ","),
		Node:    strings.Join(c.Node, ","),
		Version: fullVersion(c.Version),
		Group:   c.Group,
		Name:    c.Name,
		After:   int64(after),
		Limit:   c.limit(),
	}
}

// fullVersion converts a version such as "4.7.5" to the form that agents report: "Wazuh
// v4.7.5".
func fullVersion(version string) string {
	number := strings.TrimPrefix(version, "v")
	if number == "" || number[0] < '0' || number[0] > '9' {
		return version
	}
	return "Wazuh v" + number
}

// Run prints the matching agents, or their counts.
func (c *agentsListCmd) Run(e *command.Env) error {
	const refusal = "--keys and --removed read a local file, so they don't work with --url or $" + command.URLVariable
	if err := c.RefuseIf(c.Keys || c.Removed, refusal); err != nil {
		return err
	}
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	if c.Watch {
		node.Notes = io.Discard // warnings would repeat and garble the display
	}
	admin, err := agentadmin.Open(e.Ctx, node)
	if err != nil {
		return err
	}
	if way, _ := node.Way(e.Ctx, ctl.ToRead); way == ctl.ByFiles { // a user of the API may not see all names
		c.warnUnknownNames(e, admin, node.Client)
	}
	open := func() (*agentreader.Reader, error) { return admin.List(e.Ctx, c.source()) }
	return c.show(e, node, open)
}

func (c *agentsListCmd) source() agentadmin.Source {
	switch {
	case c.Cluster:
		return agentadmin.FromMaster
	case c.Keys:
		return agentadmin.FromKeys
	case c.Removed:
		return agentadmin.FromRemovedKeys
	}
	return agentadmin.FromDatabase
}

// show prints the agents from the reader that open returns.
func (c *agentsListCmd) show(e *command.Env, node ctl.Target, open func() (*agentreader.Reader, error)) error {
	v := &agentView{filter: c.filter(), counts: c.Count, filtered: c.filtered(), home: node.Where}
	if c.Watch {
		return c.watch(e, open, v)
	}
	reader, err := open()
	if err != nil {
		return err
	}
	defer reader.Close()
	warnIfIncomplete(e, node.Where, reader)
	v.exposures = c.exposureSource(e, node, reader)
	defer v.exposures.explain(e)
	switch {
	case c.Count:
		counts, err := reader.Counts(e.Ctx)
		if err != nil {
			return err
		}
		if c.JSON {
			return command.WriteJSON(e.Out, counts)
		}
		return v.writeCounts(e.Out, counts)
	case c.CSV:
		return v.writeCSV(e.Ctx, e.Verbatim(), reader)
	case c.JSON:
		return v.writeJSON(e.Ctx, e.Verbatim(), reader)
	}
	return v.writeText(e.Ctx, e.Out, reader)
}

// exposureSource asks for vulnerabilities only if the list comes from the running master, so that a
// worker's list never waits for another node.
func (c *agentsListCmd) exposureSource(e *command.Env, node ctl.Target, reader *agentreader.Reader) exposureSource {
	isFromMaster := node.IsRemote() || c.Cluster || reader.Origin() == agentreader.ViaNode && !ctl.IsWorker(e.Ctx, node.Where)
	switch {
	case !isFromMaster:
		return exposureSource{}
	case c.CSV:
		return exposureSource{call: e.WaitForFacts(node.Fleet), timeLeft: time.Hour}
	}
	return exposureSource{call: node.Fleet, timeLeft: countTimeout}
}

// warnUnknownNames warns if --group names an unknown group or --node looks misspelt.
func (c *agentsListCmd) warnUnknownNames(e *command.Env, admin *agentadmin.Admin, node *ctl.Client) {
	if err := admin.CheckGroups(e.Ctx, c.Group); err != nil && c.Group != "" {
		fmt.Fprintf(e.Err, "testudo: %s\n", terminal.OneLine(err.Error()))
	}
	if len(c.Node) == 0 {
		return
	}
	if suggestion := spelling.SuggestAmong(command.NodeNames(e.Ctx, node), c.Node...); suggestion != "" {
		fmt.Fprintf(e.Err, "testudo: --node names an unknown node%s\n", terminal.Printable(suggestion))
	}
}

// warnIfIncomplete warns if the local database may be stale or incomplete, because the
// node is stopped or is a worker.
func warnIfIncomplete(e *command.Env, dir string, reader *agentreader.Reader) {
	switch origin := reader.Origin(); {
	case origin == agentreader.File:
		fmt.Fprintf(e.Err, "testudo: no node is running in %s; showing the last state in its database\n", dir)
		keys := len(agentadmin.AgentNames(dir))
		if counts, err := reader.Counts(e.Ctx); err == nil && counts.Total != keys {
			fmt.Fprintf(e.Err, "testudo: etc/client.keys has %s; see 'testudo agents --keys'\n", terminal.Plural(keys, "agent"))
		}
	case origin == agentreader.Memory || !ctl.IsWorker(e.Ctx, dir):
	case ctl.IsJoinedWorker(dir):
		fmt.Fprintln(e.Err, "testudo: a worker's states of other nodes' agents can be old or missing; "+
			"for current ones, run this on the master, or log in with --url")
	default:
		fmt.Fprintln(e.Err, "testudo: a worker's states of other nodes' agents can be old or missing; "+
			"'testudo agents --cluster' asks the master")
	}
}
