// Package agentdata lets any node ask the others for an agent's data, through the master
// (docs/internals/extensions.md#an-agents-data). It treats the requests and replies as opaque JSON.
package agentdata

import (
	"context"
	"encoding/json"
	"time"
)

const (
	feature = "agentdata"
	// command carries a question to the master, and its request on to a worker.
	command = "t_data"

	maxRequest = 64 << 10
	// maxRelayed is how many questions of one worker the master answers at a time, and maxOpen how
	// many requests a worker answers at a time.
	maxRelayed, maxOpen = 8, 64
)

// Answer returns this node's reply to a request.
type Answer func(ctx context.Context, request []byte) ([]byte, error)

// Question is a request for one node, or for all others if Node is empty.
type Question struct {
	Node    string          `json:"node,omitempty"`
	Request json.RawMessage `json:"request"`
}

// limits returns how long the master waits for a node's reply, and the reply's maximum size.
func (q Question) limits() (timeout time.Duration, maxBytes int) {
	if q.Node == "" {
		return 2 * time.Second, 256 << 10
	}
	return 20 * time.Second, 4 << 20
}

// Roll holds the replies to a Question.
type Roll struct {
	Replies map[string]json.RawMessage `json:"replies"`          // by node
	Absent  bool                       `json:"absent,omitempty"` // a node isn't connected, or has failed
	// Calm is how long the same nodes have been connected, with none absent. It is 0 if one of
	// them doesn't know the exchange.
	Calm time.Duration `json:"calm"`
}
