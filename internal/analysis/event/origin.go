package event

import (
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
)

// Origin identifies the agent of a remembered event. Its lower half is the agent's id plus 1. Its
// upper half is the hash of the name, because the id may pass to another agent.
type Origin uint64

// UnknownOrigin stands for an agent that wasn't recorded, or for several agents.
const UnknownOrigin Origin = 0

// NewOrigin returns the Origin of an agent, or UnknownOrigin if the id is invalid.
func NewOrigin(idText string, name agent.NameHash) Origin {
	id, err := agent.ParseID(idText)
	if err != nil {
		return UnknownOrigin
	}
	if id == agent.Manager { // it has the names of all nodes and devices
		name = 0
	}
	return Origin(name)<<32 | (Origin(id) + 1)
}

// ParseOrigin reverses Origin.Append. It returns UnknownOrigin for an invalid text.
func ParseOrigin(text string) Origin {
	id, digits, hasName := strings.Cut(text, "/")
	if !hasName {
		return NewOrigin(id, 0)
	}
	name, err := strconv.ParseUint(digits, 16, 32)
	if err != nil {
		return UnknownOrigin
	}
	return NewOrigin(id, agent.NameHash(name))
}

// Origin returns the Origin of the event's agent.
func (e *Event) Origin() Origin { return NewOrigin(e.AgentID, agent.HashName(e.Hostname)) }

// ID returns the agent's id. o must not be UnknownOrigin.
func (o Origin) ID() agent.ID { return agent.ID(uint32(o) - 1) }

// Name returns the hash of the agent's name, or 0 if o has no name.
func (o Origin) Name() agent.NameHash { return agent.NameHash(o >> 32) }

// Append appends a text such as "002/bf9cf968". Without a name it appends only the id, and for
// UnknownOrigin "?".
func (o Origin) Append(dst []byte) []byte {
	if o == UnknownOrigin {
		return append(dst, '?')
	}
	id := uint64(o.ID())
	for limit := uint64(100); limit > max(id, 1); limit /= 10 {
		dst = append(dst, '0')
	}
	dst = strconv.AppendUint(dst, id, 10)
	if o.Name() == 0 {
		return dst
	}
	dst = append(dst, '/')
	return strconv.AppendUint(dst, uint64(o.Name()), 16)
}
