package agentdb

import (
	"context"
	"iter"
	"math"
	"sync"
	"sync/atomic"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/monotime"
)

const (
	// nullTime represents SQL NULL in a time field of a record.
	nullTime = agentreport.NoTime

	// nullCode stands for a status code that is NULL.
	nullCode = math.MinInt32

	// beforeAll is below every agent's id.
	beforeAll agent.ID = math.MinInt32
)

// record is the in-memory copy of an agent's most used columns. NULL strings are "". The
// roster stores it packed, as an entry.
type record struct {
	id            agent.ID
	hasIP         bool     // the column ip is not NULL
	syncreq       bool     // the agent's data must be sent to the master (sync_status)
	groupsPending bool     // its groups must be sent to the workers (group_sync_status)
	syncDirty     bool     // syncreq has changed, but isn't written to the row yet; see flush.go
	partial       syncMark // set if only part of the row must be sent; see record.mark
	code          int32    // status_code, or nullCode
	heardAt       int32    // when keepalive last changed, as a value of monotime.Seconds

	alert agentreport.Alert // stored in the table t_silence; see tx.writeAlerts

	// groupsSeq is a version number of the agent's groups. It changes with every group
	// change that must be sent to the workers.
	groupsSeq uint32

	status  agent.Status
	name    string
	ip      string
	node    string
	version string
	group   string // comma-separated group names
	system  System

	configSynced bool // group_config_status is "synced"
	// grouped is true if the column group_hash is not NULL. An agent that was inserted with a
	// group list isn't a member of these groups until they are first set.
	grouped bool

	key KeyHash // hash of internal_key

	keepalive      int64 // seconds since 1970, or nullTime
	addedAt        int64 // seconds since 1970
	disconnectedAt int64 // seconds since 1970, or nullTime; 0 while connected

	// seq is the record's version number. It differs after every transaction that changes
	// the record.
	seq uint32

	// fingerprint is a hash of the agent's labels and rarely changing columns, used to
	// avoid writing the same data again. It is set when they are all written together,
	// and is 0 if unknown.
	fingerprint uint64

	// ackedFingerprint is the hash of the agent's row as the master last acknowledged
	// it. It is 0 if the master hasn't acknowledged the row, or the row has changed
	// since.
	ackedFingerprint uint64
}

// hasUnknownTime reports whether the agent lacks its enrolment time, or is disconnected and
// lacks the time of that.
// The store fills in the present time, at its start or when it next checks for disconnected agents.
// An external wazuh-db keeps a date_add of 0, so the API's older_than doesn't select that agent.
func (r *record) hasUnknownTime() bool {
	return r.addedAt <= 0 || r.status == agent.Disconnected && r.disconnectedAt <= 0
}

// roster is the in-memory cache that holds a record for every agent. Only the writer
// goroutine changes it. An agent takes 72 bytes plus its name and address.
type roster struct {
	mu  sync.RWMutex
	seq uint32 // the latest record.seq; only the writer uses it
	records

	dirtyCount atomic.Int64 // number of records with syncDirty set
}

// get returns a copy of an agent's record.
func (r *roster) get(id agent.ID) (c record, ok bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	b, e := r.find(id)
	if e != nil {
		r.unpack(&c, b, e)
	}
	return c, e != nil
}

// after yields the agents with an id above the given one, ascending. It holds the read
// lock during the loop, so the loop body must not call the roster's methods or keep the
// pointer.
func (r *roster) after(id agent.ID) iter.Seq[*record] { return r.having(anyTrait, id) }

// having is like after, for the agents that have one of the counted flags. It doesn't read the
// blocks without such an agent.
func (r *roster) having(t trait, after agent.ID) iter.Seq[*record] {
	return func(yield func(*record) bool) {
		r.mu.RLock()
		defer r.mu.RUnlock()
		var c record
		for b, e := range r.entries(after, t) {
			r.unpack(&c, b, e)
			if !yield(&c) {
				return
			}
		}
	}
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
	visited := 0
	for c := range r.after(after) {
		visited++
		if visited > scanBatch {
			return last, true
		}
		visit(c)
		last = c.id
	}
	return last, false
}

// apply stores the records in changed and drops the agents in removed. It ignores unknown ids in
// removed. waiting holds the changes of memberships.waiting, where "" deletes. apply reports
// whether a membership has changed.
func (r *roster) apply(changed []*record, removed []agent.ID, waiting map[agent.ID]string) (regrouped bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	number, now := r.number, monotime.Seconds()
	for _, c := range changed {
		was := r.groupsOf(c.id)
		_, e := r.find(c.id)
		c.heardAt = now
		if e != nil && e.keepalive == packTime(c.keepalive) {
			c.heardAt = e.heardAt
		}
		r.countDirty(e, c.syncDirty)
		r.put(c)
		r.noteGroups(c.id, was)
	}
	for _, id := range removed {
		if _, e := r.find(id); e != nil {
			was := r.groupsOf(id)
			r.countDirty(e, false)
			r.remove(id)
			r.noteGroups(id, was)
		}
	}
	for id, text := range waiting {
		r.setWaiting(id, text)
	}
	return r.number != number
}

// countDirty updates dirtyCount before an entry's syncDirty changes. The argument is holds the new
// value. e is nil for a new agent.
func (r *roster) countDirty(e *entry, is bool) {
	switch was := e != nil && e.traits&traitSyncDirty != 0; {
	case is && !was:
		r.dirtyCount.Add(1)
	case was && !is:
		r.dirtyCount.Add(-1)
	}
}

// publish applies a committed transaction to the in-memory records, and notifies the
// channels of InfoChanged, GroupsChanged and MembershipsChanged.
func (s *Store) publish(t *tx) {
	if t.groupsChanged {
		s.groupsEpoch.Add(1)
	}
	for _, id := range t.relabelled {
		s.labelEpochs.of(id).Add(1)
	}
	if t.reload {
		s.noteBulkChange()
		s.reloadAfterWrite(t.c, false)
		s.infoSignal.notify()
		s.groupsSignal.notify()
		return
	}
	if len(t.changed)+len(t.waiting) == 0 {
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
	if s.roster.apply(changed, removed, t.waiting) {
		s.membershipsSignal.notify()
	}
	if infoPending {
		s.infoSignal.notify()
	}
	if groupsPending {
		s.groupsSignal.notify()
	}
}
