// Package agentadmin does the work of "testudo agents" and "testudo groups", in a home or through
// the HTTP API.
package agentadmin

import (
	"context"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// Admin manages the agents and groups of one cluster. Its errors have their remedies already.
type Admin struct {
	Agents
	node       ctl.Target
	groups     groupSource
	remoteKeys Keys // nil in a home
}

// Agents reads the data that a home has in files, and that users of the API must ask for.
type Agents interface {
	// Find returns the one agent whose ID or name is word. The result may lack the secret.
	Find(ctx context.Context, word string, by keyadmin.By) (agent.Key, error)
	// Key returns the key of a result of Find, as an agent imports it.
	Key(ctx context.Context, k agent.Key) (string, error)
	// Export returns the keys of all agents.
	Export(ctx context.Context) (remotectl.Keys, error)
	// Setup returns the commands that install an agent.
	Setup(ctx context.Context, o agentsetup.Options) (*agentsetup.Setup, error)
	// List returns a reader of agents, which the caller must close. The API has only the master's list.
	List(ctx context.Context, from Source) (*agentreader.Reader, error)
}

// groupSource is like Agents, for groups.
type groupSource interface {
	names(ctx context.Context) ([]string, error)
	list(ctx context.Context) (GroupList, error)
	// members returns the number of a group's agents, or nil if it is unknown.
	members(ctx context.Context, group string) *int
	// isOnMaster reports whether the master has a group. A worker may still lack a new one.
	isOnMaster(ctx context.Context, group string) (bool, error)
}

// Source selects a list of agents.
type Source int

// The lists of agents.
const (
	FromDatabase Source = iota // the node's own
	FromMaster
	FromKeys        // client.keys
	FromRemovedKeys // the removed agents that client.keys still has
)

// Open returns an Admin for the node's cluster.
func Open(ctx context.Context, node ctl.Target) (*Admin, error) {
	way, err := node.Way(ctx, ctl.ToRead)
	if err != nil {
		return nil, err
	}
	if way == ctl.ByFiles {
		return &Admin{Agents: homeAgents{node}, node: node, groups: homeGroups{node}}, nil
	}
	return &Admin{
		Agents:     &apiAgents{node: node},
		node:       node,
		groups:     &apiGroups{node: node},
		remoteKeys: apiKeys{node.Client},
	}, nil
}

// Setup is like Agents.Setup, but also warns if the agent would know only one of several nodes.
func (a *Admin) Setup(ctx context.Context, o agentsetup.Options) (*agentsetup.Setup, error) {
	setup, err := a.Agents.Setup(ctx, o)
	if err == nil && setup.HasOwnAddress && a.hasOtherNodes(ctx) {
		setup.Notes = append(setup.Notes, agentsetup.FailoverNote+" in --address")
	}
	return setup, err
}

func (a *Admin) hasOtherNodes(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	nodes, err := a.node.Nodes(ctx, nil)
	if err != nil && !a.node.IsRemote() {
		return localnode.MayBeWorker(a.node.Where)
	}
	return len(nodes) > 1
}

// FindOrManager is like Find, but also knows agent 000, which isn't in client.keys.
func (a *Admin) FindOrManager(ctx context.Context, word string, by keyadmin.By) (agent.Key, error) {
	if word == agent.Manager.String() && by != keyadmin.ByName {
		return agent.Key{ID: agent.Manager, Text: word, Name: "master"}, nil
	}
	return a.Find(ctx, word, by)
}

// RestartOutcome is one agent in the JSON output of "testudo agents restart".
type RestartOutcome struct {
	Argument string `json:"argument"`
	ID       string `json:"id,omitempty"` // empty if the argument names no agent
	Name     string `json:"name,omitempty"`
	Sent     bool   `json:"sent"`
	Error    string `json:"error,omitempty"`
}

// Restart sends the named agents the command to restart, each once. It continues with the rest if one fails.
func (a *Admin) Restart(ctx context.Context, words []string, by keyadmin.By) (outcomes []*RestartOutcome) {
	byID := map[string]*RestartOutcome{}
	for _, word := range words {
		switch key, err := a.Find(ctx, word, by); {
		case err != nil:
			outcomes = append(outcomes, &RestartOutcome{Argument: word, Error: err.Error()})
		case byID[key.ID.String()] == nil:
			o := &RestartOutcome{Argument: word, ID: key.ID.String(), Name: key.Name}
			outcomes = append(outcomes, o)
			byID[o.ID] = o
		}
	}
	failed := a.node.RestartAgents(ctx, sorted.Keys(byID))
	for id, o := range byID {
		o.Sent = failed[id] == nil
		if !o.Sent {
			o.Error = terminal.OneLine(a.node.Advise(failed[id]).Error())
		}
	}
	return outcomes
}

// masterAgents returns a reader of the agents in the master's database.
func masterAgents(ctx context.Context, node ctl.Target) (*agentreader.Reader, error) {
	listed, err := node.ListAgents(ctx)
	agents := make([]agentreader.Agent, len(listed))
	for i, a := range listed {
		agents[i] = agentreader.Agent{
			ID:      a.ID,
			Name:    a.Name,
			IP:      a.IP,
			Status:  a.Status,
			Node:    a.Node,
			Version: a.Version,
			Groups:  a.Groups,
		}
		agents[i].System = strings.TrimSpace(a.OS.Name + " " + a.OS.Version)
		if !a.Keepalive.IsZero() {
			agents[i].LastKeepalive = a.Keepalive.Unix()
		}
	}
	return agentreader.FromList(agents), node.Advise(err)
}
