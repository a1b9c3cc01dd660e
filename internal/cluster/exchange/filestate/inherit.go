package filestate

import (
	"encoding/json"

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

// copyInherited is an SQL statement that gives workers their own copies, in file_state,
// of the rows that they inherit from the master.
const copyInherited = `INSERT OR IGNORE INTO file_state
SELECT i.node, m.file, m.state, m.digest, m.reason, i.since` + inheritedFiles

// sourceNode returns the name of the node whose rows the workers inherit, or "" if no
// rows are inherited.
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

// expand gives a worker its own copies of the rows that it inherits from the node source,
// and ends the inheritance. If node equals source, expand does this for all workers that
// inherit from source.
func expand(c *sqlitedb.Conn, source, node string) error {
	if err := sqlitedb.Exec(c, copyInherited+` AND ?2 IN (?1, i.node)`, source, node); err != nil {
		return err
	}
	return sqlitedb.Exec(c, `DELETE FROM inherited WHERE ?1 IN (source, node)`, node)
}

// inheritAll makes a worker inherit all rows of the master since the given time. It does nothing and
// returns false if the worker has rows already, or if workers inherit from another node.
func inheritAll(c *sqlitedb.Conn, master, node string, since int64) (done bool, err error) {
	found, err := hasRows(c, `SELECT 1 FROM file_state WHERE node = ?2 UNION ALL SELECT 1 FROM inherited WHERE node = ?2 OR source <> ?1`, master, node)
	if found || err != nil {
		return false, err
	}
	return true, sqlitedb.Exec(c, `INSERT INTO inherited SELECT DISTINCT ?2, since, ?1, ?3 FROM file_state WHERE node = ?1`, master, node, since)
}

// detach must be called before a node's row is changed. It gives workers their own
// copies of inherited rows where necessary. Otherwise a change to the master's row
// would also change the workers' rows, and a row deleted from a worker would be
// inherited again.
func detach(c *sqlitedb.Conn, source, node string, ch *change) error {
	var conflict bool
	var err error
	switch {
	case node == source:
		// The master's row changes, so give the workers their own copy of the old row.
		// Then check that the new row's time isn't that of a batch that workers already
		// inherit, or they would inherit the new row too. That can happen after the
		// clock was set back.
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
// the master's files.
//
// It examines only the given files. An empty list means all files.
//
// If node is the master, compact only cleans up the table "inherited": it deletes the
// entries for batches that have no files left.
func compact(c *sqlitedb.Conn, master, node string, files []string) error {
	source, err := sourceNode(c)
	if err == nil && source != "" && source != master { // the rows were inherited from a master with a different name
		err = expand(c, source, source)
	}
	if err != nil {
		return err
	}
	if node == master {
		return sqlitedb.Exec(c, `DELETE FROM inherited WHERE batch NOT IN (SELECT since FROM file_state WHERE node = ?1)`, master)
	}
	selected, args := "", []any{master, node}
	if len(files) > 0 {
		list, _ := json.Marshal(files) // can't fail for strings
		selected, args = ` AND o.file IN (SELECT value FROM json_each(?3))`, append(args, string(list))
	}
	// The table "inherited" stores one "since" time per worker and batch. If the
	// worker's rows in a batch have different times, use the most common one.
	err = sqlitedb.Exec(c, `INSERT OR IGNORE INTO inherited SELECT ?2, m.since, ?1, o.since
		FROM file_state o CROSS JOIN file_state m WHERE o.node = ?2`+selected+` AND m.node = ?1 AND m.state = 'synchronized'
		AND `+sameRow+` GROUP BY m.since, o.since ORDER BY count(*) DESC`, args...)
	if err != nil {
		return err
	}
	return sqlitedb.Exec(c, `DELETE FROM file_state AS o WHERE node = ?2`+selected+` AND EXISTS (SELECT 1`+inheritedFiles+`
		AND i.node = ?2 AND i.since = o.since AND `+sameRow+`)`, args...)
}

// sameRow compares a worker's row o with the master's row m, except for their times.
const sameRow = `o.file = m.file AND o.state = m.state AND o.digest IS m.digest AND o.reason = m.reason`
