package filestate

import (
	"testudo/internal/platform/sqlitedb"
)

// Workers mostly have the same files as the master. To save space, a worker "inherits"
// the master's rows, and file_state stores only the rows in which it differs.
//
// Inheritance works by batch. A batch is the set of the master's synchronized rows with
// the same "since" time, that is, files that changed together. A row in the table
// "inherited" says that a worker has had all files of a batch since a given time. A
// worker's own row in file_state overrides the inherited one. All workers inherit from
// the same node, the source, which inherits nothing itself.
//
// The functions in this file change only how rows are stored. A cursor returns the same
// rows and times before and after.

// inheritedFiles is a FROM clause that joins the master's synchronized rows (m) with
// the workers that inherit them (i). ?1 is the master's name. CROSS JOIN makes SQLite
// read the master's rows only once.
const inheritedFiles = ` FROM file_state m CROSS JOIN inherited i
WHERE m.node = ?1 AND m.state = 'synchronized' AND i.batch = m.since`

// copyInherited copies inherited rows into file_state, as the workers' own rows.
const copyInherited = `INSERT OR IGNORE INTO file_state
SELECT i.node, m.file, m.state, m.digest, m.reason, i.since` + inheritedFiles

// sourceNode returns the node that workers inherit from, or "" if none inherits.
func sourceNode(c *sqlitedb.Conn) (source string, err error) {
	err = sqlitedb.Select(c, `SELECT source FROM inherited LIMIT 1`, func(s *sqlitedb.Stmt) error {
		source = s.ColumnText(0)
		return nil
	})
	return source, err
}

// hasRows reports whether a query returns a row.
func hasRows(c *sqlitedb.Conn, query string, args ...any) (found bool, err error) {
	err = sqlitedb.Select(c, query+" LIMIT 1", func(*sqlitedb.Stmt) error { found = true; return nil }, args...)
	return found, err
}

// expand turns the rows that a worker inherits into its own stored rows. If node is the
// source, it does so for all workers.
func expand(c *sqlitedb.Conn, source, node string) error {
	if err := sqlitedb.Exec(c, copyInherited+` AND ?2 IN (?1, i.node)`, source, node); err != nil {
		return err
	}
	return sqlitedb.Exec(c, `DELETE FROM inherited WHERE ?1 IN (source, node)`, node)
}

// detach must be called before a node's row is changed. It copies inherited rows where
// necessary, so that a change to the master's row doesn't also change the workers'
// rows, and so that a worker's deleted row doesn't reappear by inheritance.
func detach(c *sqlitedb.Conn, source, node string, ch *change) error {
	var conflict bool
	var err error
	switch {
	case node == source:
		// Give the workers their own copy of the old row. The new row must also not
		// join a batch that workers already inherit, which can happen after the clock
		// was set back.
		err = sqlitedb.Exec(c, copyInherited+` AND m.file = ?2`, source, ch.file)
		if err == nil && ch.state == Synchronized {
			conflict, err = hasRows(c, `SELECT 1 FROM inherited WHERE batch = ?1`, ch.since)
		}
	case ch.state == "":
		conflict, err = hasRows(c, `SELECT 1`+inheritedFiles+` AND m.file = ?2 AND i.node = ?3`, source, ch.file, node)
	}
	if err != nil || !conflict {
		return err
	}
	return expand(c, source, node)
}

// compact deletes the rows of a worker that equal the master's, and records that the
// worker inherits them instead. The worker must have a row, in any state, for each of
// the master's files. If node is the master, compact only deletes references to batches
// that have no files left.
func compact(c *sqlitedb.Conn, master, node string) error {
	source, err := sourceNode(c)
	if err == nil && source != "" && source != master { // the master has a new name
		err = expand(c, source, source)
	}
	if err != nil {
		return err
	}
	if node == master {
		return sqlitedb.Exec(c, `DELETE FROM inherited WHERE batch NOT IN (SELECT since FROM file_state WHERE node = ?1)`, master)
	}
	// A worker inherits a batch with one timestamp. If its rows for the batch have
	// different timestamps, use the most common one.
	err = sqlitedb.Exec(c, `INSERT OR IGNORE INTO inherited SELECT ?2, m.since, ?1, o.since
		FROM file_state o CROSS JOIN file_state m WHERE o.node = ?2 AND m.node = ?1 AND m.state = 'synchronized'
		AND `+sameRow+` GROUP BY m.since, o.since ORDER BY count(*) DESC`, master, node)
	if err != nil {
		return err
	}
	return sqlitedb.Exec(c, `DELETE FROM file_state AS o WHERE node = ?2 AND EXISTS (SELECT 1`+inheritedFiles+`
		AND i.node = ?2 AND i.since = o.since AND `+sameRow+`)`, master, node)
}

// sameRow compares a worker's row o with the master's row m, except for their times.
const sameRow = `o.file = m.file AND o.state = m.state AND o.digest IS m.digest AND o.reason = m.reason`
