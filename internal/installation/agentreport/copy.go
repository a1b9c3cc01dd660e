package agentreport

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"testudo/internal/installation/agent"
)

// The values of status_code that say why an agent is disconnected
// (docs/internals/agentdb.md#agents).
const (
	CodeStopped = 3 // the agent has announced its stop
	CodeSilent  = 4 // it has timed out
	CodeReset   = 5 // its node has restarted
)

// NoTime stands for a time that is NULL. It is before every other time.
const NoTime = math.MinInt64

// Alert says whether the event "Agent disconnected" has been sent about an agent's current silence.
type Alert uint8

// The values of Alert.
const (
	NoAlert   Alert = iota // the agent isn't silent, or another program has noticed its silence
	AlertOwed              // the master must send the event, unless the agent returns in time
	AlertSent
)

// Connection holds the values of an agent that change often. Its times are Unix times, or NoTime.
type Connection struct {
	Status                    agent.Status
	Keepalive, DisconnectedAt int64
	Code                      int32
	Alert                     Alert
}

// IsConnected reports whether the agent is active or pending.
func (c Connection) IsConnected() bool { return c.Status == agent.Active || c.Status == agent.Pending }

// IsSilent reports whether the agent is disconnected without having announced that.
func (c Connection) IsSilent() bool {
	return c.Status == agent.Disconnected && (c.Code == CodeSilent || c.Code == CodeReset)
}

// HasStopped reports whether the agent has announced its stop.
func (c Connection) HasStopped() bool { return c.Status == agent.Disconnected && c.Code == CodeStopped }

// Covers reports whether c has raised its alert, and other would raise the same one again: its
// node hasn't heard from the agent since c became disconnected.
func (c Connection) Covers(other Connection) bool {
	mayAlert := other.Alert != AlertSent && (other.IsConnected() || other.IsSilent())
	isSameSilence := other.Keepalive == c.Keepalive || other.Keepalive < c.DisconnectedAt
	return c.Alert == AlertSent && mayAlert && isSameSilence
}

// Supersedes reports whether c is certainly later than other
// (docs/internals/agent-sync.md#which-state-wins).
func (c Connection) Supersedes(other Connection) bool {
	switch {
	case c.Covers(other):
		return true
	case other.Covers(c):
		return false
	case c.Keepalive != other.Keepalive:
		return c.Keepalive > other.Keepalive
	case c.HasStopped(): // within one second, the agent may have started again
		return !other.HasStopped() && c.DisconnectedAt > c.Keepalive
	}
	return other.IsSilent() && c.Code == other.Code && c.Alert > other.Alert
}

// Shifted returns c for a clock that is ahead by the given seconds.
func (c Connection) Shifted(seconds int64) Connection {
	if c.Keepalive > 0 {
		c.Keepalive += seconds
	}
	if c.DisconnectedAt > 0 {
		c.DisconnectedAt += seconds
	}
	return c
}

// Copy is an agent's state as one node passes it to another
// (docs/internals/agent-sync.md#copies-of-the-states).
type Copy struct {
	ID agent.ID
	Connection
	Key         uint64 // hash of the agent's key; it tells apart the agents that have had this id
	Description uint64 // hash of its node, address, version and system
	Fingerprint uint64 // changes with every column of Row that Connection lacks; 0 if unknown
	Row         []byte // the agent as an object of agent-info; empty unless the receiver needs it
}

// BlockSize is the number of ids in a Block.
const BlockSize = 256

// BlockOf returns the first id of an agent's block.
func BlockOf(id agent.ID) agent.ID { return id &^ (BlockSize - 1) }

// Block is a range of ids whose states are compared together.
type Block struct {
	First   agent.ID
	Version uint32 // changes with each of its agents; it has a meaning only in one process
}

// Outcome lists the agents whose copies a worker hasn't stored.
type Outcome struct {
	NeedRow []agent.ID // the copy must come with its Row
	NotYet  []agent.ID // the worker lacks the agent's key, or is about to report the agent
	Newer   []agent.ID // the worker knows a later state
}

// copySize is the size of an encoded Copy without its Row.
const copySize = 54

// copyStatuses gives each status its number in an encoded Copy.
var copyStatuses = []agent.Status{agent.NeverConnected, agent.Pending, agent.Active, agent.Disconnected}

// AppendCopies appends the encoded copies to dst.
func AppendCopies(dst []byte, copies ...Copy) []byte {
	order := binary.BigEndian
	for _, c := range copies {
		dst = order.AppendUint32(dst, uint32(c.ID))
		dst = append(dst, byte(slices.Index(copyStatuses, c.Status)), byte(c.Alert))
		dst = order.AppendUint32(dst, uint32(c.Code))
		dst = order.AppendUint64(dst, uint64(c.Keepalive))
		dst = order.AppendUint64(dst, uint64(c.DisconnectedAt))
		dst = order.AppendUint64(dst, c.Key)
		dst = order.AppendUint64(dst, c.Description)
		dst = order.AppendUint64(dst, c.Fingerprint)
		dst = order.AppendUint32(dst, uint32(len(c.Row)))
		dst = append(dst, c.Row...)
	}
	return dst
}

// MaxCopies is the most copies that ParseCopies accepts.
const MaxCopies = 8 * BlockSize

var errCopies = errors.New("the agents' states are malformed or too many")

// ParseCopies decodes the result of AppendCopies. The rows point into data.
func ParseCopies(data []byte) (copies []Copy, err error) {
	order := binary.BigEndian
	for len(data) > 0 {
		if len(data) < copySize || len(copies) == MaxCopies {
			return nil, errCopies
		}
		id := agent.ID(order.Uint32(data))
		status := int(data[4])
		alert := Alert(data[5])
		end := copySize + int64(order.Uint32(data[50:]))
		if id <= agent.Manager || status >= len(copyStatuses) || alert > AlertSent || end > int64(len(data)) {
			return nil, errCopies
		}
		copies = append(copies, Copy{
			ID: id,
			Connection: Connection{
				Status:         copyStatuses[status],
				Alert:          alert,
				Code:           int32(order.Uint32(data[6:])),
				Keepalive:      int64(order.Uint64(data[10:])),
				DisconnectedAt: int64(order.Uint64(data[18:])),
			},
			Key:         order.Uint64(data[26:]),
			Description: order.Uint64(data[34:]),
			Fingerprint: order.Uint64(data[42:]),
			Row:         data[copySize:end],
		})
		data = data[end:]
	}
	return copies, nil
}
