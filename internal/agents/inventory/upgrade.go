package inventory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"testudo/internal/agents/agenttable"
	"testudo/internal/platform/sqlitedb"
)

// noTables is the schema version that readVersion returns for an empty file.
const noTables = -1

// checkTimeout limits how long closeIfUnusable waits for another program's lock.
const checkTimeout = 5 * time.Second

// readVersion returns the schema version. It is 0 for files from Wazuh releases before
// 3.8.
func readVersion(c *sqlitedb.Conn) (version int, err error) {
	err = sqlitedb.Select(c, "SELECT value FROM metadata WHERE key = 'db_version'", func(s *sqlitedb.Stmt) error {
		version = max(0, s.ColumnInt(0))
		return nil
	})
	if !sqlitedb.IsStatementError(err) {
		return version, err
	}
	tables, err := sqlitedb.Tables(c)
	if len(tables) == 0 {
		return noTables, err
	}
	return 0, err
}

// checkVersion returns errOverwritten unless an open database still has the current
// schema.
func checkVersion(c *sqlitedb.Conn) error {
	version, err := readVersion(c)
	if err == nil && version != agenttable.SchemaVersion {
		return errOverwritten
	}
	return err
}

// makeCurrent upgrades a database that has an older schema. It returns false if the
// database must only be read, because it is too new or can't be converted. An error
// means that a later attempt may succeed, or that the file is damaged.
func (s *Store) makeCurrent(ctx context.Context, db *sqlitedb.DB, version int) (bool, error) {
	switch {
	case version > agenttable.SchemaVersion:
		s.o.Log.Warn("The database of an agent comes from a release after 4.7.5; it is read but not changed. Delete it to start an empty one.",
			"file", db.Path(), "version", version, "supported", agenttable.SchemaVersion)
		return false, nil
	case version < agenttable.SchemaVersion:
		err := s.upgrade(ctx, db, version)
		if err == nil || sqlitedb.IsBroken(err) || sqlitedb.IsFull(err) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, sqlitedb.ErrBusy) {
			return err == nil, err
		}
		s.o.Log.Error("Can't upgrade the database of an agent; it is read but not changed. Correct this and restart the node.", "error", err)
		return false, nil
	}
	return true, nil
}

