package agentdb

import (
	"iter"
	"math"
	"slices"
	"sort"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
)

// records is the content of the roster. Its methods need the roster's lock.
type records struct {
	blocks    []*block // by ascending id
	size      int
	oversized map[agent.ID]oversized

	states  tally[State]
	systems tally[System]
	groups  tally[groupText]
	// counts holds the number of agents for each node and status, excluding the manager.
	// Entries that reach 0 are deleted. The map saves the cluster's get_health request from
	// reading all states once per node (BenchmarkLists/health).
	counts map[nodeStatus]int

	memberships
}

// nodeStatus is a node's name and a connection status.
type nodeStatus struct {
	node   string
	status agent.Status
}

// count adds n to r.counts for an agent in the state with the given index.
func (r *records) count(id agent.ID, state uint32, n int) {
	if id == agent.Manager {
		return
	}
	if r.counts == nil {
		r.counts = make(map[nodeStatus]int)
	}
	v := &r.states.rows[state].Value
	key := nodeStatus{v.Node, v.Status}
	if r.counts[key] += n; r.counts[key] == 0 {
		delete(r.counts, key)
	}
}

// searchBlock returns the index of an agent's block, or the index at which it would be inserted.
func (r *records) searchBlock(id agent.ID) (i int, found bool) {
	base := id &^ (blockSize - 1)
	if i = int(id >> blockBits); i >= 0 && i < len(r.blocks) && r.blocks[i].base == base {
		return i, true // the usual case: no block before it is missing
	}
	i = sort.Search(len(r.blocks), func(i int) bool { return r.blocks[i].base >= base })
	return i, i < len(r.blocks) && r.blocks[i].base == base
}

// find returns an agent's entry, or nil.
func (r *records) find(id agent.ID) (*block, *entry) {
	if i, ok := r.searchBlock(id); ok {
		b := r.blocks[i]
		if k, ok := b.search(id); ok {
			return b, &b.entries[k]
		}
	}
	return nil, nil
}

// entries yields the entries with an id above the given one that have the flag t, ascending.
func (r *records) entries(after agent.ID, t trait) iter.Seq2[*block, *entry] {
	return func(yield func(*block, *entry) bool) {
		first, _ := r.searchBlock(after)
		for _, b := range r.blocks[first:] {
			if !b.mayHave(t) {
				continue
			}
			for i := range b.entries {
				if e := &b.entries[i]; e.traits&t == t && b.id(e) > after && !yield(b, e) {
					return
				}
			}
		}
	}
}

// unpack fills c from an entry.
func (r *records) unpack(c *record, b *block, e *entry) {
	state, group := &r.states.rows[e.state].Value, &r.groups.rows[e.group].Value
	c.id, c.partial, c.heardAt, c.seq, c.groupsSeq = b.id(e), e.partial, e.heardAt, e.seq, e.groupsSeq
	c.hasIP, c.syncreq = e.traits&traitHasIP != 0, e.traits&traitSyncreq != 0
	c.groupsPending, c.syncDirty = e.traits&traitGroupsPending != 0, e.traits&traitSyncDirty != 0
	c.status, c.node, c.version, c.configSynced, c.code = state.Status, state.Node, state.Version, state.ConfigSynced, state.code
	c.group, c.grouped, c.system = group.text, group.hashed, r.systems.rows[e.system].Value
	c.key, c.fingerprint, c.ackedFingerprint = e.key, e.fingerprint, e.ackedFingerprint
	c.alert = e.alert()
	if e.traits&traitOversized != 0 {
		o := r.oversized[c.id]
		c.name, c.ip, c.keepalive, c.addedAt, c.disconnectedAt = o.name, o.ip, o.keepalive, o.addedAt, o.disconnectedAt
		return
	}
	c.name, c.ip = b.texts(e)
	c.keepalive, c.addedAt, c.disconnectedAt = unpackTime(e.keepalive), unpackTime(e.addedAt), unpackTime(e.disconnectedAt)
}

// put stores a record, with copies of its strings.
func (r *records) put(c *record) {
	at, hasBlock := r.searchBlock(c.id)
	if !hasBlock {
		r.blocks = slices.Insert(r.blocks, at, &block{base: c.id &^ (blockSize - 1)})
	}
	b := r.blocks[at]
	i, exists := b.search(c.id)
	if !exists {
		b.insert(i, c.id)
		r.size++
	}
	e := &b.entries[i]
	state := c.state()
	if !exists || state != r.states.rows[e.state].Value {
		if exists {
			r.count(c.id, e.state, -1)
		}
		e.state = r.states.put(c.id, exists, e.state, state)
		r.count(c.id, e.state, 1)
	}
	e.system = r.systems.put(c.id, exists, e.system, c.system)
	e.group = r.groups.put(c.id, exists, e.group, groupText{c.group, c.grouped})
	e.key, e.fingerprint, e.ackedFingerprint = c.key, c.fingerprint, c.ackedFingerprint
	e.partial, e.heardAt, e.seq, e.groupsSeq = c.partial, c.heardAt, c.seq, c.groupsSeq
	b.seq = c.seq
	fits := r.putValues(b, e, c)
	traits := traitSyncreq.when(c.syncreq) |
		traitGroupsPending.when(c.groupsPending) |
		traitSyncDirty.when(c.syncDirty) |
		traitAlertOwed.when(c.alert == agentreport.AlertOwed) |
		traitAlertSent.when(c.alert == agentreport.AlertSent) |
		traitConnected.when(isConnected(c.status)) |
		traitUnknownTime.when(c.hasUnknownTime()) |
		traitHasIP.when(c.hasIP) |
		traitOversized.when(!fits)
	b.setTraits(e, traits)
	if !exists && len(b.entries) == blockSize {
		b.compactText() // the block won't grow further, so free the spare room
	}
}

// putValues stores the name, address and times of c, and reports whether they fit into the entry.
func (r *records) putValues(b *block, e *entry, c *record) (fits bool) {
	e.keepalive, e.disconnectedAt = packTime(c.keepalive), packTime(c.disconnectedAt)
	b.setAddedAt(e, packTime(c.addedAt))
	if e.traits&traitOversized != 0 {
		delete(r.oversized, c.id)
	}
	if unpackTime(e.keepalive) == c.keepalive && unpackTime(e.addedAt) == c.addedAt && unpackTime(e.disconnectedAt) == c.disconnectedAt &&
		max(len(c.name), len(c.ip)) <= math.MaxUint16 {
		b.setTexts(e, c.name, c.ip)
		return true
	}
	if r.oversized == nil {
		r.oversized = make(map[agent.ID]oversized)
	}
	r.oversized[c.id] = oversized{strings.Clone(c.name), strings.Clone(c.ip), c.keepalive, c.addedAt, c.disconnectedAt}
	return false
}

// remove drops an agent that exists.
func (r *records) remove(id agent.ID) {
	at, _ := r.searchBlock(id)
	b := r.blocks[at]
	i, _ := b.search(id)
	e := &b.entries[i]
	r.count(id, e.state, -1)
	r.states.remove(id, e.state)
	r.systems.remove(id, e.system)
	r.groups.remove(id, e.group)
	delete(r.oversized, id)
	r.size--
	b.delete(i)
	if len(b.entries) == 0 {
		r.blocks = slices.Delete(r.blocks, at, at+1)
	}
}
