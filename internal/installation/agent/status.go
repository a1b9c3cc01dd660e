package agent

// Status is the state of an agent's connection (docs/internals/agentdb.md#globaldb).
type Status string

// The four states. A newly registered agent is NeverConnected. It is Pending from its
// first contact until its first keep-alive.
const (
	Pending        Status = "pending"
	NeverConnected Status = "never_connected"
	Active         Status = "active"
	Disconnected   Status = "disconnected"
)

// Statuses returns the four states in display order.
func Statuses() []Status { return []Status{Active, Pending, Disconnected, NeverConnected} }

// Valid reports whether s is one of the four states.
func (s Status) Valid() bool {
	switch s {
	case Pending, NeverConnected, Active, Disconnected:
		return true
	default:
		return false
	}
}
