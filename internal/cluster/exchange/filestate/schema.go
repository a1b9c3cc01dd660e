package filestate

import (
	"context"
	"errors"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/sqlitedb"
)

// appID is the SQLite application ID of cluster.db ("Tcls").
const appID = 0x54636c73

// migrations returns the schema changes, oldest first. Times are milliseconds since
// 1970, or NULL for never. Digests are 64 bytes, or NULL if unknown.
func migrations() []string {
	return []string{`
CREATE TABLE file_state(
	node   TEXT NOT NULL,
	file   TEXT NOT NULL,
	state  TEXT NOT NULL,
	digest BLOB,
	reason TEXT NOT NULL,
	since  INTEGER NOT NULL,
	PRIMARY KEY(node, file)
) WITHOUT ROWID;
CREATE TABLE file_count(
	node  TEXT NOT NULL,
	state TEXT NOT NULL,
	files INTEGER NOT NULL,
	PRIMARY KEY(node, state)
) WITHOUT ROWID;
CREATE TABLE node_state(
	node            TEXT PRIMARY KEY,
	role            TEXT NOT NULL DEFAULT '',
	version         TEXT NOT NULL DEFAULT '',
	address         TEXT NOT NULL DEFAULT '',
	connected       INTEGER NOT NULL DEFAULT 0,
	connected_since INTEGER,
	last_check      INTEGER,
	last_sync       INTEGER,
	in_step_since   INTEGER,
	lag             INTEGER NOT NULL DEFAULT 0,
	files           INTEGER NOT NULL DEFAULT 0,
	manifest_sum    BLOB,
	touched         INTEGER NOT NULL
) WITHOUT ROWID;
CREATE TABLE held_back(
	kind   TEXT PRIMARY KEY,
	since  INTEGER NOT NULL,
	detail TEXT NOT NULL
) WITHOUT ROWID;
CREATE TABLE decision(
	kind     TEXT PRIMARY KEY,
	made     INTEGER NOT NULL,
	good_for INTEGER NOT NULL
) WITHOUT ROWID;
`, `
CREATE TABLE inherited(
	node   TEXT NOT NULL,
	batch  INTEGER NOT NULL,
	source TEXT NOT NULL,
	since  INTEGER NOT NULL,
	PRIMARY KEY(node, batch)
) WITHOUT ROWID;
CREATE INDEX inherited_batch ON inherited(batch);
`}
}

// options returns the settings with which the node opens the database at path.
func options(path string) sqlitedb.Options {
	return sqlitedb.Options{Path: path, Readers: 2, Migrations: migrations(), AppID: appID}
}

// openAnyVersion opens a database without migrating it. It also accepts schema version
// 1, because Testudo 0.1 may have written the file or may still be running.
func openAnyVersion(ctx context.Context, o sqlitedb.Options) (*sqlitedb.DB, error) {
	db, err := sqlitedb.Open(ctx, o)
	if errors.Is(err, sqlitedb.ErrSchema) {
		o.Migrations = o.Migrations[:1]
		if old, oldErr := sqlitedb.Open(ctx, o); oldErr == nil {
			return old, nil
		}
	}
	return db, err
}

// timeArg converts a time to an SQL argument; the zero time becomes NULL.
func timeArg(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return t.UnixMilli()
}

// columnTime reads a time; NULL is the zero time.
func columnTime(s *sqlitedb.Stmt, col int) time.Time {
	if s.ColumnIsNull(col) {
		return time.Time{}
	}
	return time.UnixMilli(s.ColumnInt64(col))
}

// digestArg converts a digest to an SQL argument; the zero digest becomes NULL.
func digestArg(d manifest.Digest) any {
	if d.IsZero() {
		return nil
	}
	return d[:]
}

// columnDigest reads a digest. A value of the wrong length gives the zero digest.
func columnDigest(s *sqlitedb.Stmt, col int) (d manifest.Digest) {
	if s.ColumnLen(col) == len(d) {
		s.ColumnBytes(col, d[:])
	}
	return d
}
