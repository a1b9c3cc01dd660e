package control

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropNoVersion means that an agent's start-up message was refused, because it names no version.
	dropNoVersion = droppedinput.Reason{Name: "no version"}
	// dropInvalidID means that a control message was ignored, because the agent's id in client.keys is invalid.
	dropInvalidID = droppedinput.Reason{Name: "invalid agent id"}
	// dropKeepalive means that the agent database has refused to store a keep-alive.
	dropKeepalive = droppedinput.Reason{Name: "keep-alive refused"}
	// dropStopEvent means that the event about a stopped agent is lost, because the analysis was behind.
	dropStopEvent = droppedinput.Reason{Name: "stop event lost"}
)
