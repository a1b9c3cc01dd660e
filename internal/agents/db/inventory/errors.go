package inventory

import "errors"

var (
	// ErrQuery is returned when a statement is invalid SQL, names an unknown table or
	// column, violates a constraint, accesses another file or times out. The wdb socket
	// reports it as "Cannot execute SQL query".
	ErrQuery = errors.New("statement cannot be executed")

	// ErrWriteRefused is returned by SQL for a statement that would write while
	// Options.Writable is not set.
	ErrWriteRefused = errors.New("statement would write, which the configuration does not allow")

	// ErrOpen is returned when an agent's database can't be opened or created.
	ErrOpen = errors.New("database of the agent cannot be opened")

	// ErrNoAgent is returned for an agent that isn't registered.
	ErrNoAgent = errors.New("agent not found")

	// ErrClosed is returned once Close has begun.
	ErrClosed = errors.New("inventory is closed")

	errReadOnly    = errors.New("database is from a later release or can't be upgraded")
	errOverwritten = errors.New("database was overwritten by another program")
)
