package request

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropLateAnswer means that an agent's answer was ignored, because no request waits for it any more. That is
	// normal for a slow agent.
	dropLateAnswer = droppedinput.Reason{Name: "late answer"}
)
