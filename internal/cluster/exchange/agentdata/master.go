package agentdata

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lifecycle"
)

// Master is the master's end.
type Master struct {
	cluster *fanout.Cluster
	answer  Answer

	mu        sync.Mutex
	disturbed time.Time // when a node last came, went or was absent
}

// NewMaster returns the master's end. answer gives the master's own replies.
func NewMaster(cluster *fanout.Cluster, answer Answer) *Master {
	return &Master{cluster: cluster, answer: answer, disturbed: time.Now()}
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
		m.disturb(time.Now())
		<-ctx.Done()
		m.disturb(time.Now())
	}
}

func (m *Master) disturb(at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.disturbed = at
}

// calm returns the value for Roll.Calm.
func (m *Master) calm() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return max(0, time.Since(m.disturbed))
}

// Run watches for absent nodes until ctx ends, so that Roll.Calm excludes a node's absence even
// after the node has been forgotten.
func (m *Master) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, time.Second) {
		if len(m.cluster.Absent()) > 0 {
			m.disturb(time.Now().Add(time.Second))
		}
	}
	return nil
}

// Ask sends the master's own question to its workers.
func (m *Master) Ask(ctx context.Context, q Question) (Roll, error) {
	return m.ask(ctx, m.cluster.Self, q)
}

// ask returns an error only if the question is for one node.
func (m *Master) ask(ctx context.Context, asker string, q Question) (Roll, error) {
	calm := m.calm()
	timeout, maxBytes := q.limits()
	isNamed := fanout.Named(q.Node)
	replies, gaps := fanout.Ask(ctx, m.cluster, fanout.Question[json.RawMessage]{
		Feature: feature,
		Timeout: timeout,
		Only:    func(node string) bool { return node != asker && isNamed(node) },
		Own: func(ctx context.Context) (json.RawMessage, error) {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			reply, err := m.answer(ctx, q.Request)
			if err != nil {
				return nil, err
			}
			return reply, checkReply(reply, maxBytes)
		},
		Worker: func(ctx context.Context, s *session.Session) (json.RawMessage, error) {
			reply, err := s.Request(ctx, command, q.Request)
			if err != nil {
				return nil, err
			}
			return reply, checkReply(reply, maxBytes)
		},
	})

	roll := Roll{Replies: replies}
	switch {
	case q.Node == "" && len(gaps) == 0:
		roll.Calm = calm
	case q.Node == "":
		roll.Absent = slices.ContainsFunc(gaps, func(g fanout.Gap) bool { return !g.IsUnsupported() })
	case len(gaps) > 0:
		return roll, errors.New(gaps[0].Detail)
	case len(replies) == 0: // the cluster has no such node
		return roll, fanout.ErrAbsent
	}
	return roll, nil
}

func checkReply(reply []byte, maxBytes int) error {
	switch {
	case len(reply) > maxBytes:
		return fanout.ErrTooLong
	case !json.Valid(reply):
		return fanout.ErrMalformed
	}
	return nil
}
