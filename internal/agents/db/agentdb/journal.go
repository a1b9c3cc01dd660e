package agentdb

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// Most writes only change an agent's last keep-alive, and updating large rows all over
// the file is expensive. So each transaction appends its keep-alives to a journal table
// instead. A flush later copies them to the agents' rows, once per agent and in id
// order. A flush runs after flushDelayFor, before last_keepalive is read, at shutdown, and
// when the file is opened after a crash.
//
// Two invariants hold:
//   - An agent's latest journal entry equals its in-memory record. To keep it so, every
//     change to an agent that is in the journal adds a new entry.
//   - An entry's keep-alive is never earlier than the one in the agent's row, and is
//     NULL if the row's is NULL. This lets replayQuery recognise a new agent for which
//     another program has reused a removed agent's id.

const (
	// maxJournalIDs bounds the number of ids in all journal entries together. Beyond
	// it, keep-alives are written straight to the rows.
	maxJournalIDs = 4 << 20
	// journalPauseSeconds is how long keep-alives are written straight to the agents'
	// rows after a query has read last_keepalive. Such queries tend to repeat, and each
	// would otherwise have to flush the whole journal first.
	journalPauseSeconds = 30
)

// journalTable creates the journal, a table that only Testudo uses. The column agents
// holds comma-separated ids.
const journalTable = "CREATE TABLE IF NOT EXISTS t_keepalive" +
	" (number INTEGER PRIMARY KEY, last_keepalive INTEGER, sync_status TEXT NOT NULL, agents TEXT NOT NULL)"

// journal mirrors the keep-alive journal table in memory. Only the writer goroutine
// changes it. Other goroutines may use the atomic fields, and may read the agents map
// while holding mu.
type journal struct {
	lastNumber int64 // sequence number of the newest journal entry
	idCount    int   // total number of agent ids in all entries, counting repeats

	// State of the current flush. queue holds the agents still to be flushed. Once it
	// is empty, the journal entries numbered up to cutNumber are deleted. cutIDCount is
	// the number of agent ids in those entries.
	queue      []agent.ID
	cutNumber  int64
	cutIDCount int

	mu          sync.RWMutex
	agents      map[agent.ID]journalState
	behind      atomic.Int64 // number of agent rows older than their journal entry
	inUse       atomic.Bool  // true if the agents map is not empty
	pausedUntil atomic.Int64 // keep-alives bypass the journal until this Unix time (seconds)
}

// journalState describes an agent that has entries in the journal.
type journalState struct {
	last   int64 // sequence number of the agent's newest journal entry
	behind bool  // the newest entry hasn't been copied to the agent's row yet
}

// journalChanges collects a transaction's changes to the journal until the commit.
type journalChanges struct {
	deferred map[agent.ID]struct{} // agents whose keep-alive is written to the journal, not to their row
	flushed  map[agent.ID]struct{} // agents whose rows were brought up to date
	entered  []agent.ID
	behind   []bool // behind[i] is true if the row of agent entered[i] is out of date
	number   int64
	popped   int  // number of agents taken from journal.queue
	cut      bool // the transaction deleted the entries up to journal.cutNumber
}

func newJournal() *journal { return &journal{agents: make(map[agent.ID]journalState)} }

func (n *journalChanges) reset(number int64) {
	if n.deferred == nil {
		n.deferred, n.flushed = make(map[agent.ID]struct{}), make(map[agent.ID]struct{})
	}
	clear(n.deferred)
	clear(n.flushed)
	n.entered, n.behind = n.entered[:0], n.behind[:0]
	n.number, n.popped, n.cut = number, 0, false
}

// accepts reports whether keep-alives may go to the journal, that is, whether it is
// neither paused nor full.
func (j *journal) accepts(now int64) bool {
	left := j.pausedUntil.Load() - now
	paused := left > 0 && left <= journalPauseSeconds // ignore a longer pause, which means that the clock was set back
	return !paused && j.idCount < maxJournalIDs
}

// pause makes keep-alives bypass the journal for journalPauseSeconds.
func (j *journal) pause() { j.pausedUntil.Store(time.Now().Unix() + journalPauseSeconds) }

func (j *journal) isBehind(id agent.ID) bool {
	if j.behind.Load() == 0 {
		return false
	}
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.agents[id].behind
}

// allBehind returns the agents whose rows are older than their journal entry,
// ascending.
func (j *journal) allBehind() (ids []agent.ID) {
	if j.behind.Load() == 0 {
		return nil
	}
	j.mu.RLock()
	for id, a := range j.agents {
		if a.behind {
			ids = append(ids, id)
		}
	}
	j.mu.RUnlock()
	slices.Sort(ids)
	return ids
}

