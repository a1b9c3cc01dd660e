package eventsocket

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropTooLong means that an event was cut to the size that the external analysis takes.
	dropTooLong = droppedinput.Reason{Name: "event too long"}
)
