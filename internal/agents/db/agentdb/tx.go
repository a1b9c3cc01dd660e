package agentdb

import (
	"testudo/internal/agents/db/removedagents"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sqlitedb"
)

// tx is the transaction in which the writer goroutine runs operations. It holds the
// connection and the agents' in-memory records that have changed so far.
//
// Operations must keep these records in sync with the table. After a successful
// statement they call add for a new agent, remove for a deleted one, and edit if they
// changed a column that is cached in [record]. The changes become visible to readers
// after the commit.
type tx struct {
	s    *Store
	c    *sqlitedb.Conn
	time int64 // start of the transaction, in seconds since 1970

	changed        map[agent.ID]int // each changed agent's index in records; -1 if it was removed
	records        []record
	fullRowQueries [8]string // cached results of fullRowQuery
	journal        journalChanges
	waiting        map[agent.ID]string   // changes to memberships.waiting; "" deletes
	lists          map[string]*groupList // the results of storableList
	removals       []removedagents.Agent // see noteRemoval
	groupsChanged  bool                  // the global group hash may have changed
	relabelled     []agent.ID            // their labels or groups may have changed; see Store.LabelsEpoch
	reload         bool                  // reload all in-memory records after the commit; only tests set it

	lease     ledger.Lease    // nil unless this is an elected master
	termOver  bool            // this node's term as elected master has ended; see Store.Follow
	groupRows []ledger.Change // the groups inserted or deleted; recorded only if lease is set
}

func newTx(s *Store) *tx {
	return &tx{s: s, changed: make(map[agent.ID]int)}
}

// reset prepares t for the next transaction.
func (t *tx) reset() {
	if len(t.changed) > maxKeptRecords {
		t.changed, t.records = make(map[agent.ID]int), nil
	}
	clear(t.changed)
	clear(t.records)
	t.waiting, t.lists = nil, nil
	t.removals = nil
	t.records = t.records[:0]
	t.relabelled = nil
	t.groupsChanged, t.reload = false, false
	t.lease, t.termOver = t.s.lease()
	t.groupRows = nil
	t.journal.reset(t.s.journal.lastNumber)
}

// maxKeptRecords limits the memory that reset keeps for reuse. If a transaction changed
// more agents than this, its buffers are dropped.
const maxKeptRecords = 8192

// exec runs a statement with the given parameters. A nil *string is bound as NULL.
func (t *tx) exec(query string, args ...any) error {
	return asQueryError(sqlitedb.Exec(t.c, query, plainArgs(args)...))
}

// step runs a prepared statement that returns no rows.
func step(st *sqlitedb.Stmt) error {
	_, err := st.Step()
	return asQueryError(err)
}

// plainArgs dereferences the *string values in args, in place.
func plainArgs(args []any) []any {
	for i, a := range args {
		if p, ok := a.(*string); ok {
			args[i] = nil
			if p != nil {
				args[i] = *p
			}
		}
	}
	return args
}

// get returns an agent's record, including this transaction's changes.
func (t *tx) get(id agent.ID) (record, bool) {
	if i, ok := t.changed[id]; ok {
		if i < 0 {
			return record{}, false
		}
		return t.records[i], true
	}
	return t.s.roster.get(id)
}

// edit returns an agent's record for modification, or nil if the agent doesn't exist.
// The pointer is valid until the next call of edit or add.
func (t *tx) edit(id agent.ID) *record {
	if i, ok := t.changed[id]; ok {
		if i < 0 {
			return nil
		}
		return &t.records[i]
	}
	r, ok := t.s.roster.get(id)
	if !ok {
		return nil
	}
	t.changed[id] = len(t.records)
	t.records = append(t.records, r)
	return &t.records[len(t.records)-1]
}

// add records a newly inserted agent.
func (t *tx) add(r record) {
	t.changed[r.id] = len(t.records)
	t.records = append(t.records, r)
}

// remove records that an agent was deleted.
func (t *tx) remove(id agent.ID) { t.changed[id] = -1 }

// noteRegrouping discards the cached global group hash and the agent's cached labels after the commit.
func (t *tx) noteRegrouping(id agent.ID) {
	t.groupsChanged = true
	t.relabelled = append(t.relabelled, id)
}
