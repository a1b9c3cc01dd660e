package event

import "strconv"

// Origin identifies the agent of a remembered event in four bytes. It is the agent's id plus 1.
type Origin uint32

// UnknownOrigin stands for an agent that wasn't recorded, or for several agents.
const UnknownOrigin Origin = 0

// Origin returns the Origin of the event's agent.
func (e *Event) Origin() Origin {
	id, err := strconv.ParseUint(e.AgentID, 10, 31)
	if err != nil {
		return UnknownOrigin
	}
	return Origin(id + 1)
}

// Append appends the agent's id with at least three digits, or "?" for UnknownOrigin.
func (o Origin) Append(dst []byte) []byte {
	if o == UnknownOrigin {
		return append(dst, '?')
	}
	id := uint64(o - 1)
	for limit := uint64(100); limit > max(id, 1); limit /= 10 {
		dst = append(dst, '0')
	}
	return strconv.AppendUint(dst, id, 10)
}
