package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
)

// GroupStore is the part of the agent database that stores group membership.
type GroupStore interface {
	AgentState(ctx context.Context, id agent.ID, node string) (agentdb.AgentState, error)
	SetGroups(ctx context.Context, change agentdb.GroupChange) error
}

// MasterGroups implements Groups on a master or a single node.
type MasterGroups struct {
	Store     GroupStore
	InCluster bool // mark assignments for synchronisation to workers
	// Guess, if set, returns the groups whose merged.mg has the given MD5 sum. It
	// implements the option remoted.guess_agent_group.
	Guess func(sum string) (groups []string, ok bool)
}

// Assign returns the agent's groups. An agent that has none is first put into the
// groups that Guess returns, or else into the default group. Assign returns those
// groups even if the database doesn't have the agent yet.
func (g *MasterGroups) Assign(ctx context.Context, id agent.ID, sum string) (string, error) {
	state, err := g.Store.AgentState(ctx, id, "")
	if err != nil || state.Groups != "" {
		return state.Groups, err
	}
	groups := []string{agent.DefaultGroup}
	if g.Guess != nil {
		if guessed, ok := g.Guess(sum); ok {
			groups = guessed
		}
	}
	sync := "synced"
	if g.InCluster {
		sync = "syncreq"
	}
	err = g.Store.SetGroups(ctx, agentdb.GroupChange{
		Mode: agentdb.GroupsEmptyOnly, Sync: sync, Data: []agentdb.AgentGroups{{ID: id, Groups: groups}},
	})
	if err != nil && !errors.Is(err, agentdb.ErrSetGroups) {
		return "", err
	}
	return agent.GroupsText(groups), nil
}

// WorkerGroups implements Groups on a worker by asking the master.
type WorkerGroups struct {
	// Ask sends a request to a daemon on the master and returns its reply.
	Ask func(ctx context.Context, client string, request []byte) ([]byte, error)

	failing atomic.Bool // the latest request failed
	probe   sync.Mutex
}

// askTimeout limits how long the update of an agent's row waits for the master.
const askTimeout = 3 * time.Second

// errMasterDown is returned without asking the master if the previous request failed
// and another request is already testing whether the master is back.
var errMasterDown = errors.New("the master doesn't answer")

// Assign asks the master to assign groups to an agent and returns them. The local
// database receives them with the next synchronisation.
func (g *WorkerGroups) Assign(ctx context.Context, id agent.ID, sum string) (string, error) {
	if g.failing.Load() {
		if !g.probe.TryLock() {
			return "", errMasterDown
		}
		defer g.probe.Unlock()
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	groups, err := g.ask(ctx, id, sum)
	g.failing.Store(err != nil)
	return groups, err
}

func (g *WorkerGroups) ask(ctx context.Context, id agent.ID, sum string) (string, error) {
	request := assignment{Command: assignCommand}
	request.Parameters.Agent, request.Parameters.MD5 = id.String(), sum
	answer, err := g.Ask(ctx, "groups", fmt.Appendf(nil, `{"daemon_name":"remoted","message":%s}`, request.encode()))
	if err != nil {
		return "", fmt.Errorf("ask the master for the groups of agent %v: %w", id, err)
	}
	var result struct {
		Error   int
		Message string
		Data    struct{ Group string }
	}
	if err := json.Unmarshal(answer, &result); err != nil {
		return "", fmt.Errorf("parse the master's reply about the groups of agent %v: %w", id, err)
	}
	if result.Error != 0 || result.Data.Group == "" {
		return "", fmt.Errorf("the master assigned no group to agent %v: error %d, %q", id, result.Error, result.Message)
	}
	return result.Data.Group, nil
}

const assignCommand = "assigngroup"

// assignment is a worker's request for an agent's first groups.
type assignment struct {
	Command    string `json:"command"`
	Parameters struct {
		Agent string `json:"agent"`
		MD5   string `json:"md5"`
	} `json:"parameters"`
}

func (a assignment) encode() []byte {
	text, _ := json.Marshal(a) // encoding strings can't fail
	return text
}

// Screen lets a restricted worker ask the master's listener only for an agent's first groups.
// It returns nil for any other message.
func Screen(_ string, message []byte) []byte {
	var a assignment
	if json.Unmarshal(message, &a) != nil || a.Command != assignCommand {
		return nil
	}
	return a.encode()
}
