package control

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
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

// fakeStore is an in-memory Store, Files and Groups that records its calls.
type fakeStore struct {
	mu      sync.Mutex
	err     error         // returned by the database methods
	slow    time.Duration // how long Assign takes
	unknown bool          // if set, lookups behave as if the agent had no row yet
	broken  agent.ID      // UpdateData panics for this agent
	groups  map[agent.ID]string
	sums    map[string]string
	calls   []string
}

func (m *fakeStore) note(format string, args ...any) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err == nil {
		m.calls = append(m.calls, fmt.Sprintf(format, args...))
	}
	return m.err
}

func (m *fakeStore) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.err = err
}

func (m *fakeStore) take() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	calls := m.calls
	m.calls = nil
	return calls
}

func (m *fakeStore) AgentState(_ context.Context, id agent.ID, _ string) (agentdb.AgentState, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return agentdb.AgentState{Known: !m.unknown, Groups: m.groups[id], UpToDate: true}, m.err
}

func (m *fakeStore) UpdateSeen(_ context.Context, agents []agentdb.Seen, _ string) error {
	ids := make([]agent.ID, len(agents))
	for i, seen := range agents {
		ids[i] = seen.ID
	}
	return m.note("seen %v", ids)
}
func (m *fakeStore) UpdateData(_ context.Context, d agentdb.Data) error {
	if d.ID == m.broken {
		panic("a mistake")
	}
	return m.note("%v is %s, files %s", d.ID, *d.OSUname, *d.GroupConfigStatus)
}
func (m *fakeStore) UpdateKeepalive(_ context.Context, id agent.ID, status, _ string) error {
	return m.note("%v %s", id, status)
}
func (m *fakeStore) UpdateArrival(_ context.Context, id agent.ID, node, _ string) error {
	return m.note("%v at %s", id, node)
}
func (m *fakeStore) UpdateConnectionStatus(_ context.Context, id agent.ID, status, _ string, code int64) error {
	return m.note("%v %s %d", id, status, code)
}
func (m *fakeStore) UpdateStatusCode(_ context.Context, id agent.ID, code int64, _ string, version *string) error {
	return m.note("%v code %d %s", id, code, orEmpty(version))
}

func (m *fakeStore) ResetConnectionsAt(context.Context, string, string) error { return nil }

func (m *fakeStore) Sum(groups string) (string, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	sum, ok := m.sums[groups]
	return sum, ok
}
func (m *fakeStore) Push(to listener.Peer, groups string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.calls = append(m.calls, "push "+groups+" to "+to.ID)
}
func (m *fakeStore) Stop(string) {}

func (m *fakeStore) Assign(_ context.Context, id agent.ID, _ string) (string, error) {
	time.Sleep(m.slow)
	return agent.DefaultGroup, m.note("%v gets a group", id)
}
