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

	// ErrSync is returned by Sync when the table or operation is unknown, the record
	// isn't a JSON object, a value has the wrong type, or a constraint is violated. The
	// wdb socket reports it as a plain "err".
	ErrSync = errors.New("inventory record refused")

	// ErrClosed is returned once Close has begun.
	ErrClosed = errors.New("inventory is closed")
)
