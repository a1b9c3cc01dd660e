// Package clustercmd has the commands that manage a cluster's nodes and files: ctl, config and files.
package clustercmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cli/statuscmd"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/installation/errcode"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Ctl groups the subcommands of "testudo ctl", which query a running node about its
// cluster. It also accepts the options of cluster_control
// (docs/reference/wazuh.md#running-as-cluster_control).
type Ctl struct {
	Nodes   ctlNodesCmd     `cmd:"" help:"List the nodes, and which of them need a restart."`
	Agents  ctlAgentsCmd    `cmd:"" hidden:"" help:"List the agents of the cluster."`
	Health  ctlHealthCmd    `cmd:"" hidden:"" help:"Show the health of the nodes."`
	Why     statuscmd.Why   `cmd:"" hidden:"" help:"Explain why a node is behind or disconnected, and what to do. The exit code is 3 if it isn't healthy."`
	Watch   statuscmd.Watch `cmd:"" hidden:"" help:"Show the cluster's state and refresh it until Ctrl-C."`
	Restart RollingRestart  `cmd:"" hidden:"" help:"Restart the nodes that need it, one at a time, master last."`
	Forget  ctlForgetCmd    `cmd:"" help:"Revoke a node, or forget a worker that has left for good."`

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

// warnIfAllListed warns about disconnected nodes, unless the user asked for specific names.
func warnIfAllListed(e *command.Env, client *ctl.Client, names []string) {
	if len(names) == 0 {
		reports, _ := client.Why(e.Ctx, "") // ignore the error: the warning is optional
		warnOfLost(e, reports)
	}
}

type ctlNodesCmd struct {
	command.ClusterFlags
	Names []string `arg:"" optional:"" name:"node" help:"Only these nodes."`
}

// Run lists the connected nodes.
func (c *ctlNodesCmd) Run(e *command.Env) error {
	var nodes []ctl.Node
	var states noderestart.Report
	var roles ctl.Roles
	err := c.Read(e, c.Names, func(client *ctl.Client) error {
		connected, err := client.Nodes(e.Ctx, c.Names)
		if err != nil {
			return err
		}
		reports, _ := client.Why(e.Ctx, "")                  // ignore the error: the reports are optional
		loads, _ := client.Balance(e.Ctx, balance.Request{}) // ignore the error: the next request reports the same
		roles = client.Roles(e.Ctx)
		states = restartStates(e, client)
		nodes = ctl.WithLoads(ctl.WithReports(connected, reports), loads)
		if len(c.Names) == 0 {
			warnOfLost(e, reports)
			e.WarnOfGaps("a node's settings are unknown", slices.DeleteFunc(states.Missing, needsNoWarning))
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return command.WriteJSON(e.Out, map[string]any{"nodes": ctl.WithStates(nodes, states)})
	}
	for i, n := range nodes {
		nodes[i].Type = roles.Word(n.Name, n.Type)
	}
	return e.Print(ctl.NodesTable(ctl.WithStates(nodes, states), e.Width()))
}

// needsNoWarning reports whether the list of nodes may leave a gap out: warnOfLost names the absent
// nodes, and a Wazuh node never reports its settings.
func needsNoWarning(gap fanout.Gap) bool {
	return gap.Reason == fanout.Absent || gap.Reason == fanout.Wazuh
}

// restartStates asks which nodes need a restart. A failure is only a warning.
func restartStates(e *command.Env, client *ctl.Client) noderestart.Report {
	states, err := client.Restart(e.Ctx, noderestart.Request{})
	if err != nil && !errors.Is(err, ctl.ErrTooOld) && !errcode.Has(err, errcode.PermissionDenied) {
		e.Note("testudo: can't tell which nodes need a restart: %s", err.Error())
	}
	return states
}

type ctlAgentsCmd struct {
	command.ClusterFlags
	Node  []string `placeholder:"NODE" help:"Only agents that report to this node. Repeatable."`
	State []string `placeholder:"STATE" help:"Only agents in this state. Repeatable."`
}

// Run lists the agents of the whole cluster.
func (c *ctlAgentsCmd) Run(e *command.Env) error {
	var agents []ctl.Agent
	err := c.Read(e, nil, func(r *ctl.Client) (err error) {
		agents, err = r.Agents(e.Ctx, c.Node, c.State)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return command.WriteJSON(e.Out, map[string]any{"agents": command.OrEmpty(agents)})
	}
	return e.Print(ctl.AgentsTable(agents, e.Width()))
}

type ctlHealthCmd struct {
	command.ClusterFlags
	More  bool     `help:"Show all details of each node."`
	Names []string `arg:"" optional:"" name:"node" help:"Only these nodes."`
}

// Run prints the health of the connected nodes.
func (c *ctlHealthCmd) Run(e *command.Env) error {
	var h nodeinfo.Health
	err := c.Read(e, c.Names, func(r *ctl.Client) (err error) {
		if h, err = r.Health(e.Ctx, c.Names); err != nil {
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
		return command.WriteJSON(e.Out, json.RawMessage(h.AppendJSON(nil)))
	case c.More:
		return e.Print(ctl.HealthText(h, time.Now()))
	}
	return e.Print(ctl.HealthTable(h, time.Now(), e.Width()))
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

// warnOfLost names the known nodes that aren't connected. It writes to standard error, so that
// scripts don't mistake them for connected nodes.
func warnOfLost(e *command.Env, reports []health.Report) {
	for _, f := range health.Lost(reports) {
		fmt.Fprintf(e.Err, "testudo: %s\n", terminal.Printable(f.Text))
	}
}
