package filestate

import (
	"context"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// cursor reads the rows of one node, sorted by file, including the rows that a worker
// inherits from the master (see inherit.go). It reads each page in a separate
// transaction, so a slow reader doesn't make the write-ahead log grow.
type cursor struct {
	db     *sqlitedb.DB
	filter Filter // Node must be set; Limit is ignored
	size   int    // maximum number of rows per query

	after string // the last file that has been read
	end   bool   // the last page has been read

	page              []Row // rows not yet returned
	own, base, merged []Row // buffers: the node's rows, the master's rows, and both merged
}

// peek returns the next row without consuming it, or nil at the end.
func (k *cursor) peek(ctx context.Context) (*Row, error) {
	for len(k.page) == 0 {
		if k.end {
			return nil, nil
		}
		if err := k.db.Read(ctx, k.readPage); err != nil {
			return nil, err
		}
	}
	return &k.page[0], nil
}

// advance consumes the row that peek returned.
func (k *cursor) advance() { k.page = k.page[1:] }

func (k *cursor) readPage(c *sqlitedb.Conn) error {
	source, batches, err := k.readInherited(c)
	if err != nil {
		return err
	}
	state := k.filter.State
	if source != "" {
		// Read the node's own rows in every state: even one that the filter rejects hides
		// the inherited row for its file.
		state = ""
	}
	if k.own, err = k.readRows(c, k.own[:0], k.filter.Node, state); err != nil {
		return err
	}
	k.base = k.base[:0]
	if source != "" {
		if k.base, err = k.readRows(c, k.base, source, Synchronized); err != nil {
			return err
		}
	}
	k.mergePage(batches)
	return nil
}

// mergePage builds the next page from the node's own rows (k.own) and the rows that it
// inherits from the master (k.base). If either list was cut off at k.size rows, the
// page ends with that list's last file, because the database may hold more rows after
// it.
func (k *cursor) mergePage(batches map[int64]time.Time) {
	own, base := k.own, k.base
	moreOwn, moreBase := len(own) == k.size, len(base) == k.size
	k.merged, k.end = k.merged[:0], !moreOwn && !moreBase
	for len(own)+len(base) > 0 && (len(own) > 0 || !moreOwn) && (len(base) > 0 || !moreBase) {
		var r Row
		found := true
		if len(own) > 0 && (len(base) == 0 || own[0].File <= base[0].File) {
			r, own = own[0], own[1:]
		} else {
			r = base[0]
			r.Since, found = batches[r.Since.UnixMilli()]
		}
		if len(base) > 0 && base[0].File == r.File {
			base = base[1:]
		}
		k.after = r.File
		if found && (k.filter.State == "" || k.filter.State == r.State) {
			k.merged = append(k.merged, r)
		}
	}
	k.page = k.merged
}

// readInherited finds out which rows the cursor's node shares with another node instead
// of storing its own copies (see inherit.go). source is that other node, or "" if no
// shared row can match the filter. batches gives the time at which the cursor's node
// received each batch of those files.
func (k *cursor) readInherited(c *sqlitedb.Conn) (source string, batches map[int64]time.Time, err error) {
	if k.filter.State != "" && k.filter.State != Synchronized {
		return "", nil, nil
	}
	// Check that the table exists: version 1 of the schema lacks it, and readers don't
	// migrate the database.
	if found, err := hasRows(c, `SELECT 1 FROM sqlite_schema WHERE name = 'inherited'`); !found {
		return "", nil, err
	}
	batches = map[int64]time.Time{}
	err = sqlitedb.Select(c, `SELECT source, batch, since FROM inherited WHERE node = ?1`, func(s *sqlitedb.Stmt) error {
		source, batches[s.ColumnInt64(1)] = s.ColumnText(0), columnTime(s, 2)
		return nil
	}, k.filter.Node)
	return source, batches, err
}

// readRows appends a node's next stored rows that have the given state. An empty state
// matches all rows.
func (k *cursor) readRows(c *sqlitedb.Conn, rows []Row, node string, state State) ([]Row, error) {
	from := max(k.after+"\x00", k.filter.FilePrefix) // the smallest possible name after k.after, or the prefix
	var to any = []byte{0}                           // no upper bound: SQLite sorts a blob after all texts
	if k.filter.FilePrefix != "" {
		to = k.filter.FilePrefix + "\xff" // upper bound of the prefix: 0xff never occurs in UTF-8
	}
	const query = `SELECT file, state, digest, reason, since FROM file_state
		WHERE node = ?1 AND file >= ?2 AND file < ?3 AND (?4 = '' OR state = ?4) ORDER BY file LIMIT ?5`
	err := sqlitedb.Select(c, query, func(s *sqlitedb.Stmt) error {
		r := Row{
			Node: k.filter.Node, File: s.ColumnText(0), State: state,
			Digest: columnDigest(s, 2), Reason: s.ColumnText(3), Since: time.UnixMilli(s.ColumnInt64(4)),
		}
		if state == "" {
			r.State = State(s.ColumnText(1))
		}
		rows = append(rows, r)
		return nil
	}, node, from, to, string(state), k.size)
	return rows, err
}
