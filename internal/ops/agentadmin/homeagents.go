package agentadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/spelling"
	"testudo/internal/platform/terminal"
)

// homeAgents implements Agents with the files of a home.
type homeAgents struct{ node ctl.Target }

func (h homeAgents) Find(_ context.Context, word string, by keyadmin.By) (agent.Key, error) {
	key, err := keyadmin.Lookup(h.node.Where, word, by)
	switch {
	case errors.Is(err, keyadmin.ErrAmbiguous):
		err = fmt.Errorf("%w; choose one with its id and --by id", err)
	case errors.Is(err, keyadmin.ErrUnknown) && by != keyadmin.ByID:
		err = fmt.Errorf("%w%s", err, spelling.Suggest(word, AgentNames(h.node.Where)))
	}
	return key, err
}

func (homeAgents) Key(_ context.Context, k agent.Key) (string, error) { return keyadmin.Text(k), nil }

func (h homeAgents) Export(context.Context) (remotectl.Keys, error) {
	return remotectl.ReadKeys(h.node.Where)
}

func (h homeAgents) Setup(_ context.Context, o agentsetup.Options) (*agentsetup.Setup, error) {
	cfg, problems := config.Load(config.LoadOptions{Home: h.node.Where})
	if config.HasErrors(problems) {
		return nil, errors.New("the node's configuration is unreadable or has errors; 'testudo node -t' lists them")
	}
	return agentsetup.New(cfg, o)
}

func (h homeAgents) List(ctx context.Context, from Source) (*agentreader.Reader, error) {
	if from == FromMaster {
		return masterAgents(ctx, h.node)
	}
	if from == FromDatabase {
		reader, err := OpenDatabase(ctx, h.node.Where)
		hasOnlyKeys := errors.Is(err, agentreader.ErrNoFile) && len(AgentNames(h.node.Where)) > 0 // the node has never run
		if !hasOnlyKeys {
			return reader, err
		}
	}
	agents, err := KeyedAgents(ctx, h.node, from == FromRemovedKeys)
	return agentreader.FromList(agents), err
}

// AgentNames returns the names in a home's client.keys, as far as it can read them.
func AgentNames(dir string) (names []string) {
	_, _ = keyadmin.Each(dir, func(k agent.Key) {
		if !k.Removed {
			names = append(names, k.Name)
		}
	})
	return names
}

// OpenDatabase returns a reader of a home's agent database, whose node needn't run.
func OpenDatabase(ctx context.Context, dir string) (*agentreader.Reader, error) {
	reader, err := agentreader.Open(ctx, dir)
	if errors.Is(err, wdb.ErrNoServer) {
		return nil, fmt.Errorf("can't read the agents of %s: %w", dir, err)
	}
	return reader, err
}

// KeyedAgents returns the agents listed in client.keys, sorted by ID. If removed is
// set, it returns only those marked as removed. The ID, name and address come from the
// file, and all other fields from the agent database.
func KeyedAgents(ctx context.Context, node ctl.Target, removed bool) ([]agentreader.Agent, error) {
	var keys []agent.Key
	bad, err := keyadmin.Each(node.Where, func(k agent.Key) {
		if k.Removed == removed {
			keys = append(keys, k)
		}
	})
	if err != nil {
		return nil, err
	}
	for _, line := range bad {
		node.Warn("etc/client.keys: %v", line)
	}
	var stored map[string]agentreader.Agent
	if len(keys) > 0 && !removed {
		if stored, err = storedAgents(ctx, node.Where); err != nil && ctx.Err() == nil {
			node.Warn("can't read the agents' states: %s", terminal.OneLine(err.Error()))
		}
	}
	slices.SortStableFunc(keys, func(a, b agent.Key) int { return cmp.Compare(a.ID, b.ID) })
	agents := make([]agentreader.Agent, len(keys))
	for i, k := range keys {
		a := stored[k.ID.String()]
		a.ID = k.Text
		a.Name = k.Name
		a.IP = k.Address
		if removed {
			a.Status = "removed"
		}
		agents[i] = a
	}
	return agents, ctx.Err()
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
