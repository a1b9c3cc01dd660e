// Package fanout carries the exchanges in which an operator's command reaches the master from
// any node, and the master then asks its workers for their states. All messages are JSON.
package fanout

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

const (
	// MaxRequest limits the bytes of a request.
	MaxRequest = 1 << 10
	// MaxState limits the bytes of a worker's state.
	MaxState = 64 << 10
	// stateTime is how long the master waits for a worker's state.
	stateTime = 3 * time.Second
	// maxRelayed is how many requests of one worker the master answers at a time.
	maxRelayed = 8
)

// Protocol names the messages of one exchange.
type Protocol struct {
	Feature     string
	Command     string // from a local program, through its node, to the master
	NodeCommand string // from the master to a worker, which replies with its state
}

// Parse decodes a request.
func Parse[R any](payload []byte) (request R, err error) {
	if len(payload) > MaxRequest {
		return request, fmt.Errorf("a request of %d bytes is too long", len(payload))
	}
	if err := json.Unmarshal(payload, &request); err != nil {
		return request, fmt.Errorf("read the request: %w", err)
	}
	return request, nil
}

// Ask sends a request to a worker, and decodes the reply into state. Otherwise it returns why the
// worker doesn't know the exchange, or why it gave no state; state may then be partly set.
func (p Protocol) Ask(ctx context.Context, s *session.Session, request, state any) (unsupported, unknown string) {
	if unsupported = p.whyUnsupported(s); unsupported != "" {
		return unsupported, ""
	}
	ctx, cancel := context.WithTimeout(ctx, stateTime)
	defer cancel()
	text, _ := json.Marshal(request) // can't fail
	send := Sender(s, p.NodeCommand, MaxState)
	answer, err := send(ctx, text)
	if err == nil {
		err = json.Unmarshal(answer, state)
	}
	if err != nil {
		return "", logging.Quote(err.Error())
	}
	return "", ""
}

func (p Protocol) whyUnsupported(s *session.Session) string {
	switch {
	case !s.PeerIsTestudo():
		return "it runs Wazuh"
	case !s.PeerHas(p.Feature):
		return "it runs an older Testudo"
	}
	return ""
}

// Master tracks the master's sessions. The zero value is ready to use.
type Master struct {
	workers Peers[session.Session]
}

// Offer does the work of member.Exchange. answer handles the commands that the worker passes on.
func (m *Master) Offer(p Protocol, s *session.Session, mux *session.Mux, answer operator.Handler) func(context.Context) {
	mux.Offer(p.Feature)
	HandleSlow(mux, p.Command, MaxRequest, answer)
	return func(ctx context.Context) {
		remove := m.workers.Add(s.Name(), s)
		defer remove()
		<-ctx.Done()
	}
}

// Workers returns the sessions of the connected workers, by name.
func (m *Master) Workers() map[string]*session.Session { return m.workers.All() }

// Worker tracks a worker's session with its master. The zero value is ready to use.
type Worker struct {
	master atomic.Pointer[session.Session]
}

// Offer does the work of member.Exchange. answer handles the master's requests, and returns the
// worker's state.
func (w *Worker) Offer(p Protocol, s *session.Session, mux *session.Mux, answer func(payload []byte) ([]byte, error)) func(context.Context) {
	mux.Offer(p.Feature)
	mux.Handle(p.NodeCommand, func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
		state, err := answer(payload)
		return session.OK(state), err
	})
	return w.Track(s)
}

// Track returns a task that remembers s as the master's session until that ends.
func (w *Worker) Track(s *session.Session) func(context.Context) {
	return func(ctx context.Context) {
		w.master.Store(s)
		<-ctx.Done()
		w.master.CompareAndSwap(s, nil)
	}
}

// Master returns the session with the master, or nil.
func (w *Worker) Master() *session.Session { return w.master.Load() }

// WhyAlone returns why Relay can't work, or "" if it can.
func (w *Worker) WhyAlone(p Protocol) string {
	switch s := w.master.Load(); {
	case s == nil:
		return "it isn't connected to a master"
	case p.whyUnsupported(s) != "":
		return "its master runs Wazuh or an older Testudo"
	}
	return ""
}

// Relay passes a local program's command on to the master.
func (w *Worker) Relay(ctx context.Context, p Protocol, payload []byte) ([]byte, error) {
	switch s := w.master.Load(); {
	case s == nil:
		return nil, errcode.New(errcode.NotConnected, nil)
	case !s.PeerHas(p.Feature):
		return nil, operator.Unknown(p.Command)
	default:
		return s.Request(ctx, p.Command, payload)
	}
}