// convert calls fn in a transaction. Unlike db.Write, it gives up after busyTimeout if
// another program is reading the file, which blocks the commit.
func convert(ctx context.Context, db *sqlitedb.DB, fn func(*sqlitedb.Conn) error) error {
	tx, err := db.Begin(ctx)
	if err != nil {
		return err
	}
	if err := tx.Do(fn); err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

// reindex gives a database that Wazuh created our indexes. The database also works
// without them, so a failure is only logged.
func (s *Store) reindex(ctx context.Context, db *sqlitedb.DB) {
	if err := convert(ctx, db, agenttable.Reindex); err != nil {
		s.reindexFailures.Fail(s.o.Log, slog.LevelWarn, "Can't replace the indexes of an agent's database; writing to it is slower.",
			slog.String("file", db.Path()), slog.Any("error", err))
	}
}

// upgrade backs up a database of any older version and brings it to the current one in
// one transaction.
func (s *Store) upgrade(ctx context.Context, db *sqlitedb.DB, version int) error {
	backup := filepath.Join(s.o.Backups, fmt.Sprintf("%s-backup-v%d-pre_upgrade", filepath.Base(db.Path()), version))
	if version != noTables {
		if err := errors.Join(sqlitedb.MakeDir(s.o.Backups), db.Backup(ctx, backup)); err != nil {
			return fmt.Errorf("before the upgrade from version %d: %w", version, err)
		}
	}
	dropped := 0
	err := convert(ctx, db, func(c *sqlitedb.Conn) (err error) {
		if dropped, err = sqlitedb.Reshape(c, agenttable.Schema(), convertColumn); err != nil {
			return err
		}
		return sqlitedb.ExecAll(c, agenttable.FirstRows()...)
	})
	switch {
	case err != nil:
		return fmt.Errorf("upgrade %s from version %d: %w", db.Path(), version, err)
	case version == noTables:
		s.o.Log.Warn("The database of an agent was emptied; its inventory is missing until the agent sends it again.", "file", db.Path())
	default:
		s.o.Log.Info("The database of an agent was upgraded.",
			"file", db.Path(), "from", version, "to", agenttable.SchemaVersion, "invalid_rows", dropped, "backup", backup)
	}
	return nil
}

// convertColumn returns the SQL expression that fills a column from a table of any
// older schema version, or "" if no conversion is needed. It is a sqlitedb.Conversion.
// Vulnerability rows of schema version 7 have no type and are dropped; the next scan
// finds them again.
func convertColumn(column string, old []string) string {
	table, name, _ := strings.Cut(column, ".")
	has := func(name string) bool { return slices.Contains(old, name) }
	orElse := func(value string) string {
		if !has(name) {
			return value
		}
		return "coalesce(nullif(" + name + ", ''), " + value + ")"
	}
	switch {
	case column == "fim_entry.attributes" && has(name) && !has("checksum"): // before schema version 4
		return attributeNames()
	case column == "fim_entry.full_path" && !has(name): // before schema version 6
		return "file"
	case column == "fim_entry.type" && has(name): // before schema version 6
		return "iif(type = 'registry', 'registry_key', type)"
	case strings.HasPrefix(table, "sys_") && name == "checksum": // before schema version 7
		return orElse("'legacy'")
	case column == "sca_check.result" && has("status"): // before schema version 10
		return "iif(status = 'Not applicable', 'not applicable', result)"
	case column == "sys_programs.format", column == "sys_programs.location": // in the primary key since schema version 11
		return orElse("''")
	}
	return ""
}

// attributeNames returns an expression that turns a bit mask of Windows file attributes
// into their names: "ARCHIVE, HIDDEN".
func attributeNames() string {
	bits := map[string]int{
		"READONLY": 0, "HIDDEN": 1, "SYSTEM": 2, "DIRECTORY": 4, "ARCHIVE": 5, "DEVICE": 6, "NORMAL": 7,
		"TEMPORARY": 8, "SPARSE_FILE": 9, "REPARSE_POINT": 10, "COMPRESSED": 11, "OFFLINE": 12,
		"NOT_CONTENT_INDEXED": 13, "ENCRYPTED": 14, "INTEGRITY_STREAM": 15, "VIRTUAL": 16,
		"NO_SCRUB_DATA": 17, "RECALL_ON_OPEN": 18, "RECALL_ON_DATA_ACCESS": 22,
	}
	terms := slices.Sorted(maps.Keys(bits))
	for i, name := range terms {
		terms[i] = fmt.Sprintf("iif(attributes & %d, '%s', NULL)", 1<<bits[name], name)
	}
	return "iif(typeof(attributes) = 'integer', nullif(concat_ws(', ', " + strings.Join(terms, ", ") + "), ''), attributes)"
}

// closeIfUnusable is called for a locked file without a transaction after a request has
// failed; cause is the request's error. If the file is damaged, or was emptied or
// replaced by an older one since it was opened, closeIfUnusable closes it and returns
// true, which tells the caller to retry the request. A damaged file is also renamed.
func (s *Store) closeIfUnusable(ctx context.Context, f *file, cause error) bool {
	var check error
	if f.db != nil && !f.readOnly && !errors.Is(cause, sqlitedb.ErrBusy) {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		check = f.db.Read(ctx, checkVersion)
	}
	damaged := sqlitedb.IsBroken(cause) || sqlitedb.IsBroken(check)
	// The warning in makeCurrent tells the operator to delete a file that is only read,
	// so sqlitedb doesn't restore it.
	deleted := f.db != nil && f.readOnly && !s.onDisk(f.id)
	if !damaged && !deleted && !errors.Is(check, errOverwritten) {
		return false
	}
	s.closeFile(f)
	s.forgetResults(f)
	f.stamp = nil
	if damaged {
		aside := s.path(f.id) + damagedSuffix
		if err := sqlitedb.Rename(s.path(f.id), aside); err != nil {
			s.failures.Fail(s.o.Log, slog.LevelError, "Can't move the damaged database of an agent aside; delete it.", slog.Any("error", err))
			return false
		}
		s.o.Log.Warn("The database of an agent is damaged; its inventory is missing until the agent sends it again.", "moved_to", aside)
	}
	return true
}
