package agentdb

import (
	"context"
	"errors"
	"fmt"

	"testudo/internal/platform/sqlitedb"
)

var (
	// ErrClosed is returned by operations on a store that is closed or whose Run has
	// returned.
	ErrClosed = errors.New("agent database is closed")

	// ErrNewSchema is returned by Open for a global.db with a version above
	// NewestSchema.
	ErrNewSchema = errors.New("agent database comes from a later release than Testudo knows")

	// ErrNotAgents is returned by Open for an SQLite database that has no agent table.
	ErrNotAgents = errors.New("database has no agent table")

	// ErrWriteRefused is returned by SQL for a statement that would write, unless
	// writing is allowed.
	ErrWriteRefused = errors.New("statement would write, which is not allowed")

	// ErrLabelID is returned by SetSyncInfo for an element that has labels but no
	// numeric id.
	ErrLabelID = errors.New("Cannot update labels due to invalid id.") //nolint:staticcheck // clients get this text, as from Wazuh

	// ErrSyntax is returned if a worker's agent report or a master's list of group
	// assignments can't be parsed.
	ErrSyntax = errors.New("not JSON")
)

// QueryError is returned when SQLite rejects a statement. Text is SQLite's message,
// such as "UNIQUE constraint failed: agent.id".
type QueryError struct {
	Text string
	err  error
}

// Error returns e.Text.
func (e *QueryError) Error() string { return e.Text }

// Unwrap returns the underlying SQLite error.
func (e *QueryError) Unwrap() error { return e.err }

// asQueryError wraps an SQLite error in a QueryError. Context errors pass through
// unchanged, and a closed database becomes ErrClosed.
func asQueryError(err error) error {
	var known *QueryError
	switch {
	case err == nil, errors.As(err, &known), errors.Is(err, ErrClosed),
		errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.Is(err, sqlitedb.ErrClosed):
		return fmt.Errorf("%w: %w", ErrClosed, err)
	}
	return &QueryError{Text: sqlitedb.Text(err), err: err}
}
