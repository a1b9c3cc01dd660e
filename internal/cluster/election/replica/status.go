package replica

import (
	"slices"
	"strings"
	"time"
)

// State is a node's role in the election.
type State string

// The states that a node can have in the election.
const (
	StateJoining   State = "joining"   // not a member yet, or copying the ledger again
	StateStandby   State = "standby"   // a member that isn't the master
	StateCandidate State = "candidate" // asking for votes
	StateMaster    State = "master"    // elected, and holds the lease
	StateWitness   State = "witness"   // a member that never becomes the master
	StateRemoved   State = "removed"   // removed by an operator
)

// Status describes the master-eligible nodes as one of them sees them.
type Status struct {
	Name    string `json:"name"`
	State   State  `json:"state"`
	Lineage uint64 `json:"lineage"` // starts at 1 and grows with each forced promotion; 0 while joining
	// Term increases with each election. It isn't reset when a new lineage starts.
	Term uint64 `json:"term"`
	// Timeout is the election's timeout in force, in seconds. It exceeds the configured one
	// while members stall or answer late.
	Timeout float64 `json:"election_timeout_seconds,omitempty"`

	// Master and MasterAddress are empty while this node knows of no master.
	Master        string    `json:"master,omitempty"`
	MasterAddress string    `json:"master_address,omitempty"`
	Since         time.Time `json:"since,omitzero"`    // when the master took over, or when it was lost
	Reason        string    `json:"reason,omitempty"`  // why the master last changed
	Changes       []Change  `json:"changes,omitempty"` // the last changes of master, the oldest first

	// Majority is true while this node is in contact with a majority of the voters,
	// directly or through the master.
	Majority bool     `json:"majority"`
	Members  []Member `json:"members"` // sorted by name

	Problem string `json:"problem,omitempty"` // why this node can't join or be elected
	Removed bool   `json:"removed,omitempty"` // the node stays a plain worker until Replica.Rejoin
	// Suspended is set while the node doesn't vote, because its log may be a copy.
	Suspended bool `json:"suspended,omitempty"`
	// OthersLed is set if this node follows no master, although a node that answers it does.
	OthersLed bool `json:"others_led,omitempty"`
}

// IsLeftOut reports whether this node has no master for a local reason: it hasn't joined
// yet, or a problem keeps it from following a reachable master.
func (s Status) IsLeftOut() bool {
	leads := func(m Member) bool { return m.State == StateMaster }
	return s.Master == "" && (s.State == StateJoining || s.Problem != "" && slices.ContainsFunc(s.Members, leads))
}

// Change records that a node became the master.
type Change struct {
	Time   time.Time `json:"time"` // by the new master's clock
	Term   uint64    `json:"term"`
	Master string    `json:"master"`
	Reason string    `json:"reason"`
}

// Parts of a Change's reason that mark it as planned. Nodes of all releases use the same words.
const (
	byOperator = "an operator "
	wasStopped = " was stopped"
	wasRemoved = " was removed"
)

// IsPlanned reports whether an operator has caused the change.
func (c Change) IsPlanned() bool {
	return strings.HasPrefix(c.Reason, byOperator) ||
		strings.HasSuffix(c.Reason, wasStopped) ||
		strings.HasSuffix(c.Reason, wasRemoved)
}

// Member describes one master-eligible node or witness.
type Member struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
	Witness bool   `json:"witness,omitempty"`

	// The remaining fields are filled in only for this node itself, on the master, and by
	// Replica.Survey. State is empty if they are unknown or the member doesn't answer.
	State       State     `json:"state,omitempty"`
	Reachable   bool      `json:"reachable"`
	Lineage     uint64    `json:"lineage,omitempty"`
	Term        uint64    `json:"term,omitempty"`
	LastTerm    uint64    `json:"last_term,omitempty"`   // the term of its newest log entry
	LastIndex   uint64    `json:"last_index,omitempty"`  // the index of its newest log entry
	Lag         uint64    `json:"lag"`                   // number of entries that it is behind the newest known log
	LastContact time.Time `json:"last_contact,omitzero"` // when the member last had contact with a master
	Problem     string    `json:"problem,omitempty"`     // why it can't join or be elected
	NotReady    string    `json:"not_ready,omitempty"`   // why it can't do its work, although it answers
	MovedTo     string    `json:"moved_to,omitempty"`    // its new address, until a master has admitted it there

	Ailment Ailment `json:"-"`
}

// Ailment is a member's critical condition; the zero value is none. It reaches the master even if the
// member can't connect as a worker, as when its disk has hung since it was the master.
type Ailment struct{ Name, Title, Detail, Remedy string }

// Trouble returns why a member that answers isn't well, or "" if it is.
func (m Member) Trouble() string {
	if m.Problem == "" && m.NotReady != "" {
		return "not ready: " + m.NotReady
	}
	return m.Problem
}

// Member returns the member with the given name.
func (s Status) Member(name string) (Member, bool) {
	for _, m := range s.Members {
		if m.Name == name {
			return m, true
		}
	}
	return Member{}, false
}
