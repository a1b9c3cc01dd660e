package agentdb

import (
	"strings"

	"testudo/internal/installation/agent"
)

// Selection asks for one page of agents, by ascending id. Empty conditions match every agent.
// The functions are called once for each distinct value, and must not use the store.
type Selection struct {
	State       func(State) bool
	Groups      func(list string) bool // gets comma-separated names
	Name        string                 // a substring of the agent's name, case-sensitive
	WithManager bool

	After         agent.ID // the page has only ids above this one
	Offset, Limit int      // a Limit of 0 means none
}

// Select returns a page of agents and the number of all matches, from memory. With only State or
// only Groups, the number comes from the counts, and Select stops at the end of the page.
// Otherwise it reads all agents.
func (s *Store) Select(sel Selection) (ids []agent.ID, total int) {
	r := s.roster
	r.mu.RLock()
	defer r.mu.RUnlock()
	states, inStates := r.states.matching(func(v State) bool { return sel.State == nil || sel.State(v) })
	groups, inGroups := r.groups.matching(func(v groupText) bool { return sel.Groups == nil || sel.Groups(v.text) })
	matches := func(b *block, e *entry) bool {
		return states[e.state] && groups[e.group] && (sel.Name == "" || strings.Contains(r.nameOf(b, e), sel.Name))
	}
	selects := func(b *block, e *entry) bool { return matches(b, e) && (sel.WithManager || b.id(e) != agent.Manager) }
	if sel.Name == "" && max(inStates, inGroups) == r.size {
		total = min(inStates, inGroups)
		if b, e := r.find(agent.Manager); e != nil && !sel.WithManager && matches(b, e) {
			total--
		}
	} else {
		for b, e := range r.entries(beforeAll, anyTrait) {
			if selects(b, e) {
				total++
			}
		}
	}
	wanted := total - sel.Offset
	if sel.Limit > 0 {
		wanted = min(wanted, sel.Limit)
	}
	if total == r.size && sel.After < 0 {
		sel.After, sel.Offset = r.skipBlocks(sel.After, sel.Offset)
	}
	for b, e := range r.entries(sel.After, anyTrait) {
		if len(ids) >= wanted {
			break
		}
		if !selects(b, e) {
			continue
		}
		sel.Offset--
		if sel.Offset < 0 {
			ids = append(ids, b.id(e))
		}
	}
	return ids, total
}

// skipBlocks applies a page's offset by skipping whole blocks, starting above the id after. It
// returns the last skipped id, and the remaining offset.
func (r *records) skipBlocks(after agent.ID, offset int) (agent.ID, int) {
	for _, b := range r.blocks {
		if b.base <= after || len(b.entries) > offset {
			break
		}
		after, offset = b.base+blockSize-1, offset-len(b.entries)
	}
	return after, offset
}

func (r *records) nameOf(b *block, e *entry) string {
	if e.traits&traitOversized != 0 {
		return r.oversized[b.id(e)].name
	}
	name, _ := b.texts(e)
	return name
}

// Summary counts all agents but the manager.
type Summary struct {
	States  []Count[State] // several entries may have equal exported fields
	Systems []Count[System]
	Newest  agent.ID // the most recently added agent, or 0; the lowest id wins a tie

	manager *record
}

// WithManager returns the summary with the manager counted too.
func (s Summary) WithManager() Summary {
	if m := s.manager; m != nil {
		s.States = append([]Count[State]{{Value: m.state(), Agents: 1}}, s.States...)
		s.Systems = append([]Count[System]{{Value: m.system, Agents: 1}}, s.Systems...)
	}
	return s
}

// OrderedSummary is like Summary, and orders the values by the lowest id that has each. If that
// agent has changed since the last call, it searches for the next one.
func (s *Store) OrderedSummary() Summary {
	r := s.roster
	r.mu.Lock()
	r.states.findFirsts(&r.records, func(e *entry) uint32 { return e.state })
	r.systems.findFirsts(&r.records, func(e *entry) uint32 { return e.system })
	r.mu.Unlock()
	return s.Summary()
}

// Summary returns the counts that the store keeps in memory. It doesn't read all agents.
func (s *Store) Summary() Summary {
	r := s.roster
	r.mu.RLock()
	defer r.mu.RUnlock()
	sum := Summary{States: sortedCounts(r.states.rows), Systems: sortedCounts(r.systems.rows)}
	if b, e := r.find(agent.Manager); e != nil {
		sum.manager = new(record)
		r.unpack(sum.manager, b, e)
	}
	var latest *block
	for _, b := range r.blocks {
		onlyManager := len(b.entries) == 1 && b.id(&b.entries[0]) == agent.Manager
		if !onlyManager && (latest == nil || b.newest > latest.newest) {
			latest = b
		}
	}
	for i := 0; latest != nil && sum.Newest == agent.Manager; i++ {
		if e := &latest.entries[i]; e.addedAt == latest.newest {
			sum.Newest = latest.id(e)
		}
	}
	return sum
}

// GroupSizes returns the number of members of each group that has some, from memory. ok is false
// if the counts can't be trusted, because the rows' columns disagree with the table "belongs".
func (s *Store) GroupSizes() (sizes map[string]int, ok bool) {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	sizes = map[string]int{}
	for text, agents := range s.roster.groupLists() {
		for name := range strings.SplitSeq(text, ",") {
			sizes[name] += agents
		}
	}
	return sizes, !s.roster.inconsistent
}
