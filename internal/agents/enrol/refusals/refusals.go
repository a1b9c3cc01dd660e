package refusals

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/agent"
)

const (
	// maxMachines limits the machines that a node tells apart, for each reason.
	maxMachines = 128
	// maxAddresses limits the addresses of one machine.
	maxAddresses = 3
	// maxText limits a name or a detail, in bytes. It is the length of the longest valid name.
	maxText = 128
	// memory is how long a machine is remembered after its last attempt.
	memory = 10 * time.Minute
)

// Reason says why a machine was refused. The values are part of the names of conditions.
type Reason string

// The reasons of the enrolment port.
const (
	NameInUse        Reason = "name-in-use"
	AddressInUse     Reason = "address-in-use"
	InvalidName      Reason = "invalid-name"
	InvalidAddress   Reason = "invalid-address"
	InvalidGroup     Reason = "invalid-group"
	WrongPassword    Reason = "wrong-password"
	UnwantedPassword Reason = "unwanted-password"
	BadCertificate   Reason = "certificate"
	NoKey            Reason = "no-key" // the master is away, doesn't enrol agents, or has failed
)

// The reasons of the agents' port. TooNew applies to both ports.
const (
	UnknownAgent Reason = "unknown-agent"
	WrongKey     Reason = "wrong-key"
	WrongAddress Reason = "wrong-address"
	OldCounter   Reason = "old-counter"
	KeyInUse     Reason = "key-in-use"
	NoRoom       Reason = "no-room"
	TooNew       Reason = "too-new"
)

// Machine identifies a refused machine by what it claims to be, because a load balancer may hide
// its address.
type Machine struct {
	Reason Reason `json:"reason"`
	Enrols bool   `json:"enrols,omitempty"` // it has asked for a key
	Name   string `json:"name,omitempty"`
	// Agent is the id that the machine has sent. If it enrols, Agent is the id that has its name, or 0.
	Agent   agent.ID   `json:"agent,omitempty"`
	Address netip.Addr `json:"address,omitzero"` // set only for a machine without a name and an id
}

// Place says from where an agent is connected, and to which node.
type Place struct {
	Node    string     `json:"node"` // "" for the node that reports it
	Address netip.Addr `json:"address"`
}

// Obstacle holds the details of a refusal. Each reason uses only some of the fields.
type Obstacle struct {
	Detail string   `json:"detail,omitempty"` // such as the version or the groups; a peer's text
	Owner  agent.ID `json:"owner,omitempty"`  // the agent that has the name or the address
	Holder Place    `json:"holder,omitzero"`  // the connection that uses the key
}

// Entry sums up the refusals of one machine.
type Entry struct {
	Machine   Machine      `json:"machine"`
	Obstacle               // of the last attempt
	Addresses []netip.Addr `json:"addresses"` // the latest first
	// FormerName is the name of a removed agent, if it had been connected to the node.
	FormerName string `json:"former_name,omitempty"`
	// IsRest marks the overflow entry, which counts all machines for which the table had no room. Machine is then
	// the latest of them.
	IsRest bool `json:"rest,omitempty"`

	Tries int           `json:"tries"`
	Age   time.Duration `json:"age"`  // since the first attempt
	Idle  time.Duration `json:"idle"` // since the last attempt

	nodes []string // the nodes that have refused the machine; set by a Judge
}

// span returns for how long the machine has been trying.
func (e *Entry) span() time.Duration { return e.Age - e.Idle }

// pause returns the average time between the machine's attempts.
func (e *Entry) pause() time.Duration { return e.span() / time.Duration(max(e.Tries-1, 1)) }

// Enrolment says that a machine has recently got a key.
type Enrolment struct {
	Address netip.Addr    `json:"address"`
	Age     time.Duration `json:"age"`
}

// Report is the content of a node's Table.
type Report struct {
	Entries    []Entry     `json:"entries,omitempty"`
	Enrolments []Enrolment `json:"enrolments,omitempty"`
}

// joinAddresses returns a new list with the first maxAddresses distinct addresses of both lists.
func joinAddresses(newer, older []netip.Addr) (joined []netip.Addr) {
	for _, a := range slices.Concat(newer, older) {
		a = a.WithZone("")
		if len(joined) < maxAddresses && !slices.Contains(joined, a) {
			joined = append(joined, a)
		}
	}
	return joined
}

// clip returns a copy of a peer's text that is valid UTF-8, and has at most maxText bytes.
func clip(text string) string {
	return strings.Clone(strings.ToValidUTF8(text[:min(len(text), maxText)], "?"))
}
