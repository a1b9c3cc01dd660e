package agentdb

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
)

// Filter selects agents. Empty fields match every agent.
type Filter struct {
	Status  agent.Status
	Node    string
	Version string
	Group   string // only agents in this group
	Name    string // a substring of the agent's name, case-sensitive

	After agent.ID // only ids above this one; 0 excludes the manager, -1 includes it
	Limit int      // maximum number of agents to return; default 500, at most 10,000
}

const (
	defaultListed = 500
	maxListed     = 10000
)

// Agent is one entry in a list of agents.
type Agent struct {
	ID            agent.ID
	Name          string
	IP            string // the last address seen; "" if unknown
	Status        agent.Status
	Node          string // the agent's node; "unknown" or "" if it has none
	Version       string
	System        string // the name and version of the operating system
	Groups        []string
	LastKeepalive int64 // seconds since 1970; 0 if there was none
	Cut           bool  // the caller truncated fields to fit a reply; Store.Agents never sets this
}

// Agents returns the matching agents by ascending id, from memory. total counts all
// matches regardless of After and Limit, but includes the manager only if After is
// negative. Agents that are added, changed or removed during the call may or may not be
// included.
func (s *Store) Agents(ctx context.Context, f Filter) (list []Agent, total int, err error) {
	if f.Limit <= 0 {
		f.Limit = defaultListed
	}
	f.Limit = min(f.Limit, maxListed)
	sel := Selection{Name: f.Name, After: f.After, WithManager: f.After < 0, Limit: f.Limit}
	if f.Status != "" || f.Node != "" || f.Version != "" {
		sel.State = func(v State) bool {
			return (f.Status == "" || v.Status == f.Status) && (f.Node == "" || v.Node == f.Node) && (f.Version == "" || v.Version == f.Version)
		}
	}
	if f.Group != "" {
		sel.Groups = func(list string) bool { return hasGroup(list, f.Group) }
	}
	ids, total := s.Select(sel)
	for _, id := range ids {
		if r, ok := s.roster.get(id); ok {
			list = append(list, r.listed())
		}
	}
	return list, total, context.Cause(ctx)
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

// listed converts the record to a list entry.
func (r *record) listed() Agent {
	a := Agent{ID: r.id, Name: r.name, IP: r.ip, Status: r.status, Node: r.node, Version: r.version}
	a.System = strings.TrimSpace(r.system.Name + " " + r.system.Version)
	if r.group != "" {
		a.Groups = strings.Split(r.group, ",")
	}
	if r.keepalive != nullTime {
		a.LastKeepalive = r.keepalive
	}
	return a
}

// Counts holds the numbers of agents, not counting the manager.
type Counts struct {
	Total    int
	ByStatus map[agent.Status]int
	ByNode   map[string]map[agent.Status]int // agents without a node are counted under "" and "unknown"
}

// Counts counts the agents by status and node, from memory.
func (s *Store) Counts(ctx context.Context) (Counts, error) {
	c := Counts{ByStatus: make(map[agent.Status]int), ByNode: make(map[string]map[agent.Status]int)}
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	for key, n := range s.roster.counts {
		if c.ByNode[key.node] == nil {
			c.ByNode[key.node] = make(map[agent.Status]int)
		}
		c.ByNode[key.node][key.status] = n
		c.ByStatus[key.status] += n
		c.Total += n
	}
	return c, context.Cause(ctx)
}

// ActiveAgents returns the number of active agents at a node, not counting the manager.
// It answers from memory.
func (s *Store) ActiveAgents(node string) int {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return s.roster.counts[nodeStatus{node, agent.Active}]
}

// appendPadded appends an id with at least three digits, like agent.ID.String.
func appendPadded(dst []byte, id agent.ID) []byte {
	for least := agent.ID(100); least > max(id, 1); least /= 10 {
		dst = append(dst, '0')
	}
	return strconv.AppendInt(dst, int64(id), 10)
}

// AppendJSON appends the agent in the format of list-agents
// (docs/internals/agentdb.md#verbs-that-only-testudo-has).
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
	text("system", a.System)
	if a.Cut {
		dst = append(dst, `,"cut":true`...)
	}
	return append(dst, '}')
}

// EachAgent calls f with the id, name and key of every agent, including agent 0, by
// ascending id. It answers from memory. Agents that are added or removed during the
// call may or may not be included.
func (s *Store) EachAgent(ctx context.Context, f func(id agent.ID, name string, key KeyHash)) error {
	type named struct {
		id   agent.ID
		name string
		key  KeyHash
	}
	var batch []named
	for after, more := agent.ID(-1), true; more; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		batch = batch[:0]
		after, more = s.roster.visitBatch(after, func(r *record) { batch = append(batch, named{r.id, r.name, r.key}) })
		for _, a := range batch {
			f(a.id, a.name, a.key)
		}
	}
	return nil
}

// Each calls f with every agent, including agent 0, by ascending id. It answers from
// memory, and leaves out the groups and the keep-alive. f must not use the store.
func (s *Store) Each(ctx context.Context, f func(Agent)) error {
	return s.roster.scan(ctx, beforeAll, func(r *record) {
		f(Agent{ID: r.id, Name: r.name, IP: r.ip, Status: r.status, Node: r.node, Version: r.version})
	})
}

// NameAndGroups answers from memory. Both results are empty for an unknown agent.
func (s *Store) NameAndGroups(id agent.ID) (name string, groups []string) {
	r, ok := s.roster.get(id)
	if !ok {
		return "", nil
	}
	return r.name, r.listed().Groups
}

// Has reports whether the agent exists. It answers from memory.
func (s *Store) Has(id agent.ID) bool {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	_, e := s.roster.find(id)
	return e != nil
}

// EachNode calls f with each agent's node name, which is "" or "unknown" if the agent
// has no node. It visits the agents in ids in the given order and skips unknown ones.
// If ids is nil, it visits all agents, including the manager, by ascending id. It
// answers from memory. f must not use the store.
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

// Size returns the number of agents, including the manager. It answers from memory.
func (s *Store) Size() int {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return s.roster.size
}
