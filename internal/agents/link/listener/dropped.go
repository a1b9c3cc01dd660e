package listener

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropMalformed means that a message at the port for agents was refused, because it is damaged or its sender
	// isn't an agent.
	dropMalformed = droppedinput.Reason{Name: "malformed"}
	// dropUnknownAgent means that a message was refused, because client.keys has no key for its id or address
	// (docs/get-logs-in.md#find-out-why-an-agent-is-refused).
	dropUnknownAgent = droppedinput.Reason{Name: "unknown agent"}
	// dropWrongAddress means that a message was refused, because the agent's key is for another address.
	dropWrongAddress = droppedinput.Reason{Name: "wrong address"}
	// dropWrongKey means that a message was refused, because it is encrypted with another key than the agent's.
	dropWrongKey = droppedinput.Reason{Name: "wrong key"}
	// dropRepeated means that a message was refused as a replay, with remoted.verify_msg_id.
	dropRepeated = droppedinput.Reason{Name: "repeated"}
	// dropInUse means that a message was refused, because another connection uses the agent's key
	// (docs/reference/agents.md#two-machines-with-one-key).
	dropInUse = droppedinput.Reason{Name: "in use"}
	// dropIncomplete means that an agent's connection ended within a message, which is lost.
	dropIncomplete = droppedinput.Reason{Name: "incomplete message"}
	// dropQueueFull means that an agent's event over UDP is lost, because it couldn't wait for the analysis
	// (docs/get-logs-in.md#limits).
	dropQueueFull = droppedinput.Reason{Name: "queue full"}
	// dropRejected means that agents' events are lost, because the analysis has rejected them.
	dropRejected = droppedinput.Reason{Name: "event rejected"}
	// dropStopping means that agents' events are lost, because the node stopped while the analysis was behind. A
	// connection's backlog counts once.
	dropStopping = droppedinput.Reason{Name: "node stopping"}
	// dropZeroByte means that an event was cut at a zero byte, as happens to logs in UTF-16.
	dropZeroByte = droppedinput.Reason{Name: "zero byte"}
	// dropMalformedEvent means that an event is lost, because it isn't in the format of events.
	dropMalformedEvent = droppedinput.Reason{Name: "malformed event"}
	// DropOutdated means that a control message from an agent's previous connection was ignored. That is normal when
	// an agent reconnects.
	DropOutdated = droppedinput.Reason{Name: "outdated control message"}
	// DropMalformedControl means that an agent's control message was ignored, because the node can't parse it.
	DropMalformedControl = droppedinput.Reason{Name: "malformed control message"}
)
