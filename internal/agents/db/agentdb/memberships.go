package agentdb

import (
	"context"
	"iter"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/platform/setdiff"
)

// memberships is the part of the roster that lets two nodes compare and exchange the groups of
// their agents without reading all of them.
type memberships struct {
	sums setdiff.Table // checksums of groupsOf, for all agents that have groups

	// Each change of groupsOf gets the next number. latest holds the ids of the last changes, at
	// the index number % len(latest).
	number uint64
	latest [groupbatch.MaxEntries]agent.ID

	// waiting holds a worker's memberships that have arrived before the agent's key or a group's
	// directory. waitingBytes estimates their size.
	waiting      map[agent.ID]string
	waitingBytes int

	// inconsistent is true if the rows' group columns may disagree with the table "belongs". Only
	// another program or an SQL statement can cause that.
	inconsistent bool
}

// groupsOf returns an agent's membership as the cluster sees it: the waiting one, if there is
// one, and otherwise the stored one.
func (r *records) groupsOf(id agent.ID) string {
	if text, waits := r.waiting[id]; waits {
		return text
	}
	if _, e := r.find(id); e != nil && r.groups.rows[e.group].Value.hashed {
		return r.groups.rows[e.group].Value.text
	}
	return ""
}

// noteGroups records a change of an agent's membership in the sums and in the list of latest
// changes. The argument was is the previous membership.
func (r *records) noteGroups(id agent.ID, was string) {
	if is := r.groupsOf(id); is != was && id > agent.Manager {
		r.sumGroups(id, was, is)
		r.number++
		r.latest[r.number%uint64(len(r.latest))] = id
	}
}

func (m *memberships) sumGroups(id agent.ID, was, is string) {
	if was != "" && id > agent.Manager {
		setdiff.Remove(&m.sums, int(id), was)
	}
	if is != "" && id > agent.Manager {
		setdiff.Add(&m.sums, int(id), is)
	}
}

// groupLists yields each distinct group list that is stored, with the number of its agents.
func (r *records) groupLists() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for _, row := range r.groups.rows {
			if v := row.Value; row.Agents > 0 && v.hashed && v.text != "" && !yield(v.text, row.Agents) {
				return
			}
		}
	}
}

// countMemberships returns the number of rows that the table "belongs" should have.
func (r *records) countMemberships() (n int) {
	for text, agents := range r.groupLists() {
		n += agents * (strings.Count(text, ",") + 1)
	}
	return n
}

// inScope yields the ids of the stored agents in a scope, ascending. It doesn't read the blocks
// whose buckets are all outside the scope.
func (r *records) inScope(s *groupbatch.Scope) iter.Seq[agent.ID] {
	return func(yield func(agent.ID) bool) {
		first, _ := r.searchBlock(s.After)
		for _, b := range r.blocks[first:] {
			if b.base > s.Last {
				return
			}
			if at := uint32(b.base) % setdiff.Buckets / 8; slices.Max(s.Buckets[at:at+blockSize/8]) == 0 {
				continue
			}
			for i := range b.entries {
				if id := b.id(&b.entries[i]); s.Has(id) && !yield(id) {
					return
				}
			}
		}
	}
}

// collect appends the agents' memberships to b. If b becomes full, it returns false.
func (r *records) collect(b *groupbatch.Batch, ids iter.Seq[agent.ID]) (complete bool) {
	lists, size := map[string]bool{}, 0
	for id := range ids {
		if len(b.Entries) == groupbatch.MaxEntries || size > groupbatch.MaxText {
			return false
		}
		text := r.groupsOf(id)
		if !lists[text] {
			lists[text], size = true, size+len(text)
		}
		if text != "" || b.Scope == nil {
			b.Entries = append(b.Entries, groupbatch.Entry{ID: id, Groups: text})
		}
	}
	return true
}

// MembershipsChanged returns a channel that receives a value soon after any agent's groups have
// changed. It supports one receiver.
func (s *Store) MembershipsChanged() <-chan struct{} { return s.membershipsSignal }

// MembershipChanges returns the current groups of the agents that have changed after the change
// with the number since, and the number of the last change. If those changes are no longer
// known or don't fit into a batch, the batch has no entries and complete is false.
func (s *Store) MembershipChanges(since uint64) (b groupbatch.Batch, number uint64, complete bool) {
	r := s.roster
	r.mu.RLock()
	defer r.mu.RUnlock()
	if complete = r.number-since <= uint64(len(r.latest)); complete {
		var ids []agent.ID
		for n := since + 1; n <= r.number; n++ {
			ids = append(ids, r.latest[n%uint64(len(r.latest))])
		}
		slices.Sort(ids)
		if complete = r.collect(&b, slices.Values(slices.Compact(ids))); !complete {
			b.Entries = nil
		}
	}
	b.Total = r.sums.Total()
	return b, r.number, complete
}

// MembershipsIn returns the first piece of the memberships in some buckets with an id above
// after. The scope of the last piece ends at membership.LastID.
func (s *Store) MembershipsIn(buckets *groupbatch.Buckets, after agent.ID) groupbatch.Batch {
	r := s.roster
	r.mu.RLock()
	defer r.mu.RUnlock()
	b := groupbatch.Batch{Scope: &groupbatch.Scope{Buckets: *buckets, After: after, Last: groupbatch.LastID}, Total: r.sums.Total()}
	if !r.collect(&b, r.inScope(b.Scope)) {
		b.Scope.Last = b.Entries[len(b.Entries)-1].ID
	}
	return b
}

// MembershipSums returns a copy of the sums of all memberships, including the waiting ones.
func (s *Store) MembershipSums() *setdiff.Table {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return new(s.roster.sums)
}

// CheckMemberships calls RecalculateGroupHashes if the rows' group columns disagree with the
// table "belongs". Call it before you compare sums.
func (s *Store) CheckMemberships(ctx context.Context) error {
	if s.roster.isConsistent() {
		return nil
	}
	return s.RecalculateGroupHashes(ctx)
}

func (r *roster) isConsistent() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return !r.inconsistent
}

func (r *roster) setConsistent(is bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inconsistent = !is
}
