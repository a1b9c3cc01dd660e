package drops

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/sorted"
)

// Master is the master's end of the exchange.
type Master struct {
	Name   string
	Sample Sampler
	Book   *Book

	calls fanout.Master
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	fanout.HandleSlow(mux, reportCommand, maxReportBytes, func(ctx context.Context, payload []byte) ([]byte, error) {
		var r Report
		if err := json.Unmarshal(payload, &r); err != nil {
			return nil, fmt.Errorf("read the report: %w", err)
		}
		return []byte("Thanks"), m.Book.enter(ctx, s.Name(), r)
	})
	return m.calls.Offer(protocol, s, mux, operator.Handle(Command, m.Handle))
}

// Report announces the new drops of one of the master's own agents.
func (m *Master) Report(ctx context.Context, r Report) error { return m.Book.enter(ctx, m.Name, r) }

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, r Request) (Survey, error) {
	workers := m.calls.Workers()
	names := append([]string{m.Name}, sorted.Keys(workers)...)
	names = slices.DeleteFunc(names, func(name string) bool { return r.Node != "" && name != r.Node })

	samples := make([]Sample, len(names))
	var asking sync.WaitGroup
	for i, name := range names {
		sample := m.Sample
		if name != m.Name {
			sample = samplerAt(workers[name])
		}
		asking.Go(func() { samples[i] = sample.of(ctx, name) })
	}
	asking.Wait()
	return Survey{Nodes: samples}, nil
}

func samplerAt(worker *session.Session) Sampler {
	return func(ctx context.Context) (s Sample) {
		unsupported, unknown := protocol.Ask(ctx, worker, Request{}, &s)
		switch {
		case unsupported+unknown != "":
			return Sample{Unknown: unsupported + unknown}
		case len(s.Risks) > s.Answered, s.Answered > s.Asked, s.Asked > min(s.Connected, SampleSize):
			return Sample{Unknown: "its counts are impossible"}
		}
		return s
	}
}
