// Package fanout asks all nodes of a cluster (docs/internals/extensions.md#asking-all-nodes). An
// operator's command reaches the master from any node. The master calls Ask, which returns an answer
// or a Gap for each node that its Cluster expects. All messages are JSON.
package fanout

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

const (
	// MaxRequest limits the bytes of a request.
	MaxRequest = 1 << 10
	// MaxState limits the bytes of a worker's state.
	MaxState = 64 << 10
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

// Serve offers the feature on the master. answer handles the commands that the worker passes on.
func (p Protocol) Serve(mux *session.Mux, answer operator.Handler) {
	mux.Offer(p.Feature)
	HandleSlow(mux, p.Command, MaxRequest, answer)
}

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
	case !s.PeerHas(p.Feature):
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
