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

// Most of what is written is a new last keep-alive of some agent, whose row is
// large and lies anywhere in the file. The journal takes it in the row's place: a
// table to whose end each transaction adds which agents have shown themselves
// when. Rows follow later, each once and many neighbours at a time: after
// marksLater, before somebody reads them, at the end, or when the file is opened
// after a crash.
//
// Of every agent that the journal names, its last entry says what the roster
// says: whatever else changes such an agent makes a new entry. And it never says an
// earlier time than the row, nor any of a row that has none: an agent that another
// program has put in the place of a removed one gets nothing of that one's.

const (
	// maxJournalIDs bounds the journal: how often it may name agents before rows
	// are written at once again.
	maxJournalIDs = 4 << 20
	// journalPauseSeconds is how long rows are written at once after somebody has read the
	// last keep-alives of many agents, in seconds: who does it once does it again.
	journalPauseSeconds = 30
)

// journalTable makes a table of our own. agents are ids with commas between them.
const journalTable = "CREATE TABLE IF NOT EXISTS t_keepalive" +
	" (number INTEGER PRIMARY KEY, last_keepalive INTEGER, sync_status TEXT NOT NULL, agents TEXT NOT NULL)"

// journal is what the writer knows of the table. It changes it under the lock,
// under which others read.
type journal struct {
	lastNumber int64 // of the last entry
	idCount    int   // how often the entries name an agent

	// The agents whose rows have yet to follow before the entries up to upTo can
	// go, which name agents upToNamed times.
	queue      []agent.ID
	cutNumber  int64
	cutIDCount int

	mu          sync.RWMutex
	agents      map[agent.ID]journalState
	behind      atomic.Int64 // rows that are behind
	inUse       atomic.Bool  // agents is not empty
	pausedUntil atomic.Int64 // seconds since 1970
}

// journalState is an agent that the journal names.
type journalState struct {
	last   int64 // number of the last entry
	behind bool  // the row does not say what the entry says
}

