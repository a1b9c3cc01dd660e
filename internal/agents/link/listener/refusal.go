package listener

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/droppedinput"
)

// refusal is the error for a refused message.
type refusal struct {
	reason Reason
	level  slog.Level
	text   string // the log line
	agent  string // the message's agent id, if that agent is registered; otherwise ""
	query  string // "id:…" or "ip:…" to pass to Config.UnknownKey; "" to skip the call
	// undecrypted is set if decryption failed. Over TCP, a second log line then names
	// the connection.
	undecrypted bool
	// holder is set if another machine is known to use the key.
	holder refusals.Place
}

// isKeyProblem reports whether the agent's key is unknown or wrong.
func (r refusal) isKeyProblem() bool { return r.reason == UnknownAgent || r.reason == WrongKey }

// Error returns the log line.
func (r refusal) Error() string { return r.text }

// Reason says why a message was refused.
type Reason uint8

// Reasons for refusing a message. They are the indexes of Statistics.Refused.
const (
	Malformed    Reason = iota // the message is malformed or corrupt
	UnknownAgent               // the id or address isn't in client.keys
	WrongAddress               // the agent isn't allowed to connect from this address
	WrongKey                   // the message was encrypted with a different key
	Repeated                   // replayed message; detected only if Config.VerifyCounters is set
	InUse                      // another connection is using the agent's key
	reasons
)

// String returns the reason in lower case.
func (r Reason) String() string { return dropReasons[r].Name }

// dropReasons holds the declaration of each Reason.
var dropReasons = [reasons]droppedinput.Reason{
	Malformed:    dropMalformed,
	UnknownAgent: dropUnknownAgent,
	WrongAddress: dropWrongAddress,
	WrongKey:     dropWrongKey,
	Repeated:     dropRepeated,
	InUse:        dropInUse,
}

// requestKey calls Config.UnknownKey if err is about a missing or wrong key.
func (l *Listener) requestKey(err error) {
	if r, isRefusal := errors.AsType[refusal](err); isRefusal && r.query != "" && l.c.UnknownKey != nil {
		l.c.UnknownKey(r.query)
	}
}

// refuse counts and logs a refused message. The last argument is the number of the TCP
// connection, or 0 for UDP.
func (l *Listener) refuse(err error, from netip.AddrPort, connection uint64) {
	var r refusal
	known := errors.As(err, &r)
	l.count.refused[r.reason].Add(1)
	if !known {
		return
	}
	sender := from.Addr().String()
	if r.agent != "" { // rate-limit the log per agent, because many agents may share an address
		sender = "agent " + r.agent + " at " + sender
	}
	l.dropped.NoteEach(r.level, dropReasons[r.reason], sender, r.text, slog.String("from", from.String()))
	if r.undecrypted && connection > 0 {
		l.undecrypted.Warn(fmt.Sprintf("Decrypt the message fail, socket %d", connection))
	}
}

// machineReasons holds the reasons for which a refused message counts as the attempt of a machine.
var machineReasons = [reasons]refusals.Reason{
	UnknownAgent: refusals.UnknownAgent,
	WrongAddress: refusals.WrongAddress,
	WrongKey:     refusals.WrongKey,
	Repeated:     refusals.OldCounter,
	InUse:        refusals.KeyInUse,
}

// noteAttempt passes a refused message to Config.Refusals, unless it is garbage or its sender may be
// an agent that works.
func (l *Listener) noteAttempt(err error, wire []byte, from netip.Addr, isUDP bool) {
	r, _ := errors.AsType[refusal](err)       // any other error has no entry in machineReasons
	sent, sealed, _ := envelope.SplitID(wire) // a malformed message fails IsSealed
	text := cmp.Or(r.agent, string(sent))
	id, invalid := agent.ParseID(text)
	reason := machineReasons[r.reason]
	isGarbage := !envelope.IsSealed(sealed) || text != "" && invalid != nil
	if reason == "" || isGarbage {
		return
	}
	if r.reason == InUse && !r.holder.Address.IsValid() {
		return // the other connection may be the sender's own
	}
	if r.reason == Repeated && isUDP && time.Since(l.Stay(text).Heard) < datagramStay {
		return // networks repeat and reorder datagrams
	}
	l.c.Refusals.Note(refusals.Attempt{
		Reason: reason, Agent: id, From: from, IsUDP: isUDP, Holder: r.holder,
	})
}
