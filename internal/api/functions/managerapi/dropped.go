package managerapi

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropEventTooLong means that an event of POST /events was refused, because it is too long.
	dropEventTooLong = droppedinput.Reason{Name: "API event too long"}
	// dropEventUnsent means that an event of POST /events didn't reach the analysis. The answer says so.
	dropEventUnsent = droppedinput.Reason{Name: "API event not sent"}
)