// journalChanges is what a transaction changes of the journal.
type journalChanges struct {
	deferred map[agent.ID]struct{} // agents with something that the row is not told
	flushed  map[agent.ID]struct{} // agents whose rows have followed
	entered  []agent.ID
	behind   []bool // of these
	number   int64
	popped   int  // off the queue
	cut      bool // entries up to upTo are gone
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

// accepts tells whether rows may be written later.
func (j *journal) accepts(now int64) bool {
	left := j.pausedUntil.Load() - now
	rests := left > 0 && left <= journalPauseSeconds // more is of a clock that was set back
	return !rests && j.idCount < maxJournalIDs
}

// pause has rows written at once for a while.
func (j *journal) pause() { j.pausedUntil.Store(time.Now().Unix() + journalPauseSeconds) }

func (j *journal) isBehind(id agent.ID) bool {
	if j.behind.Load() == 0 {
		return false
	}
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.agents[id].behind
}

// allBehind returns the agents whose rows are behind, ascending.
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

// setKeepalive sets an agent's last keep-alive (noKeepalive keeps the old one) and whether it is
// to be reported. A later keep-alive goes to the journal if that is open; any other
// change goes to the row. An unknown agent is ignored.
func (t *tx) setKeepalive(id agent.ID, keepalive int64, syncreq bool) error {
	r := t.edit(id)
	if r == nil {
		return nil
	}
	if keepalive == nullTime {
		keepalive = r.keepalive
	}
	var err error
	switch inFile := r.syncreq != r.syncDirty; {
	case r.keepalive != nullTime && keepalive > r.keepalive && t.s.journal.accepts(t.time):
		t.journal.deferred[id] = struct{}{}
		delete(t.journal.flushed, id)
	case keepalive != r.keepalive:
		err = writeKeepalive(t.c, id, journalEntry{keepalive, syncreq})
	case syncreq != inFile:
		err = writeSyncStatus(t.c, id, syncreq)
	}
	if err != nil {
		return asQueryError(err)
	}
	r.keepalive, r.syncreq, r.syncDirty = keepalive, syncreq, false
	return nil
}

const keepaliveQuery = "UPDATE agent SET last_keepalive = ?1, sync_status = ?2 WHERE id = ?3"

// writeKeepalive writes the two columns that the journal holds to an agent's row.
func writeKeepalive(c *sqlitedb.Conn, id agent.ID, entry journalEntry) error {
	st, err := c.Prepare(keepaliveQuery)
	if err != nil {
		return err
	}
	bindTime(st, 1, entry.keepalive)
	st.BindText(2, syncText(entry.syncreq))
	st.BindInt64(3, int64(id))
	_, err = st.Step()
	return err
}

func writeSyncStatus(c *sqlitedb.Conn, id agent.ID, syncreq bool) error {
	return sqlitedb.Exec(c, "UPDATE agent SET sync_status = ?1 WHERE id = ?2", syncText(syncreq), int64(id))
}

// flushKeepalives writes rows that are behind.
func (t *tx) flushKeepalives(ids []agent.ID) error {
	for _, id := range ids {
		if _, deferred := t.journal.deferred[id]; !deferred && !t.s.journal.agents[id].behind {
			continue
		}
		if r, ok := t.get(id); ok {
			if err := writeKeepalive(t.c, id, journalEntry{r.keepalive, r.syncreq}); err != nil {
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

func syncText(syncreq bool) string {
	if syncreq {
		return syncReq
	}
	return synced
}

// flushJournalBatch lets the next rows follow, and shortens the journal when they all
// have.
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

// journalEntry is what an entry says of its agents.
type journalEntry struct {
	keepalive int64
	syncreq   bool
}

// writeJournal makes the entries of a transaction, at its end.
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
		entry := journalEntry{r.keepalive, r.syncreq}
		entries[entry] = append(strconv.AppendInt(entries[entry], int64(id), 10), ',')
	}
	for entry, ids := range entries {
		t.journal.number++
		err := t.exec("INSERT INTO t_keepalive (number, last_keepalive, sync_status, agents) VALUES (?1, ?2, ?3, ?4)",
			t.journal.number, timeOrNil(entry.keepalive), syncText(entry.syncreq), string(ids[:len(ids)-1]))
		if err != nil {
			return err
		}
	}
	return nil
}

// publish takes over what a committed transaction has changed.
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

// clear is for when the table is empty and all rows have followed.
func (j *journal) clear() {
	j.mu.Lock()
	defer j.mu.Unlock()
	clear(j.agents)
	j.behind.Store(0)
	j.inUse.Store(false)
	j.lastNumber, j.idCount, j.queue = 0, 0, nil
}

// replayJournal makes the journal's table when there is none, and lets all rows
// follow that a process which has died, or a backup, has left behind.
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
			s.log.Warn("The journal of keep-alives names what are no agents; these are passed over.", slog.Int("names", malformed))
		}
		for id, entry := range last {
			if err := sqlitedb.Exec(c, replayQuery, timeOrNil(entry.keepalive), syncText(entry.syncreq), int64(id)); err != nil {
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

// replayQuery passes over agents that another program has heard of since, or has
// put in the place of others: the journal never says less than their rows did.
const replayQuery = keepaliveQuery + " AND (last_keepalive <= ?1 OR last_keepalive IS ?1)"

// readJournal returns what the last entry about each agent says. odd is how many of
// the names are none of agents: somebody else has written them.
func readJournal(c *sqlitedb.Conn) (last map[agent.ID]journalEntry, malformed int, err error) {
	last = make(map[agent.ID]journalEntry)
	const query = "SELECT last_keepalive, sync_status, agents FROM t_keepalive ORDER BY number"
	err = sqlitedb.Select(c, query, func(st *sqlitedb.Stmt) error {
		entry := journalEntry{keepalive: nullTime, syncreq: st.ColumnText(1) == syncReq}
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

// LeftInJournal returns the last keep-alives that a process which has died, or runs,
// has not put into the agents' rows yet, of a file that is read past a Store. One that
// is before the row's, or of a row without any, does not count.
func LeftInJournal(c *sqlitedb.Conn) (map[agent.ID]int64, error) {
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

// emptyJournal leaves an empty table, also when there was none.
func emptyJournal(c *sqlitedb.Conn) error {
	if err := sqlitedb.Exec(c, journalTable); err != nil {
		return err
	}
	return sqlitedb.Exec(c, "DELETE FROM t_keepalive")
}
