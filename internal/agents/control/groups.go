package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/agentdb"
	"testudo/internal/installation/agent"
)

// GroupStore is the part of an agent database that keeps groups.
type GroupStore interface {
	AgentState(ctx context.Context, id agent.ID, node string) (agentdb.AgentState, error)
	SetGroups(ctx context.Context, change agentdb.GroupChange) error
}

// MasterGroups gives groups to agents that have none, on a master or a single node.
type MasterGroups struct {
	Store     GroupStore
	InCluster bool // workers have to hear of new groups
	// Guess, if set, returns the groups whose merged.mg has a sum
	// (remoted.guess_agent_group).
	Guess func(sum string) (groups []string, ok bool)
}

// Assign gives an agent without groups the default one, and returns the agent's
// groups. An agent that the database doesn't have yet counts as member of the default
// group.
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

// WorkerGroups has the master give groups to agents that have none.
type WorkerGroups struct {
	// Ask sends a question to a daemon of the master and returns its answer.
	Ask func(ctx context.Context, client string, request []byte) ([]byte, error)

	failing atomic.Bool // the latest answer was an error
	probe   sync.Mutex
}

// askTimeout bounds how long the row of an agent waits for the master.
const askTimeout = 3 * time.Second

// errMasterAway is returned without asking while another agent's question finds out
// whether the master is back.
var errMasterAway = errors.New("the master doesn't answer")

// Assign returns the groups that the master gives to an agent. This node's database
// learns of them with the next synchronisation.
func (g *WorkerGroups) Assign(ctx context.Context, id agent.ID, sum string) (string, error) {
	if g.failing.Load() {
		if !g.probe.TryLock() {
			return "", errMasterAway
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
	md5, err := json.Marshal(sum)
	if err != nil {
		return "", err
	}
	request := fmt.Appendf(nil,
		`{"daemon_name":"remoted","message":{"command":"assigngroup","parameters":{"agent":"%v","md5":%s}}}`, id, md5)
	answer, err := g.Ask(ctx, "groups", request)
	if err != nil {
		return "", fmt.Errorf("ask the master for the groups of agent %v: %w", id, err)
	}
	var result struct {
		Error   int
		Message string
		Data    struct{ Group string }
	}
	if err := json.Unmarshal(answer, &result); err != nil {
		return "", fmt.Errorf("the master's answer about the groups of agent %v: %w", id, err)
	}
	if result.Error != 0 || result.Data.Group == "" {
		return "", fmt.Errorf("the master gives agent %v no group: error %d, %q", id, result.Error, result.Message)
	}
	return result.Data.Group, nil
}
