package unixsock

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropTooLong means that a connection to a local socket was closed, because its message is too long.
	dropTooLong = droppedinput.Reason{Name: "local message too long"}
	// dropIncomplete means that a connection to a local socket ended within a message, which is lost.
	dropIncomplete = droppedinput.Reason{Name: "local message incomplete"}
	// dropTooSlow means that a connection to a local socket was closed, because the program reads or writes too
	// slowly.
	dropTooSlow = droppedinput.Reason{Name: "local program too slow"}
	// dropFailed means that a connection to a local socket failed with another error.
	dropFailed = droppedinput.Reason{Name: "local connection failed"}
)