// setKeepalive calls setKeepaliveMark with the sync_status "syncreq" or "synced".
func (t *tx) setKeepalive(id agent.ID, keepalive int64, syncreq bool) error {
	return t.setKeepaliveMark(id, keepalive, markIf(syncreq))
}

// setKeepaliveMark sets an agent's last keep-alive (nullTime keeps the old one) and its
// sync_status. A newer keep-alive goes to the journal if possible; any other change goes
// to the agent's row. An unknown agent is ignored.
func (t *tx) setKeepaliveMark(id agent.ID, keepalive int64, mark syncMark) error {
	r := t.edit(id)
	if r == nil {
		return nil
	}
	if keepalive == nullTime {
		keepalive = r.keepalive
	}
	var err error
	switch {
	case r.keepalive != nullTime && keepalive > r.keepalive && t.s.journal.accepts(t.time):
		t.journal.deferred[id] = struct{}{}
		delete(t.journal.flushed, id)
	case keepalive != r.keepalive:
		err = writeKeepalive(t.c, id, journalEntry{keepalive, mark})
	case mark != r.storedMark():
		err = writeSyncStatus(t.c, id, mark)
	}
	if err != nil {
		return asQueryError(err)
	}
	r.keepalive = keepalive
	r.setMark(mark)
	return nil
}

const keepaliveQuery = "UPDATE agent SET last_keepalive = ?1, sync_status = ?2 WHERE id = ?3"

// writeKeepalive writes last_keepalive and sync_status to an agent's row.
func writeKeepalive(c *sqlitedb.Conn, id agent.ID, entry journalEntry) error {
	st, err := c.Prepare(keepaliveQuery)
	if err != nil {
		return err
	}
	bindTime(st, 1, entry.keepalive)
	st.BindText(2, entry.mark.String())
	st.BindInt64(3, int64(id))
	_, err = st.Step()
	return err
}

func writeSyncStatus(c *sqlitedb.Conn, id agent.ID, mark syncMark) error {
	return sqlitedb.Exec(c, "UPDATE agent SET sync_status = ?1 WHERE id = ?2", mark.String(), int64(id))
}

// flushKeepalives copies the given agents' keep-alives from the journal to their rows,
// skipping rows that are up to date.
func (t *tx) flushKeepalives(ids []agent.ID) error {
	for _, id := range ids {
		if _, deferred := t.journal.deferred[id]; !deferred && !t.s.journal.agents[id].behind {
			continue
		}
		if r, ok := t.get(id); ok {
			if err := writeKeepalive(t.c, id, journalEntry{r.keepalive, r.mark()}); err != nil {
				return asQueryError(err)
			}
		}
		delete(t.journal.deferred, id)
		t.journal.flushed[id] = struct{}{}
	}
	return nil
}

func timeOrNil(at int64) any {
	if at == nullTime {
		return nil
	}
	return at
}

// flushJournalBatch flushes the next batch of agents. After the last batch it deletes
// the entries that existed when the flush began.
func (t *tx) flushJournalBatch() error {
	j := t.s.journal
	if len(j.queue) == 0 {
		j.queue, j.cutNumber, j.cutIDCount = slices.Sorted(maps.Keys(j.agents)), j.lastNumber, j.idCount
	}
	count := min(len(j.queue), batchSize)
	if err := t.flushKeepalives(j.queue[:count]); err != nil {
		return err
	}
	if count == len(j.queue) {
		if err := t.exec("DELETE FROM t_keepalive WHERE number <= ?1", j.cutNumber); err != nil {
			return err
		}
		t.journal.cut = true
	}
	t.journal.popped = count
	return nil
}

// journalEntry holds the column values that all agents of one entry share.
type journalEntry struct {
	keepalive int64
	mark      syncMark
}

// writeJournal appends a transaction's entries just before the commit.
func (t *tx) writeJournal() error {
	entries := make(map[journalEntry][]byte)
	for id, i := range t.changed {
		_, deferred := t.journal.deferred[id]
		if _, named := t.s.journal.agents[id]; i < 0 || !deferred && !named {
			continue
		}
		r := &t.records[i]
		t.journal.entered, t.journal.behind = append(t.journal.entered, id), append(t.journal.behind, deferred || r.syncDirty)
		r.syncDirty = false
		entry := journalEntry{r.keepalive, r.mark()}
		entries[entry] = append(strconv.AppendInt(entries[entry], int64(id), 10), ',')
	}
	for entry, ids := range entries {
		t.journal.number++
		err := t.exec("INSERT INTO t_keepalive (number, last_keepalive, sync_status, agents) VALUES (?1, ?2, ?3, ?4)",
			t.journal.number, timeOrNil(entry.keepalive), entry.mark.String(), string(ids[:len(ids)-1]))
		if err != nil {
			return err
		}
	}
	return nil
}

