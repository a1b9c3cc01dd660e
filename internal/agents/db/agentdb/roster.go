package agentdb

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"unique"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/monotime"
)

const (
	// nullTime represents SQL NULL in a time field of a record.
	nullTime = math.MinInt64

	// nullCode stands for a status code that is NULL.
	nullCode = math.MinInt32

	// beforeAll is below every agent's id.
	beforeAll agent.ID = math.MinInt32
)

// record is the in-memory copy of an agent's most used columns. NULL strings are "".
type record struct {
	id            agent.ID
	hasIP         bool     // the column ip is not NULL
	syncreq       bool     // the agent's data must be sent to the master (sync_status)
	groupsPending bool     // its groups must be sent to the workers (group_sync_status)
	syncDirty     bool     // syncreq has changed, but isn't written to the row yet; see flush.go
	partial       syncMark // set if only part of the row must be sent; see record.mark
	code          int32    // status_code, or nullCode
	heardAt       int32    // when keepalive last changed, as a value of monotime.Seconds

	// groupsSeq is a version number of the agent's groups. It changes with every group
	// change that must be sent to the workers.
	groupsSeq uint32

	status  agent.Status
	name    string
	ip      string
	node    string
	version string
	group   string // comma-separated group names

	key KeyHash // of internal_key

	keepalive      int64 // seconds since 1970, or nullTime
	addedAt        int64 // seconds since 1970
	disconnectedAt int64 // seconds since 1970, or nullTime; 0 while connected

	// seq is the record's version number. It grows with every transaction that changes
	// the record.
	seq uint64

	// fingerprint is a hash of the agent's labels and rarely changing columns, used to
	// avoid writing the same data again. It is set when they are all written together,
	// and is 0 if unknown.
	fingerprint uint64

	// ackedFingerprint is the hash of the agent's row as the master last acknowledged
	// it. It is 0 if the master hasn't acknowledged the row, or the row has changed
	// since.
	ackedFingerprint uint64
}

// roster is the in-memory cache that holds a record for every agent. Only the writer
// goroutine changes it, so that goroutine may read it without the lock. 100,000 records
// take 18 MB without their strings, and scanning them all takes a few milliseconds at
// most (BenchmarkLists).
type roster struct {
	mu      sync.RWMutex
	records []record // by ascending id
	seq     uint64   // the highest record.seq; only the writer uses it

	dirtyCount atomic.Int64 // number of records with syncDirty set

	// counts holds the number of agents for each node and status, excluding the manager.
	// Entries that reach 0 are deleted. The map saves the cluster's get_health request from
	// scanning all records once per node (BenchmarkLists/health).
	counts map[nodeStatus]int
}

// nodeStatus is a node's name and a connection status.
type nodeStatus struct {
	node   string
	status agent.Status
}

// countLocked adds n to the entry of r.counts for the agent's node and status.
func (r *roster) countLocked(a *record, n int) {
	if a.id == agent.Manager {
		return
	}
	if r.counts == nil {
		r.counts = make(map[nodeStatus]int)
	}
	key := nodeStatus{a.node, a.status}
	if r.counts[key] += n; r.counts[key] == 0 {
		delete(r.counts, key)
	}
}

// indexLocked returns the index of an agent, or the index at which it would be inserted.
func (r *roster) indexLocked(id agent.ID) (i int, found bool) {
	i = sort.Search(len(r.records), func(i int) bool { return r.records[i].id >= id })
	return i, i < len(r.records) && r.records[i].id == id
}

// get returns a copy of an agent's record.
func (r *roster) get(id agent.ID) (record, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if i, ok := r.indexLocked(id); ok {
		return r.records[i], true
	}
	return record{}, false
}

// after yields the agents with an id above the given one, ascending. It holds the read
// lock during the loop, so the loop body must not call the roster's methods or keep the
// pointer.
func (r *roster) after(id agent.ID) iter.Seq[*record] {
	return func(yield func(*record) bool) {
		r.mu.RLock()
		defer r.mu.RUnlock()
		records := r.afterLocked(id)
		for i := range records {
			if !yield(&records[i]) {
				return
			}
		}
	}
}

// afterLocked returns the records with an id above the given one.
func (r *roster) afterLocked(id agent.ID) []record {
	i, found := r.indexLocked(id)
	if found {
		i++
	}
	return r.records[i:]
}

// scanBatch is how many agents scan visits before it releases the lock.
const scanBatch = 4096

// scan calls visit for each agent with id > after, in ascending order. It releases the
// lock between batches, so that a slow visit doesn't block the writer. No agent is
// visited twice, and every agent that exists for the whole scan is visited.
func (r *roster) scan(ctx context.Context, after agent.ID, visit func(*record)) error {
	for more := true; more; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		after, more = r.visitBatch(after, visit)
	}
	return nil
}

