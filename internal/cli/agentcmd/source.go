package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/screen"
)

// open returns a reader for the source that the flags select: the master, client.keys
// or the local agent database.
func (c *agentsListCmd) open(e *command.Env, dir string) (*agentreader.Reader, error) {
	switch {
	case c.Cluster:
		agents, err := ctl.New(dir).MasterAgents(e.Ctx)
		return agentreader.FromList(agents), command.WithRemedy(err, dir)
	case c.Keys, c.Removed:
		agents, err := keyedAgents(e, dir, c.Removed)
		return agentreader.FromList(agents), err
	}
	reader, err := OpenAgents(e.Ctx, dir)
	if errors.Is(err, agentreader.ErrNoFile) && len(command.AgentNames(dir)) > 0 { // a node that has never run has no database, so list client.keys instead
		agents, err := keyedAgents(e, dir, false)
		return agentreader.FromList(agents), err
	}
	return reader, err
}

func OpenAgents(ctx context.Context, dir string) (*agentreader.Reader, error) {
	reader, err := agentreader.Open(ctx, dir)
	if errors.Is(err, wdb.ErrNoServer) {
		return nil, fmt.Errorf("can't read the agents of %s: %w", dir, err)
	}
	return reader, err
}

// warnIfIncomplete warns if the local database may be stale or incomplete, because the
// node is stopped or is a worker.
func warnIfIncomplete(e *command.Env, dir string, reader *agentreader.Reader) {
	switch origin := reader.Origin(); {
	case origin == agentreader.File:
		fmt.Fprintf(e.Err, "testudo: no node is running in %s; showing the last state in its database\n", dir)
		keys := len(command.AgentNames(dir))
		if counts, err := reader.Counts(e.Ctx); err == nil && counts.Total != keys {
			fmt.Fprintf(e.Err, "testudo: etc/client.keys has %s; see 'testudo agents --keys'\n", screen.Plural(keys, "agent"))
		}
	case origin == agentreader.Memory || !command.IsWorker(e.Ctx, dir):
	case command.IsJoinedWorker(dir):
		fmt.Fprintln(e.Err, "testudo: a worker knows only the states of its own agents; for all, run this on the master, or log in with --url")
	default:
		fmt.Fprintln(e.Err, "testudo: a worker knows only the states of its own agents; 'testudo agents --cluster' asks the master")
	}
}

// keyedAgents returns the agents listed in client.keys, sorted by ID. If removed is
// set, it returns only those marked as removed. The ID, name and address come from the
// file, and all other fields from the agent database.
func keyedAgents(e *command.Env, dir string, removed bool) ([]agentreader.Agent, error) {
	var keys []agent.Key
	bad, err := keyadmin.Each(dir, func(k agent.Key) {
		if k.Removed == removed {
			keys = append(keys, k)
		}
	})
	if err != nil {
		return nil, err
	}
	for _, line := range bad {
		fmt.Fprintf(e.Err, "testudo: etc/client.keys: %v\n", line)
	}
	var stored map[string]agentreader.Agent
	if len(keys) > 0 && !removed {
		if stored, err = storedAgents(e.Ctx, dir); err != nil && e.Ctx.Err() == nil {
			fmt.Fprintf(e.Err, "testudo: can't read the agents' states: %s\n", screen.OneLine(err.Error()))
		}
	}
	slices.SortStableFunc(keys, func(a, b agent.Key) int { return cmp.Compare(a.ID, b.ID) })
	agents := make([]agentreader.Agent, len(keys))
	for i, k := range keys {
		a := stored[k.ID.String()]
		a.ID, a.Name, a.IP = k.Text, k.Name, k.Address
		if removed {
			a.Status = "removed"
		}
		agents[i] = a
	}
	return agents, e.Ctx.Err()
}

// storedAgents reads all agents from the database of the node in dir and returns them
// keyed by ID.
func storedAgents(ctx context.Context, dir string) (map[string]agentreader.Agent, error) {
	reader, err := agentreader.Open(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	agents := map[string]agentreader.Agent{}
	_, err = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error {
		agents[a.ID] = a
		return nil
	})
	return agents, err
}
