package agentless

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropChangeCut means that the event about a change was cut. The whole change is in queue/diff.
	dropChangeCut = droppedinput.Reason{Name: "agentless change cut"}
	// dropLineCut means that a line of a script's output was cut at a carriage return or a zero byte.
	dropLineCut = droppedinput.Reason{Name: "agentless line cut"}
	// dropInfoLines means that a script has printed more than 50 INFO lines, and the rest isn't logged.
	dropInfoLines = droppedinput.Reason{Name: "agentless lines not logged"}
)
