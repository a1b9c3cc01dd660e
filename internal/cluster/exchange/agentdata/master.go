package agentdata

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lifecycle"
)

// Master is the master's end.
type Master struct {
	name     string
	answer   Answer
	isAbsent func() bool

	mu        sync.Mutex
	workers   map[string]*session.Session
	disturbed time.Time // when a node last came, went or was absent
}

// NewMaster returns the end of the master with this name. isAbsent reports whether an expected
// node isn't connected.
func NewMaster(name string, answer Answer, isAbsent func() bool) *Master {
	return &Master{
		name:      name,
		answer:    answer,
		isAbsent:  isAbsent,
		workers:   map[string]*session.Session{},
		disturbed: time.Now(),
	}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	relay := func(ctx context.Context, payload []byte) ([]byte, error) {
		var q Question
		if err := json.Unmarshal(payload, &q); err != nil {
			return nil, fmt.Errorf("read the question: %w", err)
		}
		roll, err := m.ask(ctx, s.Name(), q)
		if err != nil {
			return nil, err
		}
		return json.Marshal(roll)
	}
	mux.HandleLate(command, session.InBackground(maxRelayed, maxRequest, relay))

	return func(ctx context.Context) {
		m.mu.Lock()
		m.workers[s.Name()] = s
		m.disturbed = time.Now()
		m.mu.Unlock()

		<-ctx.Done()

		m.mu.Lock()
		defer m.mu.Unlock()
		m.disturbed = time.Now()
		if m.workers[s.Name()] == s {
			delete(m.workers, s.Name())
		}
	}
}

// Run watches for absent nodes until ctx ends, so that Roll.Calm excludes a node's absence even
// after the node has been forgotten.
func (m *Master) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, time.Second) {
		if m.isAbsent() {
			m.mu.Lock()
			m.disturbed = time.Now().Add(time.Second)
			m.mu.Unlock()
		}
	}
	return nil
}

// Ask sends the master's own question to its workers.
func (m *Master) Ask(ctx context.Context, q Question) (Roll, error) { return m.ask(ctx, m.name, q) }

// nodes returns the nodes that can reply, and the value for Roll.Calm.
func (m *Master) nodes() (nodes map[string]Answer, calm time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	nodes = map[string]Answer{m.name: m.answer}
	calm = max(0, time.Since(m.disturbed))
	for name, s := range m.workers {
		if !s.PeerHas(feature) {
			calm = 0
			continue
		}
		nodes[name] = func(ctx context.Context, request []byte) ([]byte, error) {
			return s.Request(ctx, command, request)
		}
	}
	return nodes, calm
}

// ask returns an error only if the question is for one node.
func (m *Master) ask(ctx context.Context, asker string, q Question) (Roll, error) {
	nodes, calm := m.nodes()
	delete(nodes, asker)
	if q.Node != "" {
		reply, err := q.sendTo(ctx, nodes[q.Node])
		return Roll{Replies: map[string]json.RawMessage{q.Node: reply}}, err
	}

	roll := Roll{Replies: map[string]json.RawMessage{}}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for name, node := range nodes {
		asking.Go(func() {
			if reply, err := q.sendTo(ctx, node); err == nil {
				mu.Lock()
				defer mu.Unlock()
				roll.Replies[name] = reply
			}
		})
	}
	asking.Wait()

	roll.Absent = len(roll.Replies) < len(nodes) || m.isAbsent()
	if !roll.Absent {
		roll.Calm = calm
	}
	return roll, nil
}

// sendTo sends the request to a node, which is nil if it isn't connected.
func (q Question) sendTo(ctx context.Context, node Answer) ([]byte, error) {
	if node == nil {
		return nil, errors.New("the node isn't connected")
	}
	timeout, maxBytes := q.limits()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	reply, err := node(ctx, q.Request)
	if err == nil && (len(reply) > maxBytes || !json.Valid(reply)) {
		return nil, errors.New("the node's reply is too long or malformed")
	}
	return reply, err
}
