// Package balance drains nodes and spreads the agents over the others
// (docs/reference/agents.md#moving-agents). The master decides how many agents leave a node, and the
// node chooses them. Where they go is up to the agents and their load balancer, so the master
// works in rounds and checks the effect of each.
package balance

import (
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
)

// Command counts the nodes' agents, drains a node, or rebalances.
var Command = operator.Command[Request, Report]{Name: "t_balance", OnWorker: operator.Relayed}

// nodeCommand passes an Order from the master to a worker.
var nodeCommand = operator.Command[Order, State]{Name: "t_agents"}

var protocol = fanout.Protocol{Feature: "balance", Command: Command.Name, NodeCommand: nodeCommand.Name}

// Request asks for the state of all nodes.
type Request struct {
	Node      string `json:"node,omitempty"`      // first drain or undrain this node
	Drained   bool   `json:"drained,omitempty"`   // which of the two
	Force     bool   `json:"force,omitempty"`     // drain it even if no other node takes agents
	Rebalance bool   `json:"rebalance,omitempty"` // begin to spread the agents evenly
	Stop      bool   `json:"stop,omitempty"`      // begin no further round
}

// Report is the answer to a Request.
type Report struct {
	Nodes   []State      `json:"nodes"` // the connected ones, the master first
	Missing []fanout.Gap `json:"missing_nodes,omitempty"`
	// Alone is why a worker reports only on itself.
	Alone string `json:"alone,omitempty"`
	// NoRecall is why the master doesn't bring agents back to a node that has lost them.
	NoRecall string   `json:"no_recall,omitempty"`
	Progress Progress `json:"progress,omitzero"`
}

// Progress describes the master's current or latest rebalancing.
type Progress struct {
	Running  bool   `json:"running,omitempty"`
	Round    int    `json:"round,omitempty"`    // 0 until agents are asked to move
	Asked    int    `json:"asked,omitempty"`    // agents asked to move in this round
	Refusing bool   `json:"refusing,omitempty"` // their nodes don't take them back at once
	Ended    bool   `json:"ended,omitempty"`
	Problem  string `json:"problem,omitempty"` // with Ended: why the agents aren't spread evenly
}

// State says how many agents a node has, and whether it takes more.
type State struct {
	Node        string `json:"node"`
	Unsupported string `json:"unsupported,omitempty"` // why the cluster can't count or move its agents
	Unknown     string `json:"unknown,omitempty"`     // why the node gave no state

	Agents  int    `json:"agents"`
	Leaving int    `json:"leaving,omitempty"` // further agents, which are being sent away
	Closed  string `json:"closed,omitempty"`  // why the node takes no agents
	Drained bool   `json:"drained,omitempty"`
	Unsaved string `json:"unsaved,omitempty"` // why a restart would undo the last change of Drained
	// Uploading says what a drained node has yet to upload to the bucket.
	Uploading string `json:"uploading,omitempty"`
	// Had is how many agents the node had before it last stopped taking them. It is 0 once they
	// are back, or the master has tried to bring them back.
	Had   int  `json:"had,omitempty"`
	Early bool `json:"early,omitempty"` // with Had: they may still come back by themselves
}

// IsOpen reports whether the node is known to take agents.
func (s State) IsOpen() bool { return s.Unsupported == "" && s.Unknown == "" && s.Closed == "" }

// Gaps returns the nodes whose agents the report doesn't count.
func (r Report) Gaps() []fanout.Gap {
	gaps := r.Missing
	for _, s := range r.Nodes {
		gaps = fanout.WithFailure(gaps, s.Node, s.Unsupported+s.Unknown)
	}
	return gaps
}

// Find returns the state of the named node, and whether the report has it.
func (r Report) Find(name string) (_ State, found bool) { return find(r.Nodes, name) }

func find(nodes []State, name string) (_ State, found bool) {
	for _, s := range nodes {
		if s.Node == name {
			return s, true
		}
	}
	return State{}, false
}

// Order tells a node what to do. The zero value only asks for its state.
type Order struct {
	Drained *bool `json:"drained,omitempty"`
	Shed    int   `json:"shed,omitempty"`    // ask this many agents to reconnect
	Refuse  bool  `json:"refuse,omitempty"`  // and refuse them until they try their next server
	Spare   bool  `json:"spare,omitempty"`   // but no busy agents, which would drop log lines meanwhile
	Settled bool  `json:"settled,omitempty"` // forget State.Had
}

// Node carries out an order at the local node, and returns the state after it.
type Node func(Order) State
