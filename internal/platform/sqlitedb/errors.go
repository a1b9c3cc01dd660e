package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"zombiezen.com/go/sqlite"
)

var (
	// ErrNotDatabase is returned when the file is not an SQLite database.
	ErrNotDatabase = errors.New("not an SQLite database")

	// ErrDamaged is returned when the file is a corrupt SQLite database.
	ErrDamaged = errors.New("database is damaged")

	// ErrForeign is returned when the database was created by another application.
	ErrForeign = errors.New("database belongs to another application")

	// ErrSchema is returned when the schema is newer than the known migrations, or when
	// it is older and Options.Existing forbids migrating it.
	ErrSchema = errors.New("database has another schema version")

	// ErrBusy is returned when another process holds the database's lock for longer
	// than Options.BusyTimeout.
	ErrBusy = errors.New("database is locked by another process")

	// ErrReadOnly is returned by Write on a read-only database. It wraps
	// fs.ErrPermission.
	ErrReadOnly = fmt.Errorf("database cannot be written: %w", fs.ErrPermission)

	// ErrVanished is returned while the files of a database are gone and [DB.Protect]
	// can't rebuild them.
	ErrVanished = errors.New("database file is gone and can't be rebuilt")

	// ErrClosed is returned by operations on a closed database.
	ErrClosed = errors.New("database is closed")
)

// IsBroken reports whether err means that the file is unusable, so that retrying won't
// help until it is replaced.
func IsBroken(err error) bool {
	return errors.Is(err, ErrNotDatabase) || errors.Is(err, ErrDamaged)
}

// Text returns the message of the innermost error in err, without the name of SQLite's
// result code: "UNIQUE constraint failed: pet.name".
func Text(err error) string {
	code := sqlite.ErrCode(err)
	for err != nil {
		inner := errors.Unwrap(err)
		if joined, ok := err.(interface{ Unwrap() []error }); ok {
			all := joined.Unwrap() // [sentinel error, cause]: continue with the cause
			inner = all[len(all)-1]
		}
		if inner == nil {
			return strings.TrimPrefix(err.Error(), code.Message()+": ")
		}
		err = inner
	}
	return ""
}

// IsFull reports whether err is a full disk or an I/O error. Both may be temporary.
func IsFull(err error) bool {
	switch sqlite.ErrCode(err).ToPrimary() {
	case sqlite.ResultFull, sqlite.ResultIOErr:
		return true
	default:
		return false
	}
}

// IsStatementError reports whether err affects only one statement, such as an unknown table
// or a value that is too large. Other statements may still succeed.
func IsStatementError(err error) bool {
	switch sqlite.ErrCode(err).ToPrimary() {
	case sqlite.ResultError, sqlite.ResultConstraint, sqlite.ResultTooBig, sqlite.ResultMismatch, sqlite.ResultRange:
		return true
	default:
		return false
	}
}

// IsConstraint reports whether err is a constraint violation.
func IsConstraint(err error) bool {
	return sqlite.ErrCode(err).ToPrimary() == sqlite.ResultConstraint
}

// classify wraps err in the sentinel error for its SQLite result code. For an
// interrupted statement it returns the cause of ctx's cancellation.
func classify(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	var kind error
	switch code := sqlite.ErrCode(err).ToPrimary(); code {
	case sqlite.ResultInterrupt:
		if kind = context.Cause(ctx); kind == nil {
			return err
		}
		return kind
	case sqlite.ResultNotADB:
		kind = ErrNotDatabase
	case sqlite.ResultCorrupt:
		kind = ErrDamaged
	case sqlite.ResultBusy:
		kind = ErrBusy
	case sqlite.ResultReadOnly, sqlite.ResultPerm:
		kind = ErrReadOnly
	default:
		return err
	}
	if errors.Is(err, kind) {
		return err
	}
	return fmt.Errorf("%w: %w", kind, err)
}
