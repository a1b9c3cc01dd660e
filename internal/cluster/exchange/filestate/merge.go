package filestate

import (
	"context"
	"errors"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/sqlitedb"
)

// change is a row to write, or to delete if state is empty.
type change struct {
	file, reason string
	state        State
	digest       manifest.Digest
	since        int64
}

// errDeferred means that a snapshot should be written later.
var errDeferred = errors.New("snapshot is deferred")

// mergeSnapshot makes the stored rows of a node equal to rows, a snapshot of the node's
// file states. Both are sorted by file and compared page by page, so memory use is
// constant.
//
// The parameter "young" is true if the snapshot was submitted only recently, so a newer
// one may soon replace it. If a young snapshot is large and has changes, mergeSnapshot
// writes nothing and returns errDeferred.
func (s *Store) mergeSnapshot(ctx context.Context, node string, snapshot *snapshot, young bool) error {
	k := s.nodes[node]
	if k == nil {
		return nil // the node wasn't added, because the node limit was reached
	}
	next, rows := snapshot.index(s.pageRows), snapshot.rows
	if done, err := s.mergeChanges(ctx, k, next, young); done || err != nil {
		return err
	}
	sum, err := summarise(s.seed, rows)
	if err != nil {
		return err
	}
	if k.merged && k.snapshot.fingerprint == sum.fingerprint {
		k.indexed = next
		return nil
	}
	if young && sum.rows >= s.pageRows {
		return errDeferred
	}
	k.merged = false
	m := &merge{db: s.database(), node: node, now: time.Now().UnixMilli(), maxChanges: s.pageRows}
	m.stored = cursor{db: m.db, filter: Filter{Node: node}, size: s.pageRows}
	for r := range rows {
		if err := m.mergeRow(ctx, r); err != nil {
			return err
		}
	}
	if err := m.finish(ctx, sum.counts, s.nodes.inheritFrom(node, sum)); err != nil {
		return err
	}
	k.snapshot, k.indexed, k.merged = sum, next, true
	return nil
}

// merge compares a snapshot with the stored rows of one node.
type merge struct {
	db         *sqlitedb.DB
	node       string
	now        int64
	maxChanges int // maximum changes per transaction

	// stored reads the node's existing rows. We only write rows that this cursor has
	// already passed, so it never reads our own changes.
	stored  cursor
	changes []change
}

// mergeRow compares one row of the snapshot with the database. It deletes the stored
// rows that sort before it.
func (m *merge) mergeRow(ctx context.Context, r Row) error {
	for {
		old, err := m.stored.peek(ctx)
		if err != nil {
			return err
		}
		if old == nil || old.File > r.File {
			break
		}
		m.stored.advance()
		if old.File < r.File {
			if err := m.addChange(ctx, change{file: old.File}); err != nil {
				return err
			}
			continue
		}
		if old.State == r.State && old.Digest == r.Digest && old.Reason == cleanReason(r.Reason) {
			return nil
		}
		break
	}
	return m.addChange(ctx, r.changeAt(m.now))
}

// finish deletes the stored rows that sort after the snapshot's last row, and writes
// the number of files per state. If the master's name is given, finish also removes the
// node's rows that merely duplicate the master's (see compact).
func (m *merge) finish(ctx context.Context, counts map[State]int, master string) error {
	for {
		old, err := m.stored.peek(ctx)
		if err != nil {
			return err
		}
		if old == nil {
			break
		}
		m.stored.advance()
		if err := m.addChange(ctx, change{file: old.File}); err != nil {
			return err
		}
	}
	return m.db.Write(ctx, func(c *sqlitedb.Conn) error {
		return writeLast(c, m.node, m.changes, counts, master, nil)
	})
}

// writeLast writes the last changes of a snapshot and its counts. Unless master is empty, it also
// calls compact for files.
func writeLast(c *sqlitedb.Conn, node string, changes []change, counts map[State]int, master string, files []string) error {
	if err := writeChanges(c, node, changes); err != nil {
		return err
	}
	if master != "" {
		if err := compact(c, master, node, files); err != nil {
			return err
		}
	}
	return writeCounts(c, node, counts)
}

func (m *merge) addChange(ctx context.Context, ch change) error {
	m.changes = append(m.changes, ch)
	if len(m.changes) < m.maxChanges {
		return nil
	}
	err := m.db.Write(ctx, func(c *sqlitedb.Conn) error { return writeChanges(c, m.node, m.changes) })
	m.changes = m.changes[:0]
	return err
}

const (
	deleteRow  = `DELETE FROM file_state WHERE node = ?1 AND file = ?2`
	replaceRow = `REPLACE INTO file_state(node, file, state, digest, reason, since) VALUES(?1, ?2, ?3, ?4, ?5, ?6)`
)

// writeChanges writes changes to a node's rows. It binds the arguments directly,
// because it may handle hundreds of thousands of rows.
func writeChanges(c *sqlitedb.Conn, node string, changes []change) error {
	source, err := sourceNode(c)
	if err != nil {
		return err
	}
	for _, ch := range changes {
		if source != "" {
			if err := detach(c, source, node, &ch); err != nil {
				return err
			}
		}
		query := replaceRow
		if ch.state == "" {
			query = deleteRow
		}
		stmt, err := c.Prepare(query)
		if err != nil {
			return err
		}
		stmt.BindText(1, node)
		stmt.BindText(2, ch.file)
		if ch.state != "" {
			stmt.BindText(3, string(ch.state))
			if ch.digest.IsZero() {
				stmt.BindNull(4)
			} else {
				stmt.BindBytes(4, ch.digest[:])
			}
			stmt.BindText(5, ch.reason)
			stmt.BindInt64(6, ch.since)
		}
		if _, err := stmt.Step(); err != nil {
			return err
		}
	}
	return nil
}

func writeCounts(c *sqlitedb.Conn, node string, counts map[State]int) error {
	if err := sqlitedb.Exec(c, `DELETE FROM file_count WHERE node = ?1`, node); err != nil {
		return err
	}
	for state, n := range counts {
		if err := sqlitedb.Exec(c, `INSERT INTO file_count VALUES(?1, ?2, ?3)`, node, string(state), n); err != nil {
			return err
		}
	}
	return nil
}
