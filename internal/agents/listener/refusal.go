package listener

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"

	"testudo/internal/platform/logging"
)

// refusal is why a message isn't accepted.
type refusal struct {
	reason Reason
	level  slog.Level
	text   string // the line of the log
	query  string // for Config.UnknownKey; "" for none
	// undecrypted refusals over TCP have a second line, which names the connection.
	undecrypted bool
}

// isForKey tells whether the agent has to enrol again.
func (r refusal) isForKey() bool { return r.reason == UnknownAgent || r.reason == WrongKey }

// Error is the line of the log.
func (r refusal) Error() string { return r.text }

// Reason is why messages are refused.
type Reason uint8

// Reasons, as Statistics count them.
const (
	Malformed    Reason = iota // or damaged
	UnknownAgent               // client.keys doesn't have the id, or the address
	WrongAddress               // the agent may not connect from there
	WrongKey                   // the message was encrypted with another key
	Repeated                   // its counter isn't new, if counters are verified
	InUse                      // another connection has the agent's key
	reasons
)

// String is the reason in lower case.
func (r Reason) String() string {
	return [...]string{"malformed", "unknown agent", "wrong address", "wrong key", "repeated", "in use"}[r]
}

// refusalLogs has a rate-limited logger for each Reason, so that a port scanner's garbage
// doesn't hide the line about an agent with a wrong key.
type refusalLogs [reasons]*slog.Logger

func newRefusalLogs(log *slog.Logger) (logs refusalLogs) {
	for reason := range logs {
		logs[reason] = logging.Limited(log)
	}
	return logs
}

// requestKey tells Config.UnknownKey of a message without a matching key.
func (l *Listener) requestKey(err error) {
	if r, isRefusal := errors.AsType[refusal](err); isRefusal && r.query != "" && l.c.UnknownKey != nil {
		l.c.UnknownKey(r.query)
	}
}

// refuse counts and reports a message that isn't accepted. connection is 0 for UDP.
func (l *Listener) refuse(err error, from netip.AddrPort, connection uint64) {
	var r refusal
	known := errors.As(err, &r)
	if r.isForKey() {
		l.keyRefusal.Store(&r.text)
	}
	l.count.refused[r.reason].Add(1)
	if !known {
		return
	}
	log := l.refusals[r.reason]
	log.Log(context.Background(), r.level, r.text, slog.String("from", from.String()))
	if r.undecrypted && connection > 0 {
		log.Warn(fmt.Sprintf("Decrypt the message fail, socket %d", connection))
	}
}
