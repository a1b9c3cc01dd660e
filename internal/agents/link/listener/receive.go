package listener

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"runtime/debug"
	"sync"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
)

// sender caches the agent that sent the previous message on a connection, so that the
// next message can skip the lookup and the address check.
type sender struct {
	agent        *agentState
	registration *registration
	byAddress    bool             // identified by address, since its messages carry no id
	counter      envelope.Counter // counter of the current message
}

// Pools for decryption. An envelope.Opener has large buffers, and thousands of
// decrypted messages may be waiting to be handled. So the decrypted text is copied to a
// buffer from textBuffers, and the Opener goes straight back to its pool.
var (
	openers     = sync.Pool{New: func() any { return new(envelope.Opener) }}
	textBuffers = sync.Pool{New: func() any { return new([]byte) }}
)

// open decrypts a message and copies its text into *text.
func open(text *[]byte, key *envelope.Key, sealed []byte) (envelope.Message, error) {
	o := openers.Get().(*envelope.Opener)
	defer openers.Put(o)
	m, err := o.Open(key, sealed)
	*text = append((*text)[:0], m.Text...)
	m.Text = *text
	return m, err
}

// recoverPanic, when deferred, logs a panic in message handling instead of crashing the
// node. Only that message and its connection are lost.
func (l *Listener) recoverPanic(from netip.AddrPort) {
	if v := recover(); v != nil {
		l.count.refused[Malformed].Add(1)
		l.dropped.Note(slog.LevelError, droppedinput.Panic, from.Addr().String(), "Panic while handling a message from an agent; the message is lost. Please report this bug.",
			slog.String("from", from.String()), slog.Any("panic", v), slog.String("stack", string(debug.Stack())))
	}
}

func badFormat(id string, a netip.Addr) refusal {
	return refusal{level: slog.LevelError, text: fmt.Sprintf("(1403): Incorrectly formatted message from agent '%s' (host '%s').", id, a)}
}

// authenticate identifies the sender of a message and decrypts it into *text. Errors
// are of type refusal.
func (l *Listener) authenticate(text *[]byte, s *sender, from netip.Addr, wire []byte) (envelope.Message, error) {
	id, sealed, err := envelope.SplitID(wire)
	if err != nil {
		return envelope.Message{}, badFormat("(unknown)", from)
	}
	version := l.keys.version.Load()
	if err := l.identify(s, id, from); err != nil {
		return envelope.Message{}, err
	}
	if len(sealed) == 0 {
		return envelope.Message{}, refusal{level: slog.LevelWarn, text: "Received message is empty"}
	}
	m, err := open(text, s.registration.key, sealed)
	if errors.Is(err, envelope.ErrKey) && l.keys.newerThan(version) {
		if err := l.identify(s, id, from); err != nil {
			return envelope.Message{}, err // the agent was removed
		}
		m, err = open(text, s.registration.key, sealed) // retry, since its key may have changed
	}
	if err != nil {
		r := s.refusal(err, id, from)
		r.undecrypted, r.agent = true, s.registration.id
		return m, r
	}
	return m, nil
}

// refusal converts an error of envelope.Open into a refusal with Wazuh's log line.
func (s *sender) refusal(err error, id []byte, from netip.Addr) refusal {
	r := s.registration
	switch {
	case errors.Is(err, envelope.ErrCompression):
		return refusal{level: slog.LevelWarn, text: fmt.Sprintf("(2202): Error uncompressing string. Message received from agent '%s' at '%s'", r.id, r.address)}
	case errors.Is(err, envelope.ErrChecksum):
		return refusal{level: slog.LevelError, text: fmt.Sprintf("(1406): Checksum mismatch. Message received from agent '%s' at '%s'.", r.id, r.address)}
	case errors.Is(err, envelope.ErrKey):
		query, at := "id:"+r.id, from.String()
		if id == nil {
			query = "ip:" + at
		}
		if errors.Is(err, envelope.ErrPadding) {
			at = r.address
		}
		return refusal{reason: WrongKey, level: slog.LevelWarn, query: query, text: fmt.Sprintf(
			"(1404): Authentication error. Wrong key or corrupt payload. Message received from agent '%s' at '%s'.", r.id, at)}
	}
	return badFormat(r.id, from)
}

// identify looks up the sending agent by id, or by source address if id is nil, and
// stores it in s. It checks client.keys for changes before refusing.
func (l *Listener) identify(s *sender, id []byte, from netip.Addr) error {
	if s.agent != nil && s.byAddress == (id == nil) && (id == nil || string(id) == s.agent.id) && s.agent.registration.Load() == s.registration {
		return nil
	}
	version := l.keys.version.Load()
	err := l.lookUp(s, id, from)
	if err != nil && l.keys.newerThan(version) {
		err = l.lookUp(s, id, from)
	}
	return err
}

func (l *Listener) lookUp(s *sender, id []byte, from netip.Addr) error {
	*s = sender{byAddress: id == nil}
	if id == nil {
		s.agent = l.keys.byAddress(from)
	} else {
		s.agent = l.keys.byID(id)
	}
	if s.agent != nil {
		s.registration = s.agent.registration.Load()
	}
	if s.registration != nil && s.registration.allowsAddress(from) {
		return nil
	}
	name, reason := "unknown", UnknownAgent
	if s.registration != nil {
		name, reason = s.registration.name, WrongAddress
	}
	*s = sender{}
	if id == nil {
		return refusal{reason: reason, level: slog.LevelWarn, query: "ip:" + from.String(), text: fmt.Sprintf(
			"(1213): Message from '%s' not allowed. Cannot find the ID of the agent. Source agent ID is unknown.", from)}
	}
	shown := logging.Quote(string(id))
	return refusal{reason: reason, level: slog.LevelWarn, query: "id:" + shown, text: fmt.Sprintf(
		"(1408): Invalid ID %s for the source ip: '%s' (name '%s').", shown, from, name)}
}

// admit checks that the agent isn't already using another connection and, if
// configured, that the message's counter is new. Errors are of type refusal.
func (l *Listener) admit(s *sender, c *conn, from netip.AddrPort, now time.Time, m envelope.Message) error {
	if err := l.checkElsewhere(s.agent, c, from, m.Counter.Number()); err != nil {
		return err
	}
	if !l.claim(s.agent, c, from, now, m) {
		return l.inUse(s, m.Counter.Number())
	}
	if c == nil || !c.isResuming {
		if err := l.counters.accept(s, m); err != nil {
			return err
		}
	}
	s.agent.markHeard(now, m.Cipher)
	l.noteMessage(s, c, now, m)
	return nil
}

// control passes a control message to the Handler, unless a newer connection of the
// agent has replaced c.
func (l *Listener) control(s *sender, c *conn, from netip.AddrPort, text []byte) {
	defer l.endHandshake(s.agent, c, from)
	if c != nil && c.replaced.Load() {
		l.count.orphaned.Add(1)
		l.dropped.Note(slog.LevelInfo, DropOutdated, "agent "+s.agent.id, "Ignored a control message from an agent's previous connection.")
		return
	}
	l.count.control.Add(1)
	if l.sendsElsewhere(s.agent, c, text) {
		s.extendStay()
		return
	}
	if bytes.HasPrefix(text, startupMark) {
		l.arrive(s)
	}
	p := (&link{conn: c, remote: from}).peer(s.registration)
	s.agent.controlMu.Lock()
	defer s.agent.controlMu.Unlock()
	l.handler.Control(p, text)
}
