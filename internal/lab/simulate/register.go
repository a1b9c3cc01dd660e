package simulate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/confine"
)

// awaitEvery is the polling interval while waiting for agents or groups to reach a
// node.
const awaitEvery = 100 * time.Millisecond

// newAgent is the argument of insert-agent (docs/internals/agentdb.md#agents).
type newAgent struct {
	ID         agent.ID `json:"id"`
	Name       string   `json:"name"`
	DateAdd    int64    `json:"date_add"`
	RegisterIP string   `json:"register_ip"`
	Key        string   `json:"internal_key"`
}

// register creates the agents, waits until every node has them and returns their sorted
// ids. It reuses the agents of an earlier run.
func (s *Simulation) register(ctx context.Context) ([]agent.ID, error) {
	keys, err := s.registerKeys(ctx)
	if err != nil {
		return nil, err
	}
	ids := slices.Sorted(maps.Keys(keys))
	for i := range s.nodes {
		if n := &s.nodes[i]; n.master || n.home == "" {
			if err := s.insertAgents(ctx, n, ids, keys); err != nil {
				return nil, err
			}
		}
	}
	for i := range s.nodes {
		n := &s.nodes[i]
		err := s.await(ctx, n, "Agents known to "+n.name, len(ids), "SELECT count(*) AS n FROM agent WHERE "+ourRows)
		if err != nil {
			return nil, fmt.Errorf("%s doesn't have all agents; a worker gets them from etc/client.keys: %w", n.name, err)
		}
	}
	return ids[:s.o.Count], nil
}

// registerKeys returns a key for every agent, creating the missing ones. If the
// master's directory is known, it also writes them to client.keys.
func (s *Simulation) registerKeys(ctx context.Context) (map[agent.ID]agent.Secret, error) {
	highest := agent.ID(0)
	keys := &keyFile{ours: map[agent.ID]agent.Secret{}}
	for i := range s.nodes {
		c, err := dial(ctx, &s.nodes[i])
		if err != nil {
			return nil, err
		}
		top, err := count(ctx, c, "SELECT max(id) AS n FROM agent")
		if err == nil && s.nodes[i].master && s.nodes[i].home == "" {
			keys.ours, err = ourAgents(ctx, &s.nodes[i])
		}
		c.close()
		if err != nil {
			return nil, err
		}
		highest = max(highest, agent.ID(top))
	}
	if s.root == nil {
		_, err := keys.extend(s.o.Count, highest)
		return keys.ours, err
	}
	return s.homeKeys(ctx, highest)
}

// homeKeys adds keys for the simulated agents that are missing from the master's
// client.keys, and returns the keys of all simulated agents. New agents get ids greater
// than "above".
func (s *Simulation) homeKeys(ctx context.Context, above agent.ID) (map[agent.ID]agent.Secret, error) {
	guard, err := lockKeys(ctx, s.nodes[0].home, s.root)
	if err != nil {
		return nil, err
	}
	defer guard.Release()
	keys, err := openKeys(s.root)
	if err != nil {
		return nil, err
	}
	given, err := guard.Highest()
	if err != nil {
		return nil, err
	}
	changed, err := keys.extend(s.o.Count, max(above, given))
	if err == nil && changed {
		err = writeKeys(s.root, guard, keys)
	}
	return keys.ours, err
}

// ourAgents returns the ids and keys of the simulated agents in a node's database.
func ourAgents(ctx context.Context, n *node) (map[agent.ID]agent.Secret, error) {
	found := map[agent.ID]agent.Secret{}
	type row struct {
		ID  agent.ID
		Key string
	}
	err := walk(ctx, n, "id, internal_key AS key", func(r row) int64 {
		found[r.ID] = agent.NewSecret(r.Key)
		return int64(r.ID)
	})
	return found, err
}

// walk calls the callback "each" for every simulated agent in a node's database. The
// callback must return the row's id, which is used for paging.
func walk[R any](ctx context.Context, n *node, columns string, each func(R) (id int64)) error {
	c, err := dial(ctx, n)
	if err != nil {
		return err
	}
	defer c.close()
	page := func(after int64, limit int) string {
		return fmt.Sprintf("SELECT %s FROM agent WHERE %s AND id > %d ORDER BY id LIMIT %d", columns, ourRows, after, limit)
	}
	last := int64(0)
	return c.withRetry(ctx, func(conn *wdb.Conn) error {
		return agentreader.Walk(ctx, conn, page, last, 0, func(r R) (int64, error) {
			last = each(r)
			return last, nil
		})
	})
}

