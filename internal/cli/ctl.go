package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/rollout"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/fault"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/screen"
)

// ctlCmd groups the subcommands of "testudo ctl", which query a running node about its
// cluster. It also accepts the options of cluster_control
// (docs/reference/wazuh.md#running-as-cluster_control).
type ctlCmd struct {
	Nodes   ctlNodesCmd   `cmd:"" help:"List the nodes, and which of them need a restart."`
	Agents  ctlAgentsCmd  `cmd:"" hidden:"" help:"List the agents of the cluster."`
	Health  ctlHealthCmd  `cmd:"" hidden:"" help:"Show the health of the nodes."`
	Why     ctlWhyCmd     `cmd:"" hidden:"" help:"Explain why a node is behind or disconnected, and what to do. The exit code is 3 if it isn't healthy."`
	Watch   ctlWatchCmd   `cmd:"" hidden:"" help:"Show the cluster's state and refresh it until Ctrl-C."`
	Restart ctlRestartCmd `cmd:"" hidden:"" help:"Restart the nodes that need it, one at a time, master last."`
	Forget  ctlForgetCmd  `cmd:"" help:"Revoke a node, or forget a worker that has left for good."`

	Drain     ctlDrainCmd     `cmd:"" help:"Send a node's agents to other nodes, and keep them away."`
	Undrain   ctlUndrainCmd   `cmd:"" help:"Let a drained node take agents again, and bring them back."`
	Rebalance ctlRebalanceCmd `cmd:"" help:"Spread the agents evenly over the nodes that take agents."`

	Invite      ctlInviteCmd      `cmd:"" help:"Print a token with which new nodes join."`
	Invitations ctlInvitationsCmd `cmd:"" help:"List and revoke invitations."`
	Identities  ctlIdentitiesCmd  `cmd:"" help:"List the nodes that have joined, with their roles and certificates."`
	Rotate      ctlRotateCmd      `cmd:"" help:"Replace a secret of the cluster while its nodes run."`
	Migrate     ctlMigrateCmd     `cmd:"" help:"Give each node that uses the shared key its own identity."`

	Masters ctlMastersCmd `cmd:"" help:"Show and change the nodes that elect the master."`
}

