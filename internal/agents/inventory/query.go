package inventory

import (
	"context"
	"errors"
	"fmt"
	"regexp"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// MaxReply is the maximum size in bytes of a reply on the wdb socket, including the
// leading "ok". Store.SQL stops collecting rows beyond this size.
const MaxReply = 65536

// routineWrite matches the statements that may write even if Options.Writable is false.
// Wazuh's API uses them to clear scan results, and Wazuh's vulnerability detector uses
// them to record scans.
var routineWrite = regexp.MustCompile(`(?i)^\s*(delete from (fim_entry|pm_event)\s*;?\s*$|update vuln_metadata set |update sys_programs set cpe\b)`)

// SQL runs the first statement in the text on the agent's database and returns the rows
// as a JSON array (docs/protocol/agentdb-socket.md#json), or "[]" if there are none. It
// stops adding rows once the array exceeds MaxReply; the caller must truncate such a
// result. It returns ErrQuery, ErrWriteRefused, ErrOpen, ErrClosed or the context's
// error.
func (s *Store) SQL(ctx context.Context, id agent.ID, statement string) ([]byte, error) {
	var rows []byte
	err := s.withDB(ctx, id, func(ctx context.Context, db *sqlitedb.DB) error {
		run := func(c *sqlitedb.Conn) (err error) {
			rows, err = runStatement(c, statement)
			return err
		}
		// Try a read-only connection first. It detects every write, however the
		// statement is phrased.
		err := db.Read(ctx, run)
		if !errors.Is(err, sqlitedb.ErrReadOnly) {
			return err
		}
		if !s.o.Writable && !routineWrite.MatchString(statement) {
			return ErrWriteRefused
		}
		return db.Write(ctx, run)
	})
	if err != nil {
		return nil, fmt.Errorf("agent %s: %w", id, queryError(ctx, err))
	}
	return rows, nil
}

// queryError wraps a database error in ErrQuery. It returns this package's own errors
// unchanged, and the context's cause if the context has ended.
func queryError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for _, own := range []error{ErrOpen, ErrClosed, ErrWriteRefused} {
		if errors.Is(err, own) {
			return err
		}
	}
	return fmt.Errorf("%w: %w", ErrQuery, err)
}

// runStatement runs a client's statement and returns the rows as JSON. SQLite itself
// rejects statements that access other files, such as ATTACH.
func runStatement(c *sqlitedb.Conn, statement string) (rows []byte, err error) {
	err = sqlitedb.Guard(c, func() error {
		rows = []byte{'['}
		err := sqlitedb.SelectOne(c, statement, func(stmt *sqlitedb.Stmt) error {
			if len(rows) > MaxReply {
				return errReplyFull
			}
			if len(rows) > 1 {
				rows = append(rows, ',')
			}
			rows = appendRow(rows, stmt)
			return nil
		})
		if errors.Is(err, errReplyFull) {
			err = nil
		}
		rows = append(rows, ']')
		return err
	})
	return rows, err
}

// errReplyFull stops a statement when the reply has no room for more rows.
var errReplyFull = errors.New("enough rows")
