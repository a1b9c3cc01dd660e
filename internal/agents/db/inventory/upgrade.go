package inventory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"syscall"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/sqlitedb"
)

// noTables is the schema version that readVersion returns for an empty file.
const noTables = -1

// checkTimeout limits how long closeIfUnusable waits for another program's lock.
const checkTimeout = 5 * time.Second

// upgradePause is the wait before a failed upgrade is retried while the file stays in use.
// It is long because each attempt backs up the file.
const upgradePause = 10 * time.Minute

// readVersion returns the schema version. It is 0 for files from Wazuh releases before
// 3.8.
func readVersion(c *sqlitedb.Conn) (version agenttable.Version, err error) {
	err = sqlitedb.Select(c, "SELECT value FROM metadata WHERE key = 'db_version'", func(s *sqlitedb.Stmt) error {
		version = agenttable.Version(max(0, s.ColumnInt(0)))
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

// checkVersion returns errOverwritten unless the open database still has the version with
// which it was opened.
func (f *file) checkVersion(c *sqlitedb.Conn) error {
	version, err := readVersion(c)
	if err == nil && version != f.version {
		return errOverwritten
	}
	return err
}

// wantedVersion returns the version of new and upgraded files.
func (s *Store) wantedVersion() agenttable.Version {
	return agenttable.Version(s.o.Release.Get().AgentSchema())
}

// isUpgradeDue reports whether a writable file should be upgraded before its next use.
func (s *Store) isUpgradeDue(f *file) bool {
	return f.version.IsWritable() && f.version < s.wantedVersion() && !time.Now().Before(f.upgradeAt)
}

// makeCurrent upgrades the database of a locked file if its version is older than the
// wanted one, and updates f.version. A database that can't be upgraded keeps its version.
// An error means that a later attempt may succeed, or that the file is damaged.
func (s *Store) makeCurrent(ctx context.Context, f *file, db *sqlitedb.DB) error {
	if f.version > agenttable.Newest {
		s.o.Log.Warn("The database of an agent comes from a release after 4.14; it is read but not changed. Delete it to start an empty one.",
			"file", db.Path(), "version", int(f.version), "supported", int(agenttable.Newest))
		return nil
	}
	if f.version.IsWritable() && !s.isUpgradeDue(f) {
		return nil
	}
	wanted := s.wantedVersion()
	switch err := s.upgrade(ctx, db, f.version, wanted); {
	case err == nil:
		f.version = wanted
		f.matches = nil // an upgrade may replace the rows' checksums
	case sqlitedb.IsBroken(err):
		return err
	case f.version.IsWritable():
		f.upgradeAt = time.Now().Add(upgradePause)
		s.upgradeFailures.Fail(s.o.Log, slog.LevelError, "Can't upgrade the database of an agent; it keeps its version and stays in use. Retrying in 10 minutes.",
			slog.String("file", db.Path()), slog.Any("error", err))
	case sqlitedb.IsFull(err) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, sqlitedb.ErrBusy):
		return err
	default:
		s.o.Log.Error("Can't upgrade the database of an agent; it is read but not changed. Correct this and restart the node.", "error", err)
	}
	return nil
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

// reindex installs our indexes in a database that Wazuh created. The database also works
// without them, so a failure is only logged.
func (s *Store) reindex(ctx context.Context, db *sqlitedb.DB, version agenttable.Version) {
	if err := convert(ctx, db, func(c *sqlitedb.Conn) error { return agenttable.Reindex(c, version) }); err != nil {
		s.reindexFailures.Fail(s.o.Log, slog.LevelWarn, "Can't replace the indexes of an agent's database; writing to it is slower.",
			slog.String("file", db.Path()), slog.Any("error", err))
	}
}

// upgrade backs up a database that has an older schema version, and then migrates it to a
// writable version in one transaction.
func (s *Store) upgrade(ctx context.Context, db *sqlitedb.DB, from, to agenttable.Version) (err error) {
	var backup string
	if from != noTables {
		if backup, err = s.backUp(ctx, db, from); err != nil {
			return fmt.Errorf("before the upgrade from version %d: %w", from, err)
		}
	}
	dropped := 0
	err = convert(ctx, db, func(c *sqlitedb.Conn) (err error) {
		if from < agenttable.Oldest {
			if dropped, err = reshape(c); err != nil {
				return err
			}
		}
		return agenttable.Upgrade(c, max(from, agenttable.Oldest), to)
	})
	switch {
	case err != nil:
		return fmt.Errorf("upgrade %s from version %d: %w", db.Path(), from, err)
	case from == noTables:
		s.o.Log.Warn("The database of an agent was emptied; its inventory is missing until the agent sends it again.", "file", db.Path())
	default:
		s.o.Log.Info("The database of an agent was upgraded.",
			"file", db.Path(), "from", int(from), "to", int(to), "invalid_rows", dropped, "backup", backup)
	}
	return nil
}

// reshape converts a database to the oldest writable version. It returns the number of rows
// that it dropped because they violate that version's constraints.
func reshape(c *sqlitedb.Conn) (dropped int, err error) {
	if dropped, err = sqlitedb.Reshape(c, agenttable.OldestSchema(), convertColumn); err != nil {
		return 0, err
	}
	return dropped, sqlitedb.ExecAll(c, agenttable.FirstRows()...)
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
	terms := sorted.Keys(bits)
	for i, name := range terms {
		terms[i] = fmt.Sprintf("iif(attributes & %d, '%s', NULL)", 1<<bits[name], name)
	}
	return "iif(typeof(attributes) = 'integer', nullif(concat_ws(', ', " + strings.Join(terms, ", ") + "), ''), attributes)"
}

// closeIfUnusable is called for a locked file without a transaction after a request has
// failed; cause is the request's error. If the file is damaged, or was emptied or
// replaced by another version since it was opened, closeIfUnusable closes it and returns
// true, which tells the caller to retry the request. A damaged file is also renamed.
func (s *Store) closeIfUnusable(ctx context.Context, f *file, cause error) bool {
	var check error
	if f.db != nil && !f.isReadOnly() && !errors.Is(cause, sqlitedb.ErrBusy) {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		check = f.db.Read(ctx, f.checkVersion)
	}
	damaged := sqlitedb.IsBroken(cause) || sqlitedb.IsBroken(check)
	// Also close a read-only file that has been deleted, so that the retry creates a new
	// one. The warning in makeCurrent tells the operator to delete such files, so sqlitedb
	// doesn't restore them.
	deleted := f.db != nil && f.isReadOnly() && !s.onDisk(f.id)
	if !damaged && !deleted && !errors.Is(check, errOverwritten) {
		return false
	}
	s.closeFile(f)
	f.stamp = nil
	s.invalidate(f, agenttable.AllParts, Written)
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
