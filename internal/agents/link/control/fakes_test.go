package control

import (
	"context"
	"sync"
	"testing"

	"testudo/internal/agents/link/listener"
)

// run runs a Handler until stop is called or the test ends.
func run(t testing.TB, h *Handler) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- h.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// fakeSender records the messages sent to agents.
type fakeSender struct {
	mu       sync.Mutex
	messages []string
	gone     map[string]bool // agents without a connection
	err      error
}

func (l *fakeSender) Reply(_ listener.Peer, message []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.messages = append(l.messages, string(message))
	}
	return l.err
}

func (l *fakeSender) IsCurrent(p listener.Peer) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.gone[p.ID]
}

func (l *fakeSender) take() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	messages := l.messages
	l.messages = nil
	return messages
}

// fakeEvents records the events submitted to the analysis engine.
type fakeEvents struct {
	mu     sync.Mutex
	events []string
}

func (e *fakeEvents) Submit(_ context.Context, event []byte) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.events = append(e.events, string(event))
	return nil
}

func (e *fakeEvents) take() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	events := e.events
	e.events = nil
	return events
}
