// Package agentdrops tells the master which agents have dropped log lines, and finds the agents whose
// settings would drop some in a move (docs/reference/agents.md#what-an-agent-drops).
package agentdrops

import (
	"context"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
)

// Command has each node ask its busiest agents for their settings.
var Command = operator.Command[Request, Survey]{Name: "t_lossy", OnWorker: operator.Relayed}

// nodeCommand asks a worker for its Sample.
var nodeCommand = operator.Command[Request, Sample]{Name: "t_sample"}

var protocol = fanout.Protocol{Feature: "drops", Command: Command.Name, NodeCommand: nodeCommand.Name}

// reportCommand carries a Report from a worker to the master.
const reportCommand = "t_dropped"

// SampleSize is how many agents a node asks for their settings.
const SampleSize = 32

// Request selects the nodes of a Survey.
type Request struct {
	Node string `json:"node,omitempty"` // "" for all nodes
}

// Survey is the answer to a Request.
type Survey struct {
	Nodes []Sample `json:"nodes"` // also the nodes with a gap, see Sample.Unknown
}

// Sample describes the settings of one node's busiest agents.
type Sample struct {
	Node      string `json:"node"`
	Unknown   string `json:"unknown,omitempty"` // why the node has asked no agents
	Connected int    `json:"connected"`
	Asked     int    `json:"asked"`
	Answered  int    `json:"answered"`
	Risks     []Risk `json:"risks,omitempty"`
}

// Risk is an agent whose settings would drop log lines when it loses its node.
type Risk struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Rate  int64  `json:"rate"`  // the events that it sends a second, on average
	Limit int64  `json:"limit"` // the lines a second that it can keep during a move
	UDP   bool   `json:"udp,omitempty"`
}

// Sampler returns the local node's Sample, without the node's name, within 2 s.
type Sampler func(context.Context) Sample

func (sample Sampler) of(ctx context.Context, node string) Sample {
	s := sample(ctx)
	s.Node = node
	return s
}
