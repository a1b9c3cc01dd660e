package agentdrops

import (
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
)

// Master is the master's end of the exchange.
type Master struct {
	Cluster *fanout.Cluster
	Sample  Sampler
	Tracker *Tracker
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	fanout.HandleSlow(mux, reportCommand, maxReportBytes, func(ctx context.Context, payload []byte) ([]byte, error) {
		var r Report
		if err := json.Unmarshal(payload, &r); err != nil {
			return nil, fmt.Errorf("read the report: %w", err)
		}
		return []byte("Thanks"), m.Tracker.enter(ctx, s.Name(), r)
	})
	protocol.Serve(mux, operator.Handle(Command, m.Handle))
	return nil
}

// Report announces the new drops of one of the master's own agents.
func (m *Master) Report(ctx context.Context, r Report) error {
	return m.Tracker.enter(ctx, m.Cluster.Self, r)
}

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, r Request) (Survey, error) {
	samples, gaps := fanout.Ask(ctx, m.Cluster, fanout.Question[Sample]{
		Feature: protocol.Feature,
		Only:    fanout.Named(r.Node),
		Own:     func(ctx context.Context) (Sample, error) { return m.Sample.of(ctx, m.Cluster.Self), nil },
		Worker:  askWorker,
	})
	for _, gap := range gaps {
		samples[gap.Node] = Sample{Node: gap.Node, Unknown: gap.Detail}
	}
	return Survey{Nodes: fanout.InOrder(m.Cluster, samples)}, nil
}

func askWorker(ctx context.Context, worker *session.Session) (Sample, error) {
	s, err := fanout.Call(ctx, worker, nodeCommand, Request{}, fanout.MaxState)
	isImpossible := len(s.Risks) > s.Answered || s.Answered > s.Asked || s.Asked > min(s.Connected, SampleSize)
	if err == nil && isImpossible {
		err = fmt.Errorf("%w: its counts are impossible", fanout.ErrMalformed)
	}
	s.Node = worker.Name()
	return s, err
}