// insertAgents inserts the agents that a node's database lacks.
func (s *Simulation) insertAgents(ctx context.Context, n *node, ids []agent.ID, keys map[agent.ID]agent.Secret) error {
	there, err := ourAgents(ctx, n)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(ids), func(id agent.ID) bool {
		_, ok := there[id]
		return ok
	})
	now := time.Now().Unix()
	return s.parallel(ctx, n, "Agents inserted on "+n.name, len(missing), func(ctx context.Context, c *client, i int) error {
		text, err := json.Marshal(newAgent{missing[i], Name(missing[i]), now, "any", keys[missing[i]].Reveal()})
		if err != nil {
			return err
		}
		err = c.do(ctx, "global insert-agent "+string(text))
		if refused, ok := errors.AsType[*wdb.RefusedError](err); ok && strings.Contains(refused.Text, "UNIQUE") {
			return nil // the node has already inserted it from client.keys
		}
		return err
	})
}

// parallel calls do for every index from 0 to count-1, spread over several connections
// to a node. It reports progress, using "what" as the label.
func (s *Simulation) parallel(ctx context.Context, n *node, what string, count int, do func(ctx context.Context, c *client, i int) error) error {
	if count == 0 {
		return nil
	}
	var next, done atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	for range min(s.o.Connections, count) {
		g.Go(func() error {
			c, err := dial(ctx, n)
			if err != nil {
				return err
			}
			defer c.close()
			for {
				i := int(next.Add(1)) - 1
				if i >= count {
					return nil
				}
				if err := do(ctx, c, i); err != nil {
					return err
				}
				s.o.Progress(what, int(done.Add(1)), count)
			}
		})
	}
	return g.Wait()
}

// await polls a node until statement, an SQL count query, returns want. It gives up
// after the timeout Options.Setup.
func (s *Simulation) await(ctx context.Context, n *node, what string, want int, statement string) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Setup)
	defer cancel()
	c, err := dial(ctx, n)
	if err != nil {
		return err
	}
	defer c.close()
	have := 0
	err = poll.Until(ctx, awaitEvery, func() (done bool, err error) {
		if have, err = count(ctx, c, statement); err == nil && want > 0 {
			s.o.Progress(what, min(have, want), want)
		}
		return have == want, err
	})
	if err != nil {
		return fmt.Errorf("%d of %d: %w", have, want, err)
	}
	return nil
}

// makeGroups creates the groups and waits until every node has them.
func (s *Simulation) makeGroups(ctx context.Context) error {
	names := make([]string, s.o.Groups)
	for i := range names {
		names[i] = Group(i)
		if s.root != nil {
			if err := makeGroup(s.root, names[i]); err != nil {
				return err
			}
		}
	}
	for i := range s.nodes {
		n := &s.nodes[i]
		if n.master || n.home == "" {
			if err := insertGroups(ctx, n, names); err != nil {
				return err
			}
		}
	}
	for i := range s.nodes {
		n := &s.nodes[i]
		err := s.await(ctx, n, "Groups known to "+n.name, len(names), fmt.Sprintf("SELECT count(*) AS n FROM \"group\" WHERE %s AND name < '%s'",
			ourGroups, Group(len(names))))
		if err != nil {
			return fmt.Errorf("%s doesn't have all groups; a worker gets them as directories of etc/shared: %w", n.name, err)
		}
	}
	return nil
}

func insertGroups(ctx context.Context, n *node, names []string) error {
	c, err := dial(ctx, n)
	if err != nil {
		return err
	}
	defer c.close()
	for _, name := range append([]string{agent.DefaultGroup}, names...) {
		found, err := count(ctx, c, fmt.Sprintf("SELECT count(*) AS n FROM \"group\" WHERE name = '%s'", name))
		if err != nil {
			return err
		}
		if found > 0 {
			continue
		}
		err = c.do(ctx, "global insert-agent-group "+name)
		if _, ok := errors.AsType[*wdb.RefusedError](err); err != nil && !ok {
			return err
		} // Ignore a refusal: it means that the node has inserted the group itself. makeGroups verifies that.
	}
	return nil
}

// openRoot opens the master's directory. It returns nil if only the master's socket is
// known.
func openRoot(n node) (confine.Dir, error) {
	if n.home == "" {
		return nil, nil
	}
	root, err := home.Open(n.home)
	if err != nil {
		return nil, fmt.Errorf("open the home of the master: %w", err)
	}
	return root, nil
}