func (r *roster) visitBatch(after agent.ID, visit func(*record)) (last agent.ID, more bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	records := r.afterLocked(after)
	for i := range min(len(records), scanBatch) {
		visit(&records[i])
		last = records[i].id
	}
	return last, len(records) > scanBatch
}

// apply stores the records in changed, which must have distinct ids, and drops the
// agents in removed. However many agents are added or removed, each element of
// r.records is moved at most twice.
func (r *roster) apply(changed []*record, removed []agent.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var added []record
	for _, c := range changed {
		if i, ok := r.indexLocked(c.id); ok {
			r.storeLocked(&r.records[i], c)
		} else {
			added = append(added, record{id: c.id, heardAt: monotime.Seconds()})
			r.countLocked(&added[len(added)-1], 1) // count the placeholder, because storeLocked subtracts the record that it overwrites
			r.storeLocked(&added[len(added)-1], c)
		}
	}
	r.insertLocked(added)
	r.removeLocked(removed)
}

// storeLocked overwrites dst with src and updates the counts.
func (r *roster) storeLocked(dst, src *record) {
	switch {
	case src.syncDirty && !dst.syncDirty:
		r.dirtyCount.Add(1)
	case dst.syncDirty && !src.syncDirty:
		r.dirtyCount.Add(-1)
	}
	old := *dst
	*dst = *src
	dst.heardAt = old.heardAt
	if dst.keepalive != old.keepalive {
		dst.heardAt = monotime.Seconds()
	}
	dst.ownStrings(&old)
	if dst.node != old.node || dst.status != old.status {
		r.countLocked(&old, -1)
		r.countLocked(dst, 1)
	}
}

// ownStrings replaces r's strings with copies, because a caller's string may be a slice
// of a large message and would keep all of it in memory. Where a string equals the one
// in old, that one is reused. Values that many agents have in common share one copy.
func (r *record) ownStrings(old *record) {
	r.name = reuse(old.name, r.name, strings.Clone)
	r.ip = reuse(old.ip, r.ip, strings.Clone)
	r.status = agent.Status(reuse(string(old.status), string(r.status), sharedCopy))
	r.node = reuse(old.node, r.node, sharedCopy)
	r.version = reuse(old.version, r.version, sharedCopy)
	r.group = reuse(old.group, r.group, sharedCopy)
}

func reuse(old, s string, clone func(string) string) string {
	if s == old {
		return old
	}
	return clone(s)
}

func sharedCopy(s string) string { return unique.Make(s).Value() }

// insertLocked merges records with new ids into the roster, from the end backwards.
func (r *roster) insertLocked(added []record) {
	slices.SortFunc(added, func(a, b record) int { return cmp.Compare(a.id, b.id) })
	end := len(r.records)
	r.records = append(r.records, added...)
	for k := len(added) - 1; k >= 0; k-- {
		i := sort.Search(end, func(i int) bool { return r.records[i].id > added[k].id })
		copy(r.records[i+k+1:], r.records[i:end])
		r.records[i+k], end = added[k], i
	}
}

// removeLocked drops agents and ignores unknown ids.
func (r *roster) removeLocked(ids []agent.ID) {
	var gaps []int
	for _, id := range ids {
		if i, ok := r.indexLocked(id); ok {
			gaps = append(gaps, i)
			r.countLocked(&r.records[i], -1)
			if r.records[i].syncDirty {
				r.dirtyCount.Add(-1)
			}
		}
	}
	slices.Sort(gaps)
	n, size := len(gaps), len(r.records)
	gaps = append(gaps, size)
	for k := range n {
		copy(r.records[gaps[k]-k:], r.records[gaps[k]+1:gaps[k+1]])
	}
	r.records = slices.Delete(r.records, size-n, size)
}

// publish applies a committed transaction to the in-memory records, and notifies the
// channels of InfoChanged and GroupsChanged.
func (s *Store) publish(t *tx) {
	if t.groupsChanged {
		s.groupsEpoch.Add(1)
	}
	s.publishProvisional(t)
	if t.reload {
		s.reloadAfterWrite(t.c, false)
		s.infoSignal.notify()
		s.groupsSignal.notify()
		return
	}
	if len(t.changed) == 0 {
		return
	}
	changed := make([]*record, 0, len(t.changed))
	var removed []agent.ID
	var infoPending, groupsPending bool
	for id, i := range t.changed {
		if i < 0 {
			removed = append(removed, id)
			continue
		}
		r := &t.records[i]
		s.roster.seq++
		r.seq = s.roster.seq
		changed = append(changed, r)
		infoPending, groupsPending = infoPending || r.syncreq, groupsPending || r.groupsPending
	}
	s.roster.apply(changed, removed)
	if infoPending {
		s.infoSignal.notify()
	}
	if groupsPending {
		s.groupsSignal.notify()
	}
}
