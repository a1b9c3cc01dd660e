package agentdb

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
)

// A worker gets keys, group directories and memberships separately. A membership that arrives
// first waits in memory. It is stored together with the agent's row, or by StoreWaiting after its
// last group has arrived.

const (
	// maxWaitingBytes bounds memberships.waitingBytes. It is enough for four million agents.
	maxWaitingBytes = 256 << 20
	// waitingOverhead is the size of a waiting membership without its text.
	waitingOverhead = 40
)

var (
	errTooManyWaiting = errors.New("too many memberships wait for their agents' keys or their groups' directories")
	errNotWorker      = errors.New("this node is the master now")
)

// StoreMemberships applies a master's batch, and returns the new total of MembershipSums. For a
// piece of a repair, it calls differed for each agent that had other groups.
func (s *Store) StoreMemberships(ctx context.Context, b groupbatch.Batch, differed func(id agent.ID, was, is string)) (total uint64, err error) {
	for part := range slices.Chunk(s.roster.differences(b, differed), setBatch) {
		if err := s.write(ctx, false, func(t *tx) error { return t.storeOrWait(part) }); err != nil {
			return 0, err
		}
	}
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return s.roster.sums.Total(), nil
}

// differences returns the memberships that a batch changes, by ascending id.
func (r *roster) differences(b groupbatch.Batch, differed func(id agent.ID, was, is string)) (entries []groupbatch.Entry) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	compare := func(e groupbatch.Entry) {
		if was := r.groupsOf(e.ID); was != e.Groups {
			entries = append(entries, e)
			if b.Scope != nil {
				differed(e.ID, was, e.Groups)
			}
		}
	}
	clearUnlisted := func(id agent.ID) {
		if _, listed := slices.BinarySearchFunc(b.Entries, groupbatch.Entry{ID: id}, byID); !listed {
			compare(groupbatch.Entry{ID: id})
		}
	}
	for _, e := range b.Entries {
		compare(e)
	}
	if b.Scope != nil {
		for id := range r.inScope(b.Scope) {
			clearUnlisted(id)
		}
		for id := range r.waiting {
			if !b.Scope.Has(id) {
				continue
			}
			if _, e := r.find(id); e == nil {
				clearUnlisted(id)
			}
		}
	}
	slices.SortFunc(entries, byID)
	return entries
}

func byID(a, b groupbatch.Entry) int { return cmp.Compare(a.ID, b.ID) }

// storeOrWait stores the memberships whose agent and groups exist, and lets the others wait. The
// ids must ascend.
func (t *tx) storeOrWait(entries []groupbatch.Entry) error {
	if t.s.master.Load() {
		return errNotWorker
	}
	t.s.roster.mu.RLock()
	room := t.s.maxWaitingBytes - t.s.roster.waitingBytes
	t.s.roster.mu.RUnlock()
	var ready []assignment
	var ids []agent.ID
	for _, e := range entries {
		if e.Groups == "" { // the master has removed the agent, whose key is about to go too
			t.noteRemoval(e.ID)
		}
		list, err := t.storableList(e.Groups)
		if err != nil {
			return asQueryError(err)
		}
		if _, exists := t.get(e.ID); exists && list.text == e.Groups {
			ready, ids = append(ready, assignment{e.ID, list}), append(ids, e.ID)
		} else if size := len(e.Groups) - len(t.waitingGroups(e.ID)); size > 0 && room < size {
			return errTooManyWaiting
		} else {
			room -= waitingOverhead + size
			t.setWaiting(e.ID, e.Groups)
		}
	}
	if err := newGroupWriter(t, GroupsOverride, synced).assignAll(ready, ids); err != nil {
		return asQueryError(err)
	}
	for _, id := range ids {
		t.setWaiting(id, "")
	}
	return nil
}

// storableList looks up the groups of a comma-separated list. It returns an empty list unless all
// of them exist.
func (t *tx) storableList(text string) (*groupList, error) {
	if l := t.lists[text]; l != nil {
		return l, nil
	}
	l := &groupList{names: agentrecord.GroupNames(text)}
	if err := newGroupWriter(t, GroupsOverride, synced).resolve(l); err != nil {
		return nil, err
	}
	if l.text != text {
		l = &groupList{resolved: true}
	}
	if t.lists == nil {
		t.lists = make(map[string]*groupList)
	}
	t.lists[text] = l
	return l, nil
}

// waitingGroups returns an agent's waiting membership, including this transaction's changes.
func (t *tx) waitingGroups(id agent.ID) string {
	if text, changed := t.waiting[id]; changed {
		return text
	}
	r := t.s.roster
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.waiting[id]
}

// setWaiting replaces an agent's waiting membership after the commit. An empty text deletes it.
func (t *tx) setWaiting(id agent.ID, text string) {
	if t.waitingGroups(id) == text {
		return
	}
	if t.waiting == nil {
		t.waiting = make(map[agent.ID]string)
	}
	t.waiting[id] = text
}

func (r *records) setWaiting(id agent.ID, text string) {
	was := r.groupsOf(id)
	if old, waits := r.waiting[id]; waits {
		r.waitingBytes -= waitingOverhead + len(old)
		delete(r.waiting, id)
		if len(r.waiting) == 0 {
			r.waiting = nil // a map never shrinks
		}
	}
	if text != "" {
		if r.waiting == nil {
			r.waiting = make(map[agent.ID]string)
		}
		r.waiting[id] = text
		r.waitingBytes += waitingOverhead + len(text)
	}
	r.noteGroups(id, was)
}

func (r *roster) forgetWaiting() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id := range r.waiting {
		r.setWaiting(id, "")
	}
}

// GroupAdded returns a channel that receives a value after InsertGroup. The receiver should call
// StoreWaiting. It supports one receiver.
func (s *Store) GroupAdded() <-chan struct{} { return s.groupAddedSignal }

// StoreWaiting stores the waiting memberships whose groups have arrived.
func (s *Store) StoreWaiting(ctx context.Context) error {
	added := s.groupsAdded.Load()
	var ids []agent.ID
	err := s.writeInNewTx(ctx, false, func(*tx) error { // in the writer, so that the added groups are committed
		s.roster.mu.RLock()
		defer s.roster.mu.RUnlock()
		for id := range s.roster.waiting {
			if _, e := s.roster.find(id); e != nil {
				ids = append(ids, id)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	slices.Sort(ids)
	for part := range slices.Chunk(slices.Compact(ids), setBatch) {
		err := s.write(ctx, false, func(t *tx) error {
			var entries []groupbatch.Entry
			for _, id := range part {
				if text := t.waitingGroups(id); text != "" {
					entries = append(entries, groupbatch.Entry{ID: id, Groups: text})
				}
			}
			return t.storeOrWait(entries)
		})
		if err != nil {
			return err
		}
	}
	s.groupsTried.Store(added)
	return nil
}

// IsWaitingDue reports whether StoreWaiting may be able to store memberships.
func (s *Store) IsWaitingDue() bool {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return len(s.roster.waiting) > 0 && s.groupsAdded.Load() != s.groupsTried.Load()
}

// Waiting returns the number of waiting memberships and the lowest id among them.
func (s *Store) Waiting() (count int, first agent.ID) {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	for id := range s.roster.waiting {
		count++
		if count == 1 || id < first {
			first = id
		}
	}
	return count, first
}
