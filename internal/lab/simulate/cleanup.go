package simulate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
)

// Removed counts the agents and groups that Cleanup removed.
type Removed struct {
	Agents int      `json:"agents"`
	Groups int      `json:"groups"`
	Left   []string `json:"left,omitempty"` // groups that were kept because their directories hold other files
}

// Cleanup removes all simulated agents and groups and waits until they are gone from
// every node. It uses only the options Nodes, Connections, Setup, Step and Progress.
func Cleanup(ctx context.Context, o Options) (removed Removed, err error) {
	s, err := New(ctx, Options{
		Nodes: o.Nodes, Connections: o.Connections, Setup: o.Setup, Step: o.Step, Progress: o.Progress,
		Count: 1, Keepalive: maxBurst,
	})
	if err != nil {
		return removed, err
	}
	defer s.Close()
	s.o.Step("Removing the simulated agents and groups")
	if removed.Agents, err = s.removeAgents(ctx); err != nil {
		return removed, fmt.Errorf("remove the agents: %w", err)
	}
	if err := s.removeGroups(ctx, &removed); err != nil {
		return removed, fmt.Errorf("remove the groups: %w", err)
	}
	return removed, nil
}

// removeKeys deletes the simulated agents from the master's client.keys and returns
// their keys. It does nothing if only the master's socket is known, not its directory.
func (s *Simulation) removeKeys(ctx context.Context) (map[agent.ID]agent.Secret, error) {
	ids := map[agent.ID]agent.Secret{}
	if s.root == nil {
		return ids, nil
	}
	guard, err := lockKeys(ctx, s.nodes[0].home, s.root)
	if err != nil {
		return nil, err
	}
	defer guard.Release()
	keys, err := openKeys(s.root)
	if err != nil || len(keys.ours) == 0 {
		return ids, err
	}
	maps.Copy(ids, keys.ours)
	clear(keys.ours)
	return ids, writeKeys(s.root, guard, keys)
}

// removeAgents removes the simulated agents and returns how many there were. It first
// removes their keys and waits until the workers have the new client.keys, so that no node
// recreates the database rows.
//
// It then deletes the rows from each node's database. The nodes wouldn't do so themselves:
// a node that loses most of its keys at once assumes an accident and keeps the rows.
func (s *Simulation) removeAgents(ctx context.Context) (int, error) {
	ids, err := s.removeKeys(ctx)
	if err != nil {
		return 0, err
	}
	err = s.awaitWorkerHomes(ctx, func(root confine.Dir) (bool, error) {
		keys, err := openKeys(root)
		return err == nil && len(keys.ours) == 0, err
	})
	if err != nil {
		return 0, fmt.Errorf("wait for the keys to be removed: %w", err)
	}
	for i := range s.nodes {
		n := &s.nodes[i]
		there, err := s.deleteAgents(ctx, n)
		if err != nil {
			return 0, err
		}
		maps.Copy(ids, there)
		if err := s.await(ctx, n, "", 0, "SELECT count(*) AS n FROM agent WHERE "+ourRows); err != nil {
			return 0, fmt.Errorf("%s still has agents: %w", n.name, err)
		}
	}
	return len(ids), nil
}

// awaitWorkerHomes waits until the check "holds" returns true for the installation
// directory of every worker.
func (s *Simulation) awaitWorkerHomes(ctx context.Context, holds func(root confine.Dir) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Setup)
	defer cancel()
	for _, n := range s.nodes {
		if n.master || n.home == "" {
			continue
		}
		if err := awaitHome(ctx, n, holds); err != nil {
			return err
		}
	}
	return nil
}

func awaitHome(ctx context.Context, n node, holds func(root confine.Dir) (bool, error)) error {
	root, err := home.Open(n.home)
	if err != nil {
		return fmt.Errorf("open the home of %s: %w", n.name, err)
	}
	defer root.Close()
	if err := poll.Until(ctx, awaitEvery, func() (bool, error) { return holds(root) }); err != nil {
		return fmt.Errorf("%s hasn't received the master's change: %w", n.name, err)
	}
	return nil
}

// deleteAgents deletes the simulated agents in one node's database.
func (s *Simulation) deleteAgents(ctx context.Context, n *node) (map[agent.ID]agent.Secret, error) {
	there, err := ourAgents(ctx, n)
	if err != nil {
		return nil, err
	}
	list := slices.Sorted(maps.Keys(there))
	return there, s.parallel(ctx, n, "Agents deleted on "+n.name, len(list), func(ctx context.Context, c *client, i int) error {
		return c.do(ctx, fmt.Sprintf("global delete-agent %d", list[i]))
	})
}

// removeGroups removes the simulated groups from etc/shared and from all databases. It
// removes only a third of the remaining directories at a time, because a master that
// loses most of its files at once assumes an accident and stops synchronising them.
func (s *Simulation) removeGroups(ctx context.Context, removed *Removed) error {
	stays := map[string]bool{}
	gone := map[string]bool{}
	if s.root != nil {
		names, err := groupsOf(s.root)
		if err != nil {
			return err
		}
		for len(names) > 0 {
			part := names[:(len(names)+2)/3]
			names = names[len(part):]
			for _, name := range part {
				if err := s.removeGroup(name, gone, stays); err != nil {
					return err
				}
			}
			err := s.awaitWorkerHomes(ctx, func(root confine.Dir) (bool, error) {
				left, err := groupsOf(root)
				return !slices.ContainsFunc(left, func(name string) bool { return gone[name] }), err
			})
			if err != nil {
				return fmt.Errorf("wait for the groups to be removed: %w", err)
			}
		}
	}
	for i := range s.nodes {
		if err := s.deleteGroups(ctx, &s.nodes[i], gone, stays); err != nil {
			return err
		}
	}
	removed.Groups, removed.Left = len(gone), sorted.Keys(stays)
	return nil
}

func (s *Simulation) removeGroup(name string, gone, stays map[string]bool) error {
	if !ownGroup(s.root, name) {
		stays[name] = true
		return nil
	}
	ok, err := removeGroup(s.root, name)
	if ok {
		gone[name] = true
	} else {
		stays[name] = true
	}
	return err
}

// deleteGroups deletes the simulated groups from one node's database, except those
// listed in stays.
func (s *Simulation) deleteGroups(ctx context.Context, n *node, gone, stays map[string]bool) error {
	c, err := dial(ctx, n)
	if err != nil {
		return err
	}
	defer c.close()
	groups, err := query[struct{ Name string }](ctx, c, `SELECT name FROM "group" WHERE `+ourGroups)
	if err != nil {
		return err
	}
	for _, g := range groups {
		if stays[g.Name] || !groupName.MatchString(g.Name) {
			continue
		}
		if err := c.do(ctx, "global delete-group "+g.Name); err != nil {
			return err
		}
		gone[g.Name] = true
	}
	return nil
}
