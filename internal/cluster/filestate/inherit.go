package filestate

import (
	"testudo/internal/platform/sqlitedb"
)

// Workers mostly have the master's files, so file_state stores only their exceptions.
//
// A batch is the master's synchronized rows with one value of since: the files that
// changed together. A row of the table inherited means that a worker has had all files
// of a batch since a given time. A row in file_state overrides an inherited file. All
// rows of inherited name the same source node, which inherits nothing itself.
//
// No function in this file changes the rows that a cursor returns, including their times.

// inheritedFiles joins each synchronized row m of the source ?1 with the rows i of the
// workers that inherit it. CROSS JOIN makes SQLite read the source's rows only once.
const inheritedFiles = ` FROM file_state m CROSS JOIN inherited i
WHERE m.node = ?1 AND m.state = 'synchronized' AND i.batch = m.since`

// copyInherited gives workers their own rows for inherited files.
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

// expand replaces inheritance with stored rows: for one worker, or for all workers if
// node is the source.
func expand(c *sqlitedb.Conn, source, node string) error {
	if err := sqlitedb.Exec(c, copyInherited+` AND ?2 IN (?1, i.node)`, source, node); err != nil {
		return err
	}
	return sqlitedb.Exec(c, `DELETE FROM inherited WHERE ?1 IN (source, node)`, node)
}

// detach must precede a change to a node's row. It ensures that changing a row of the
// source leaves the workers' rows as they are, and that deleting a worker's row doesn't
// reveal an inherited one.
func detach(c *sqlitedb.Conn, source, node string, ch *change) error {
	var conflict bool
	var err error
	switch {
	case node == source:
		// Workers keep the old version. A batch that they inherit must not grow, as it
		// would after the clock was set back.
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

// compact lets a worker inherit the master's batches and deletes the rows that this makes
// redundant. The worker must have a row, in any state, for each of the master's files.
// For the master itself, compact deletes the references to batches that have become empty.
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
	// Of a batch's rows with different times, the largest group is inherited.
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
