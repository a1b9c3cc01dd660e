package localcmd

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropNotConnected means that a message for an agent is lost, because the agent isn't connected.
	dropNotConnected = droppedinput.Reason{Name: "agent not connected"}
	// dropNotReading means that a message for an agent is lost, because the agent doesn't read from its connection.
	dropNotReading = droppedinput.Reason{Name: "agent not reading"}
	// dropMalformedResponse means that an active response at queue/alerts/ar was ignored, because the node can't
	// parse it.
	dropMalformedResponse = droppedinput.Reason{Name: "malformed response"}
	// dropUnknownAgent means that an active response was ignored, because its agent doesn't exist.
	dropUnknownAgent = droppedinput.Reason{Name: "response for unknown agent"}
	// dropMalformedPolicyRequest means that a request for an agent's policy results at queue/alerts/cfgarq was
	// ignored, because the node can't parse it.
	dropMalformedPolicyRequest = droppedinput.Reason{Name: "malformed policy request"}
)
