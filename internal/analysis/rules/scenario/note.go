package scenario

import (
	"slices"

	"testudo/internal/analysis/rules/frequency"
)

// Kind is the type of a Note. The numbers are stored, and sent to other nodes.
type Kind uint8

// The kinds of notes.
const (
	Failure Kind = iota
	Success
	Report  // a rule has reported the client's guessing
	Excuse  // like Report, but a silence has hidden the alert
	BreakIn // a rule has reported this login
	Further // a failure that only prolongs a reported attack
	Hearsay // like Report, but the master knows the attack, and reports its break-ins
	KindCount
)

// IsReport reports whether a note of this kind begins an attack.
func (k Kind) IsReport() bool { return k == Report || k == Excuse || k == Hearsay }

// Note records one login of a client, or an alert about its logins.
type Note struct {
	frequency.Event // only a failure has more than its times

	// These are hashes.
	Client  uint64
	Host    uint64 // the agent or the device
	Account uint64 // 0 if the line names none, or a report concerns several

	// Products is a Bloom filter with the decoder of a failure, or the decoders that a scenario has
	// counted for its report.
	Products uint64

	Times int // the failures for which the line stands
	Kind  Kind

	// For a report.
	IsSlow     bool     // faster guessing is another attack
	IsEcho     bool     // the rule has counted lines that usually only repeat others
	Pause      int64    // seconds without a failure that end the attack
	OtherHosts []uint64 // further hosts whose failures the rule has counted too; at most MaxHosts
}

// MaxHosts bounds Note.OtherHosts.
const MaxHosts = 16

// Concerns reports whether a report has counted failures at a host.
func (n *Note) Concerns(host uint64) bool {
	return n.Host == host || slices.Contains(n.OtherHosts, host)
}

// forgives reports whether a login shows that a failure was a typing error.
func (n *Note) forgives(failure Note) bool {
	return failure.Account == n.Account && !n.Moment().Precedes(failure.Moment())
}

// explains reports whether a report stands for a failure, which then counts no more.
func (n *Note) explains(failure Note) bool {
	return n.Concerns(failure.Host) && (n.IsSlow || n.Moment().Distance(failure.Moment()) <= max(reminder, n.Pause))
}
