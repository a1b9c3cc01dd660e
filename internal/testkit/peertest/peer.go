package peertest

import (
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/transport/wire"
)

// Peer is a fake cluster node that reads and writes raw frames. Its methods fail the
// test on errors, unless documented otherwise.
type Peer struct {
	T    *testing.T
	Conn net.Conn
	Key  *wire.Key
	Dec  *wire.Decoder
	Last uint32       // frame counter of the last request sent
	Held []wire.Frame // frames that arrived while Ask was waiting; Request returns them first
}

// New returns a Peer on conn, and closes conn when the test ends.
func New(t *testing.T, conn net.Conn) *Peer {
	p := &Peer{T: t, Conn: conn, Last: 1000}
	p.UseKey(NewKey(t, Key))
	t.Cleanup(p.Close)
	return p
}

// UseKey switches to another key for both directions.
func (p *Peer) UseKey(key *wire.Key) {
	p.Key, p.Dec = key, wire.NewDecoder(p.Conn, key, wire.DefaultLimits())
}

// Close closes the connection.
func (p *Peer) Close() { _ = p.Conn.Close() }

// Raw writes b to the connection without framing.
func (p *Peer) Raw(b []byte) {
	p.T.Helper()
	if _, err := p.Conn.Write(b); err != nil {
		p.T.Fatalf("peer writes: %v", err)
	}
}

// Trickle writes b in the background, one byte at a time with the given pause in
// between. It closes the returned channel when it is done or a write fails.
func (p *Peer) Trickle(b []byte, pause time.Duration) (stopped <-chan struct{}) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := range b {
			if _, err := p.Conn.Write(b[i : i+1]); err != nil {
				return
			}
			time.Sleep(pause)
		}
	}()
	return done
}

// Frame returns an encoded and encrypted frame.
func (p *Peer) Frame(counter uint32, command, payload string) []byte {
	b, err := wire.AppendFrame(nil, p.Key, wire.Frame{Counter: counter, Command: command, Payload: []byte(payload)})
	if err != nil {
		panic(err) // can only be a mistake in the test
	}
	return b
}

// Send writes a frame.
func (p *Peer) Send(counter uint32, command, payload string) {
	p.T.Helper()
	p.Raw(p.Frame(counter, command, payload))
}

// Try is like Send, but returns the error instead of failing the test.
func (p *Peer) Try(counter uint32, command, payload string) error {
	_, err := p.Conn.Write(p.Frame(counter, command, payload))
	return err
}

// Next reads a frame.
func (p *Peer) Next() wire.Frame {
	p.T.Helper()
	f, err := p.Dec.Next()
	if err != nil {
		p.T.Fatalf("peer reads: %v", err)
	}
	return f
}

// IsReply reports whether command is a reply rather than a request.
func IsReply(command string) bool {
	return command == "ok" || command == "err" || command == "ok-m" || command == "ok-c"
}

// Ask sends a request and returns the reply. Other frames that arrive meanwhile are
// queued for [Peer.Request] and [Peer.Expect].
func (p *Peer) Ask(command, payload string) (name, text string) {
	p.T.Helper()
	p.Last++
	p.Send(p.Last, command, payload)
	for {
		f := p.Next()
		if f.Counter == p.Last && IsReply(f.Command) {
			return f.Command, string(f.Payload)
		}
		p.Held = append(p.Held, f)
	}
}

// OK sends a request and returns the reply's text. It fails the test unless the reply
// is "ok".
func (p *Peer) OK(command, payload string) string {
	p.T.Helper()
	name, text := p.Ask(command, payload)
	if !strings.HasPrefix(name, "ok") {
		p.T.Fatalf("%s %.60q was answered %s %q", command, payload, name, text)
	}
	return text
}

// Refused sends a request and expects an "err" reply that contains want. A mismatch
// fails the test but doesn't stop it.
func (p *Peer) Refused(command, payload, want string) {
	p.T.Helper()
	name, text := p.Ask(command, payload)
	if name != "err" || !strings.Contains(text, want) {
		p.T.Errorf("%s %.60q was answered %s %.300q, want err with %q", command, payload, name, text, want)
	}
}

// Request returns the next request from the other end, starting with any that arrived
// while Ask was waiting.
func (p *Peer) Request() (f wire.Frame) {
	p.T.Helper()
	if len(p.Held) == 0 {
		return p.Next()
	}
	f, p.Held = p.Held[0], p.Held[1:]
	return f
}

// Expect returns the next request, and fails the test if it has a different command.
func (p *Peer) Expect(command string) wire.Frame {
	p.T.Helper()
	f := p.Request()
	if f.Command != command {
		p.T.Fatalf("got %s %.100q, want %s", f.Command, f.Payload, command)
	}
	return f
}

// Reply waits for a request with the given command and answers it with the reply
// command "name" and the payload "text".
func (p *Peer) Reply(command, name, text string) wire.Frame {
	p.T.Helper()
	f := p.Expect(command)
	p.Send(f.Counter, name, text)
	return f
}

// Quiet fails the test if a frame arrives or the connection ends within d.
func (p *Peer) Quiet(d time.Duration) {
	p.T.Helper()
	_ = p.Conn.SetReadDeadline(time.Now().Add(d))
	defer func() { _ = p.Conn.SetReadDeadline(time.Time{}) }()
	if f, err := p.Dec.Next(); !errors.Is(err, os.ErrDeadlineExceeded) {
		p.T.Fatalf("got %s %.100q, %v; want silence", f.Command, f.Payload, err)
	}
}

// WantClosed fails the test if another frame arrives before the connection ends.
func (p *Peer) WantClosed() {
	p.T.Helper()
	if f, err := p.Dec.Next(); err == nil {
		p.T.Fatalf("got %s %.100q, want the end of the connection", f.Command, f.Payload)
	}
}
