package failoversim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/api/access/userdb"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
)

// finalClient is the number of the client that reads all keys at the end.
const finalClient = 0

// finish waits for the cluster to recover, and makes each node the master in turn. At each
// master it reads all keys and records the reads in the history. The other nodes must get
// that master's agents through the stream. Finally it checks that all homes and ledgers are equal.
func (s *sim) finish() {
	start := time.Now()
	if !s.awaitCluster() {
		return
	}
	s.recovery = time.Since(start)
	s.calm.Store(true)
	if !s.awaitWorkers(true) {
		return
	}
	c := s.newClient(finalClient)
	var snapshots int32
	var first map[string]string
	for _, n := range s.nodes {
		if n.witness {
			continue
		}
		var content map[string]string
		visited := s.await(n.name+" serves as the master", func() bool {
			if m := s.elect(n); m != nil {
				content = c.visit(m)
			}
			return content != nil
		})
		if !visited || !s.awaitWorkers(false) {
			return
		}
		now := s.worker.process.Load().snapshots.Load()
		if first == nil {
			first, snapshots = content, now
		} else if now != snapshots {
			s.fail("the hand-over to %s, which was in sync, has made the worker replace its keys", n.name)
		} else if diff := cmp.Diff(first, content); diff != "" {
			s.fail("the homes of %s and %s differ:\n%s", s.nodes[0].name, n.name, diff)
		}
	}
	s.await("all ledgers are equal", func() bool {
		want := s.nodes[0].records()
		return !slices.ContainsFunc(s.nodes[1:], func(n *node) bool { return !maps.Equal(n.records(), want) })
	})
}

// elect returns n's stores if n is the master in a term that began after the faults.
// Otherwise it requests a transfer of the master role and returns nil. A new term is needed
// because only a takeover repairs the half-done work of clients that gave up.
func (s *sim) elect(n *node) *master {
	m := s.leader()
	if m == nil {
		return nil
	}
	if m.node == n && m.fresh {
		return m
	}
	to := n.name
	if m.node == n {
		to = ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	s.trace.printf("sim", "transfer to %q: %v", to, m.replica.Transfer(ctx, to))
	return nil
}

// visit reads every key of the history from m, and returns the files, agents and users in
// m's home. It returns nil if the term ends meanwhile.
func (c *client) visit(m *master) (content map[string]string) {
	for _, k := range c.sim.history.keys() {
		if c.read(m, k) == unknown {
			return nil
		}
	}
	_, err := c.send(m, "list the home", func(ctx context.Context) (_ string, err error) {
		content = map[string]string{}
		for _, list := range []func(context.Context, map[string]string) error{m.listFiles, m.listAgents, m.listUsers} {
			if err := list(ctx, content); err != nil {
				return "", err
			}
		}
		return answerOK, m.lease.Commit(ctx)
	})
	if err != nil {
		return nil
	}
	return content
}

func (m *master) listFiles(ctx context.Context, content map[string]string) error {
	scan, err := m.tree.Scan(ctx)
	if err != nil {
		return err
	}
	for _, e := range scan.Manifest.Entries() {
		content[e.Path] = e.Digest.String()[:16]
		if strings.Contains(e.Path, "leftover") {
			m.sim.fail("%s still has %s", m.name, e.Path)
		}
	}
	// A master keeps its file's previous line order, so compare the lines as a set.
	text, err := m.root.ReadFile(layout.Keys)
	content[layout.Keys] = strings.Join(slices.Sorted(strings.Lines(string(text))), "")
	return err
}

// listAgents lists the agent database. Each agent must have a row, and be in the group
// into which it enrolled.
func (m *master) listAgents(ctx context.Context, content map[string]string) error {
	var ids []agent.ID
	err := m.agents.EachAgent(ctx, func(id agent.ID, name string, _ agentdb.KeyHash) {
		if id != agent.Manager {
			ids, content[fmt.Sprint("name of ", id)] = append(ids, id), name
		}
	})
	if err != nil {
		return err
	}
	groups, err := m.agents.GroupsOf(ctx, ids)
	if err != nil {
		return err
	}
	for id, list := range groups {
		content[fmt.Sprint("groups of ", id)] = strings.Join(list, ",")
	}
	if len(ids) != m.keys.Len() {
		m.sim.fail("%s has %d rows for %d keys", m.name, len(ids), m.keys.Len())
	}
	m.keys.Each(func(e keystore.Entry) bool {
		m.sawAgent(e)
		if group, ok := enrolledGroup(e); ok && !slices.Contains(groups[idOf(e)], group) {
			m.sim.fail("%s: agent %s enrolled into %s, but has the groups %v", m.name, e.ID, group, groups[idOf(e)])
		}
		return true
	})
	names, err := m.agents.GroupNames(ctx)
	content["groups"] = strings.Join(slices.Sorted(slices.Values(names)), ",")
	return err
}

func (m *master) listUsers(ctx context.Context, content map[string]string) error {
	snapshot, err := m.users.Read(ctx)
	if err != nil {
		return err
	}
	for id, u := range snapshot.Users {
		content[fmt.Sprint("user ", id)] = fmt.Sprint(u.Name, u.Hash, u.Roles, u.Created().UnixMicro(), snapshot.RevokedUntil(u, u.Roles, false).UnixMicro())
	}
	content["roles and policies"] = fmt.Sprint(snapshot.IDs(userdb.Roles), snapshot.IDs(userdb.Policies))
	return nil
}

// record is a form of ledger.Record that can be compared with ==.
type record struct {
	value   string
	content manifest.Digest
}

// records returns the node's ledger, by table and key.
func (n *node) records() map[[2]string]record {
	found := map[[2]string]record{}
	for _, table := range []ledger.Table{ledger.Keys, ledger.Groups, ledger.Members, ledger.Files, ledger.Security} {
		for r := range n.process.Load().replica.All(table) {
			found[[2]string{string(table), r.Key}] = record{string(r.Value), r.Content}
		}
	}
	return found
}