// asControl returns the arguments after "ctl" if they use cluster_control's options, as
// in "testudo ctl -l". Otherwise it returns nil.
func asControl(args []string) []string {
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

// nodeFlags are the --home and --json flags of commands that query a node.
type nodeFlags struct {
	homeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// client returns a client for the node, and the node's home directory.
func (f *nodeFlags) client() (*ctl.Client, string, error) {
	dir, err := f.locate("")
	if err != nil {
		return nil, "", err
	}
	return ctl.New(dir), dir, nil
}

// withRemedy appends advice on how to fix err, if err is a known error. dir is the
// directory or URL of the node that returned it.
func withRemedy(err error, dir string) error {
	var f *fault.Error
	switch {
	case fault.Has(err, fault.NotRunning):
		return fmt.Errorf("no node answers in %s: start it, or run 'testudo doctor' to find the problem", dir)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("can't connect to the node in %s (%w): run this as root, or as the account that runs the node", dir, fs.ErrPermission)
	case errors.Is(err, ctl.ErrSilent):
		return fmt.Errorf("%w. The node in %s accepted the request but didn't answer: 'testudo doctor' shows whether it is suspended; also check the machine's load and logs/cluster.log", err, dir)
	case errors.Is(err, ctl.ErrClosed):
		return fmt.Errorf("%w. The node in %s closed the connection without an answer: it is shutting down or has too many clients (local.connections in etc/testudo.yaml); see its log", err, dir)
	case fault.Has(err, fault.NotConnected):
		return fmt.Errorf("%w; 'testudo doctor' shows the reason", err)
	case fault.Has(err, fault.NodeAbsent):
		return fmt.Errorf("%w; 'testudo ctl nodes' lists the connected nodes", err)
	case errors.As(err, &f) && f.Code.Advice() != "":
		return fmt.Errorf("%w. %s", err, f.Code.Advice())
	}
	return withAPIRemedy(err)
}

// read calls query with the node that the flags select, and adds advice to any error. names holds
// the node names from the command line.
func (f *clusterFlags) read(e *env, names []string, query func(*ctl.Client) error) error {
	client, where, err := f.connect(e)
	if err != nil {
		return err
	}
	if err := query(client); err != nil {
		return withNodeSuggestion(e.ctx, withRemedy(err, where), client, names...)
	}
	return nil
}

// warnIfAllListed warns about disconnected nodes, unless the user asked for specific names.
func warnIfAllListed(e *env, client *ctl.Client, names []string) {
	if len(names) == 0 {
		warnLostNodes(e, client)
	}
}

type ctlNodesCmd struct {
	clusterFlags
	Names []string `arg:"" optional:"" name:"node" help:"Only these nodes."`
}

// Run lists the connected nodes.
func (c *ctlNodesCmd) Run(e *env) error {
	var nodes []ctl.Node
	var states rollout.Report
	var loads balance.Report
	var roles ctl.Roles
	err := c.read(e, c.Names, func(client *ctl.Client) error {
		connected, err := client.Nodes(e.ctx, c.Names)
		var reports []why.Report
		if err == nil {
			reports, _ = client.Why(e.ctx, "")                  // ignore the error: the reports are optional
			loads, _ = client.Balance(e.ctx, balance.Request{}) // ignore the error: the next request reports the same
			roles = client.Roles(e.ctx)
			var unknown error
			if states, unknown = client.Restart(e.ctx, rollout.Request{}); unknown != nil && !errors.Is(unknown, ctl.ErrTooOld) && !fault.Has(unknown, fault.PermissionDenied) {
				fmt.Fprintf(e.err, "testudo: can't tell which nodes need a restart: %s\n", printable(unknown.Error()))
			}
		}
		nodes = ctl.WithLoads(ctl.WithReports(connected, reports), loads)
		if len(c.Names) == 0 {
			warnOfLost(e, reports)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return writeJSON(e.out, map[string]any{"nodes": ctl.WithStates(nodes, states)})
	}
	for i, n := range nodes {
		nodes[i].Type = roles.Word(n.Name, n.Type)
	}
	return e.print(ctl.NodesTable(ctl.WithStates(nodes, states), screen.New(e.out).Width()))
}

// orEmpty replaces a nil slice with an empty one, so that it is encoded as [] and not
// null.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

type ctlAgentsCmd struct {
	clusterFlags
	Node  []string `placeholder:"NODE" help:"Only agents that report to this node. Repeatable."`
	State []string `placeholder:"STATE" help:"Only agents in this state. Repeatable."`
}

// Run lists the agents of the whole cluster.
func (c *ctlAgentsCmd) Run(e *env) error {
	var agents []ctl.Agent
	err := c.read(e, nil, func(r *ctl.Client) (err error) {
		agents, err = r.Agents(e.ctx, c.Node, c.State)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return writeJSON(e.out, map[string]any{"agents": orEmpty(agents)})
	}
	return e.print(ctl.AgentsTable(agents, screen.New(e.out).Width()))
}

type ctlHealthCmd struct {
	clusterFlags
	More  bool     `help:"Show all details of each node."`
	Names []string `arg:"" optional:"" name:"node" help:"Only these nodes."`
}

// Run prints the health of the connected nodes.
func (c *ctlHealthCmd) Run(e *env) error {
	var h nodeinfo.Health
	err := c.read(e, c.Names, func(r *ctl.Client) (err error) {
		if h, err = r.Health(e.ctx, c.Names); err != nil {
			return err
		}
		warnIfAllListed(e, r, c.Names)
		if len(h.Nodes) < len(c.Names) {
			return missingNodeError(h, c.Names)
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return writeJSON(e.out, json.RawMessage(h.AppendJSON(nil)))
	case c.More:
		return e.print(ctl.HealthText(h, time.Now()))
	}
	return e.print(ctl.HealthTable(h, time.Now(), screen.New(e.out).Width()))
}

// missingNodeError returns an error for the first of names that is missing from the
// health report h, or nil if none is missing.
func missingNodeError(h nodeinfo.Health, names []string) error {
	for _, name := range names {
		found := false
		for i := range h.Nodes {
			found = found || h.Nodes[i].Name == name
		}
		if !found {
			return fmt.Errorf("no node %s is connected; 'testudo doctor %[1]s' shows its last known state", name)
		}
	}
	return nil
}
