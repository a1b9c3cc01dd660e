package agentdb

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
)

// Filter chooses agents. What is left empty does not narrow the choice.
type Filter struct {
	Status  agent.Status
	Node    string
	Version string
	Group   string // one of the agent's groups
	Name    string // part of the agent's name; case counts

	After agent.ID // only ids above; 0 leaves out the manager itself, -1 does not
	Limit int      // how many; 0 is 500, and 10000 the most
}

const (
	defaultListed = 500
	maxListed     = 10000
)

// Agent is what lists show of an agent.
type Agent struct {
	ID            agent.ID
	Name          string
	IP            string // as it was last seen; "" when unknown
	Status        agent.Status
	Node          string // "unknown" or "" when no node has reported it
	Version       string
	Groups        []string
	LastKeepalive int64 // seconds since 1970; 0 is never
	Cut           bool  // not all of it; never what Agents returns
}

// Agents returns agents by ascending id. total is how many there are whatever
// After and Limit say; the manager itself counts only with an After below 0. It
// does not look at the file. Agents that come, change or go meanwhile may be met
// or not, and counted or not.
func (s *Store) Agents(ctx context.Context, f Filter) (list []Agent, total int, err error) {
	if f.Limit <= 0 {
		f.Limit = defaultListed
	}
	f.Limit = min(f.Limit, maxListed)
	from := beforeAll
	if f.After >= 0 {
		from = agent.Manager
	}
	err = s.roster.scan(ctx, from, func(r *record) {
		if !f.matches(r) {
			return
		}
		total++
		if r.id > f.After && len(list) < f.Limit {
			list = append(list, r.listed())
		}
	})
	if err != nil {
		return nil, 0, err
	}
	return list, total, nil
}

// matches reports whether an agent passes the filter, ignoring After and Limit.
func (f *Filter) matches(r *record) bool {
	return (f.Status == "" || r.status == f.Status) &&
		(f.Node == "" || r.node == f.Node) &&
		(f.Version == "" || r.version == f.Version) &&
		(f.Group == "" || hasGroup(r.group, f.Group)) &&
		(f.Name == "" || strings.Contains(r.name, f.Name))
}

// hasGroup reports whether a comma-separated list of groups contains group.
func hasGroup(list, group string) bool {
	for name := range strings.SplitSeq(list, ",") {
		if name == group {
			return true
		}
	}
	return false
}

// listed returns the agent as lists show it.
func (r *record) listed() Agent {
	a := Agent{ID: r.id, Name: r.name, IP: r.ip, Status: r.status, Node: r.node, Version: r.version}
	if r.group != "" {
		a.Groups = strings.Split(r.group, ",")
	}
	if r.keepalive != nullTime {
		a.LastKeepalive = r.keepalive
	}
	return a
}

// Counts says how many agents there are; the manager itself does not count.
type Counts struct {
	Total    int
	ByStatus map[agent.Status]int
	ByNode   map[string]map[agent.Status]int // "" and "unknown": reported by no node
}

// Counts counts the agents, without looking at the file.
func (s *Store) Counts(ctx context.Context) (Counts, error) {
	c := Counts{ByStatus: make(map[agent.Status]int), ByNode: make(map[string]map[agent.Status]int)}
	err := s.roster.scan(ctx, beforeAll, func(r *record) {
		if r.id == agent.Manager {
			return
		}
		byStatus := c.ByNode[r.node]
		if byStatus == nil {
			byStatus = make(map[agent.Status]int)
			c.ByNode[r.node] = byStatus
		}
		byStatus[r.status]++
	})
	for _, byStatus := range c.ByNode {
		for status, n := range byStatus {
			c.ByStatus[status] += n
			c.Total += n
		}
	}
	return c, err
}

// ActiveAgents counts the active agents that report to a node, without the
// manager itself and without looking at the file.
func (s *Store) ActiveAgents(node string) int {
	n := 0
	for r := range s.roster.after(beforeAll) {
		if r.id != agent.Manager && r.status == agent.Active && r.node == node {
			n++
		}
	}
	return n
}

// appendPadded appends an id as its String is.
func appendPadded(dst []byte, id agent.ID) []byte {
	for least := agent.ID(100); least > max(id, 1); least /= 10 {
		dst = append(dst, '0')
	}
	return strconv.AppendInt(dst, int64(id), 10)
}

// AppendJSON appends the agent as list-agents shows it (docs/agentdb.md §21).
func (a *Agent) AppendJSON(dst []byte) []byte {
	dst = append(appendPadded(append(dst, `{"id":"`...), a.ID), '"')
	text := func(name, value string) {
		if value != "" {
			dst = appendUTF8(append(append(append(dst, `,"`...), name...), `":`...), value)
		}
	}
	dst = appendUTF8(append(dst, `,"name":`...), a.Name)
	text("ip", a.IP)
	text("status", string(a.Status))
	text("node", a.Node)
	text("version", a.Version)
	dst = append(dst, `,"groups":[`...)
	for i, group := range a.Groups {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendUTF8(dst, group)
	}
	dst = append(dst, ']')
	if a.LastKeepalive != 0 {
		dst = strconv.AppendInt(append(dst, `,"last_keepalive":`...), a.LastKeepalive, 10)
	}
	if a.Cut {
		dst = append(dst, `,"cut":true`...)
	}
	return append(dst, '}')
}

// EachAgent calls f with the id and name of every agent, agent 0 among them, by
// ascending id. Agents that come or go meanwhile may be met or not. It does not
// look at the file.
func (s *Store) EachAgent(ctx context.Context, f func(id agent.ID, name string)) error {
	type named struct {
		id   agent.ID
		name string
	}
	all := make([]named, 0, s.Size())
	if err := s.roster.scan(ctx, -1, func(r *record) { all = append(all, named{r.id, r.name}) }); err != nil {
		return err
	}
	for _, a := range all {
		f(a.id, a.name)
	}
	return nil
}

// EachNode calls f with the node that agents report to, "" or "unknown" for none:
// of the agents of ids that exist, in that order, or of all by ascending id when
// ids is nil. The manager itself is among all. It does not look at the file. f must
// not use the store.
func (s *Store) EachNode(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error {
	if ids == nil {
		return s.roster.scan(ctx, beforeAll, func(r *record) { f(r.id, r.node) })
	}
	for batch := range slices.Chunk(ids, scanBatch) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		for _, id := range batch {
			if r, ok := s.roster.get(id); ok {
				f(id, r.node)
			}
		}
	}
	return nil
}

// Size is how many agents there are, the manager among them. It does not look at
// the file.
func (s *Store) Size() int {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return len(s.roster.records)
}
