package agentadmin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
)

// Keys changes the master's keys; see keyadmin.Keys.
type Keys interface {
	Add(ctx context.Context, a keyadmin.Addition) (agent.Key, error)
	Remove(ctx context.Context, id string, purge bool) error
	Import(ctx context.Context, list []agent.Key, replace bool, report func(agent.Key, keyadmin.Outcome, error)) error
	Close() error
}

// OpenKeys opens the master's keys for changes.
func (a *Admin) OpenKeys(ctx context.Context) (Keys, error) {
	if a.remoteKeys != nil {
		return a.remoteKeys, nil
	}
	return OpenHomeKeys(ctx, a.node)
}

// OpenHomeKeys is OpenKeys for a node on this machine. It warns if it has to edit client.keys directly.
func OpenHomeKeys(ctx context.Context, node ctl.Target) (*keyadmin.Keys, error) {
	dir := node.Where
	switch way, err := node.Way(ctx, ctl.ToChange); {
	case errors.Is(err, ctl.ErrWorker):
		return nil, fmt.Errorf("%w, and %s is the home of a worker; %s. Agents can enrol at any node ('testudo enrol --server ADDR')",
			keyadmin.ErrWorker, dir, ctl.RunOnMaster(ctx, dir))
	case err != nil:
		return nil, err
	case way == ctl.ByStandby:
		return nil, fmt.Errorf("%w, and the node in %s isn't the master at the moment; "+
			"run this on the master, which 'testudo ctl masters' names", keyadmin.ErrWorker, dir)
	case way == ctl.ByNode:
		keys, err := keyadmin.OpenSocket(ctx, dir)
		if errors.Is(err, keyadmin.ErrNoService) {
			return nil, fmt.Errorf("%w; an elected master changes keys only through it, "+
				"so set <disabled> to no in <auth> of %s; <remote_enrollment> can keep the port closed", err, config.ConfPath)
		}
		return keys, err
	}
	keys, err := keyadmin.Open(ctx, dir)
	if err != nil {
		return nil, err
	}
	if keys.Origin() == keyadmin.File {
		node.Warn("no enrolment service is running in %s; editing etc/client.keys directly", dir)
	}
	return keys, nil
}

// apiKeys implements Keys for a remote master.
type apiKeys struct{ node *ctl.Client }

// Remove removes an agent.
func (k apiKeys) Remove(ctx context.Context, id string, purge bool) error {
	inAnyState := ctl.Args{"status": "all", "older_than": "0s"}
	removed, err := k.node.Call(ctx, "deleteAgents", ctl.Args{
		"agent_list": []string{id},
		"purge":      purge,
		"filters":    inAnyState,
	})
	if err == nil && len(removed.Items) == 0 {
		return fmt.Errorf("agent %s: %w", id, keyadmin.ErrUnknown)
	}
	return err
}

// Add registers an agent. The result lacks the secret.
func (k apiKeys) Add(ctx context.Context, a keyadmin.Addition) (agent.Key, error) {
	request := remotectl.NewAgent{
		ID:      a.ID,
		Name:    a.Name,
		Address: a.Address,
		Key:     a.Key.Reveal(),
		Groups:  a.Groups,
		Replace: a.Replace,
	}
	added, err := ctl.Send(ctx, k.node, remotectl.Add, request)
	return agent.Key{Text: added.ID, Name: added.Name, Address: added.Address}, err
}

// keysPerRequest keeps a request of Import far below the API's limits of size and time.
const keysPerRequest = 2000

// Import registers agents with their existing ids and keys, and reports on each.
func (k apiKeys) Import(ctx context.Context, list []agent.Key, replace bool, report func(agent.Key, keyadmin.Outcome, error)) error {
	for some := range slices.Chunk(list, keysPerRequest) {
		var lines strings.Builder
		for _, key := range some {
			lines.WriteString(keyadmin.Text(key) + "\n")
		}
		results, err := ctl.Send(ctx, k.node, remotectl.Import, remotectl.Keys{Lines: lines.String(), Replace: replace})
		if err != nil {
			return err
		}
		if len(results) != len(some) {
			return fmt.Errorf("the master reports on %d of %d keys", len(results), len(some))
		}
		for i, r := range results {
			if r.Outcome == keyadmin.Failed {
				report(some[i], r.Outcome, errors.New(r.Problem))
			} else {
				report(some[i], r.Outcome, nil)
			}
		}
	}
	return nil
}

// Close does nothing.
func (apiKeys) Close() error { return nil }