// publish applies the changes of a committed transaction.
func (j *journal) publish(n *journalChanges) {
	j.queue = j.queue[n.popped:]
	if len(n.entered)+len(n.flushed) == 0 && !n.cut {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lastNumber = n.number
	j.idCount += len(n.entered)
	for id := range n.flushed {
		if a, named := j.agents[id]; named {
			j.putLocked(id, journalState{a.last, false})
		}
	}
	if n.cut {
		j.idCount -= j.cutIDCount
		maps.DeleteFunc(j.agents, func(_ agent.ID, a journalState) bool { return a.last <= j.cutNumber && !a.behind })
	}
	for i, id := range n.entered {
		j.putLocked(id, journalState{n.number, j.agents[id].behind || n.behind[i]})
	}
	j.inUse.Store(len(j.agents) > 0)
}

func (j *journal) putLocked(id agent.ID, a journalState) {
	switch was := j.agents[id].behind; {
	case a.behind && !was:
		j.behind.Add(1)
	case was && !a.behind:
		j.behind.Add(-1)
	}
	j.agents[id] = a
}

// clear resets the journal after all rows were flushed and the table was emptied.
func (j *journal) clear() {
	j.mu.Lock()
	defer j.mu.Unlock()
	clear(j.agents)
	j.behind.Store(0)
	j.inUse.Store(false)
	j.lastNumber, j.idCount, j.queue = 0, 0, nil
}

// replayJournal creates the journal table if it is missing. It then flushes and deletes
// any entries, which a crash or a restored backup may have left.
func (s *Store) replayJournal(ctx context.Context) error {
	err := s.db.Load().Write(ctx, func(c *sqlitedb.Conn) error {
		if err := sqlitedb.Exec(c, journalTable); err != nil {
			return err
		}
		last, malformed, err := readJournal(c)
		if err != nil {
			return err
		}
		if malformed > 0 {
			s.log.Warn("The keep-alive journal has invalid agent ids; they are ignored.", slog.Int("names", malformed))
		}
		for id, entry := range last {
			if err := sqlitedb.Exec(c, replayQuery, timeOrNil(entry.keepalive), entry.mark.String(), int64(id)); err != nil {
				return err
			}
		}
		return emptyJournal(c)
	})
	if err != nil {
		return fmt.Errorf("read the journal of keep-alives: %w", err)
	}
	s.journal.clear()
	return nil
}

// replayQuery writes a journal entry to an agent's row, unless another program has
// updated or replaced the row since the entry was made. Such a row is recognised by a
// last_keepalive that is NULL or later than the entry's.
const replayQuery = keepaliveQuery + " AND (last_keepalive <= ?1 OR last_keepalive IS ?1)"

// readJournal returns each agent's latest journal entry. malformed counts the agent ids
// that aren't numbers, which only another program can have written.
func readJournal(c *sqlitedb.Conn) (last map[agent.ID]journalEntry, malformed int, err error) {
	last = make(map[agent.ID]journalEntry)
	const query = "SELECT last_keepalive, sync_status, agents FROM t_keepalive ORDER BY number"
	err = sqlitedb.Select(c, query, func(st *sqlitedb.Stmt) error {
		entry := journalEntry{keepalive: nullTime}
		entry.mark, _ = parseMark(st.ColumnText(1))
		if !st.ColumnIsNull(0) {
			entry.keepalive = st.ColumnInt64(0)
		}
		for text := range strings.SplitSeq(st.ColumnText(2), ",") {
			id, err := strconv.ParseInt(text, 10, 32)
			if err != nil {
				malformed++
				continue
			}
			last[agent.ID(id)] = entry
		}
		return nil
	})
	return last, malformed, err
}

// JournalKeepalives returns the keep-alives in the journal table, for callers that read the
// file without a Store. A running or crashed process may not have copied them to the
// agents' rows yet. The caller must ignore a returned keep-alive if last_keepalive in
// the agent's row is later or NULL.
func JournalKeepalives(c *sqlitedb.Conn) (map[agent.ID]int64, error) {
	tables := 0
	err := sqlitedb.Select(c, "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 't_keepalive'", func(*sqlitedb.Stmt) error {
		tables++
		return nil
	})
	if err != nil || tables == 0 {
		return nil, err
	}
	last, _, err := readJournal(c)
	left := make(map[agent.ID]int64, len(last))
	for id, entry := range last {
		if entry.keepalive != nullTime {
			left[id] = entry.keepalive
		}
	}
	return left, err
}

// emptyJournal deletes all entries, and creates the table if it is missing.
func emptyJournal(c *sqlitedb.Conn) error {
	if err := sqlitedb.Exec(c, journalTable); err != nil {
		return err
	}
	return sqlitedb.Exec(c, "DELETE FROM t_keepalive")
}
