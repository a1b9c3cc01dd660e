package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/ctl"
)

// open returns a reader for the source that the flags select: the master, client.keys
// or the local agent database.
func (c *agentsListCmd) open(e *env, dir string) (*agentreader.Reader, error) {
	switch {
	case c.Cluster:
		agents, err := ctl.New(dir).MasterAgents(e.ctx)
		return agentreader.FromList(agents), withRemedy(err, dir)
	case c.Keys, c.Removed:
		agents, err := keyedAgents(e, dir, c.Removed)
		return agentreader.FromList(agents), err
	}
	reader, err := openAgents(e.ctx, dir)
	if errors.Is(err, agentreader.ErrNoFile) && len(agentNames(dir)) > 0 { // a node that has never run has no database, so list client.keys instead
		agents, err := keyedAgents(e, dir, false)
		return agentreader.FromList(agents), err
	}
	return reader, err
}

func openAgents(ctx context.Context, dir string) (*agentreader.Reader, error) {
	reader, err := agentreader.Open(ctx, dir)
	if errors.Is(err, wdb.ErrNoServer) {
		return nil, fmt.Errorf("can't read the agents of %s: %w", dir, err)
	}
	return reader, err
}

// warnIfIncomplete warns if the local database may be stale or incomplete, because the
// node is stopped or is a worker.
func warnIfIncomplete(e *env, dir string, reader *agentreader.Reader) {
	switch origin := reader.Origin(); {
	case origin == agentreader.File:
		fmt.Fprintf(e.err, "testudo: no node is running in %s; showing the last state in its database\n", dir)
		keys := len(agentNames(dir))
		if counts, err := reader.Counts(e.ctx); err == nil && counts.Total != keys {
			fmt.Fprintf(e.err, "testudo: etc/client.keys has %s; see 'testudo agents --keys'\n", plural(keys, "agent"))
		}
	case origin == agentreader.Memory || !isWorker(e.ctx, dir):
	case isJoinedWorker(dir):
		fmt.Fprintln(e.err, "testudo: a worker knows only the states of its own agents; for all, run this on the master, or log in with --url")
	default:
		fmt.Fprintln(e.err, "testudo: a worker knows only the states of its own agents; 'testudo agents --cluster' asks the master")
	}
}

// keyedAgents returns the agents listed in client.keys, sorted by ID. If removed is
// set, it returns only those marked as removed. The ID, name and address come from the
// file, and all other fields from the agent database.
func keyedAgents(e *env, dir string, removed bool) ([]agentreader.Agent, error) {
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
		fmt.Fprintf(e.err, "testudo: etc/client.keys: %v\n", line)
	}
	var stored map[string]agentreader.Agent
	if len(keys) > 0 && !removed {
		if stored, err = storedAgents(e.ctx, dir); err != nil && e.ctx.Err() == nil {
			fmt.Fprintf(e.err, "testudo: can't read the agents' states: %s\n", oneLine(err.Error()))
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
	return agents, e.ctx.Err()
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
