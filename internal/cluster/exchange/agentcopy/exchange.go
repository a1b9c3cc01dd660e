// Package agentcopy gives every worker a copy of the agents' states, so that a new master knows
// what the old one knew (docs/internals/agent-sync.md#copies-of-the-states).
//
// The master compares blocks of agents by their sums, and then sends the states that change. A
// worker that knows a later state returns it, so a master that was behind catches up.
package agentcopy

import (
	"encoding/json"
	"errors"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
)

const (
	feature   = "states"    // a change of the messages needs a new name
	cmdSums   = "t_st_sums" // the sums of blocks, as a JSON object by their first ids
	cmdCopies = "t_st_copy" // states; see agentreport.AppendCopies

	task = "Agents' states" // tag of the log lines

	// maxSums is the most blocks that one request compares.
	maxSums = 64
	// rowBytes is the size of rows beyond which a message takes no further row.
	rowBytes = 1 << 20
	// maxJSONBytes bounds a message in JSON.
	maxJSONBytes = 4 << 20
)

// reply is a worker's answer to either command.
type reply struct {
	Clock   int64      `json:"clock"`              // the worker's Unix time in milliseconds
	Differ  []agent.ID `json:"differ,omitempty"`   // the blocks for which the worker has another sum
	NeedRow []agent.ID `json:"need_row,omitempty"` // see agentreport.Outcome
	NotYet  []agent.ID `json:"not_yet,omitempty"`
	Newer   []byte     `json:"newer,omitempty"` // the worker's later states, with their rows
}

var errTooLarge = errors.New("the message about agents' states is too large")

func parseJSON[T any](text []byte) (message T, err error) {
	if len(text) > maxJSONBytes {
		return message, errTooLarge
	}
	err = json.Unmarshal(text, &message)
	return message, err
}

func parseReply(text []byte) (reply, error) {
	r, err := parseJSON[reply](text)
	if len(r.Differ) > maxSums || len(r.NeedRow)+len(r.NotYet) > agentreport.MaxCopies {
		return reply{}, errTooLarge
	}
	return r, err
}
