package node

import (
	"context"

	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/dropwatch"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/services"
)

// This file connects the questions about agents' dropped log lines to the node's role.

// watchDrops makes the listener's service ask its agents for their drops.
func (s *agentListener) watchDrops(b *base, agents dropwatch.Agents, roles *roleSwitch) {
	s.drops = &dropwatch.Watcher{Agents: agents, Report: roles.reportDrops, Log: b.taskLog("Agents")}
	s.run("agents' dropped lines", s.drops.Run)
}

// sampleAgents is an agentdrops.Sampler.
func (n *instance) sampleAgents(ctx context.Context) agentdrops.Sample {
	switch {
	case n.listen.drops != nil:
		return n.listen.drops.Sample(ctx)
	case n.plan.Of(config.ListenerService).Mode == services.External:
		return agentdrops.Sample{Unknown: "its agents connect to another program"}
	}
	return agentdrops.Sample{}
}

func (s *roleSwitch) reportDrops(ctx context.Context, r agentdrops.Report) error {
	ctx, call, err := s.enter(ctx)
	if err != nil {
		return err
	}
	defer call.done()
	return call.reportDrops(ctx, r)
}

func (s *roleRunner) dropTracker(store *ledger.Store) *agentdrops.Tracker {
	announce := func(ctx context.Context, loss agentdrops.Loss) error {
		return s.submit(ctx, dropwatch.Event(loss).Message())
	}
	return &agentdrops.Tracker{Store: store, Announce: announce}
}

func (s *roleRunner) masterDrops(_ context.Context, r *role) (rolePart, error) {
	end := &agentdrops.Master{Cluster: r.master.cluster, Sample: s.sampleAgents, Tracker: s.dropTracker(r.tables.Store(agentdrops.Table))}
	r.reportDrops = end.Report
	return rolePart{exchanges: []member.Exchange{end}, commands: []command{answered(agentdrops.Command, end.Handle)}}, nil
}

func (s *roleRunner) workerDrops(_ context.Context, r *role) (rolePart, error) {
	end := &agentdrops.Worker{Name: s.cfg.Cluster.NodeName, Sample: s.sampleAgents, Tracker: s.dropTracker(s.ownTables.Store(agentdrops.OwnTable))}
	r.reportDrops = end.Report
	return rolePart{exchanges: []member.Exchange{end}, commands: []command{answered(agentdrops.Command, end.Handle)}}, nil
}
