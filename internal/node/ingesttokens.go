package node

import (
	"context"
	"errors"

	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/ingesttoken"
)

// newSenders builds this node's copy of the senders' tokens.
func newSenders(b *base, counts func() map[string]httpinput.Counts) ingesttoken.Node {
	return ingesttoken.Node{Table: ingesttoken.NewTable(), Counts: counts, Log: b.taskLog("Senders")}
}

// masterTokens builds the master's end of the exchange of the senders' tokens.
func (s *roleRunner) masterTokens(ctx context.Context, r *role) (rolePart, error) {
	end, err := ingesttoken.NewMaster(ctx, ingesttoken.MasterConfig{Node: s.senders, Cluster: r.master.cluster, Tables: r.tables})
	if err != nil {
		return rolePart{}, err
	}
	return rolePart{
		exchanges: []member.Exchange{end},
		tasks:     []task{{"senders", end.Run}},
		commands:  []command{answered(ingesttoken.Command, end.Handle)},
	}, nil
}

func (s *roleRunner) workerTokens(ctx context.Context, r *role) (rolePart, error) {
	return rolePart{
		exchanges: []member.Exchange{ingesttoken.NewWorker(ctx, s.senders, r.tables)},
		commands:  []command{leftToMaster(ingesttoken.Command)},
	}, nil
}

// httpInput takes logs at the port of the HTTP API.
type httpInput struct {
	service
	input *httpinput.Input
}

func newHTTPInput(b *base, tokens *ingesttoken.Table, to *analysis, gate *startGate) *httpInput {
	identify := func(ctx context.Context, token string) (httpinput.Sender, error) {
		if gate.IsRevoked() { // it no longer learns of removed tokens, and no search finds its alerts
			return httpinput.Sender{}, errors.New("this node has left its cluster; send to another node")
		}
		sender, err := tokens.Identify(ctx, token)
		if err == nil && b.diskVerdict.Load().Refuses {
			return sender, errDiskHangs
		}
		return sender, err
	}
	b.metrics.Declare(httpinput.Metrics)
	cfg := httpinput.Config{Identify: identify, Health: b.health, Metrics: b.metrics, Log: b.taskLog("Senders")}
	if to.analyser != nil {
		cfg.Spool = to.analyser.Spool()
	}
	s := &httpInput{input: httpinput.New(cfg)}
	s.run("HTTP input", s.input.Run)
	return s
}
