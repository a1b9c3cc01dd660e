package node

import (
	"context"

	"testudo/internal/cluster/exchange/drops"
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

// sampleAgents is a drops.Sampler.
func (n *instance) sampleAgents(ctx context.Context) drops.Sample {
	switch {
	case n.listen.drops != nil:
		return n.listen.drops.Sample(ctx)
	case n.plan.Of(config.ListenerService).Mode == services.External:
		return drops.Sample{Unknown: "its agents connect to another program"}
	}
	return drops.Sample{}
}

func (s *roleSwitch) reportDrops(ctx context.Context, r drops.Report) error {
	ctx, call, err := s.enter(ctx)
	if err != nil {
		return err
	}
	defer call.done()
	return call.reportDrops(ctx, r)
}

func (s *roleRunner) dropTracker(store *ledger.Store) *drops.Tracker {
	announce := func(ctx context.Context, loss drops.Loss) error {
		return s.submit(ctx, dropwatch.Event(loss).Message())
	}
	return &drops.Tracker{Store: store, Announce: announce}
}

func (s *roleRunner) masterDrops(_ context.Context, r *role) (rolePart, error) {
	end := &drops.Master{Cluster: r.master.cluster, Sample: s.sampleAgents, Tracker: s.dropTracker(r.tables.Store(drops.Table))}
	r.reportDrops = end.Report
	return rolePart{exchanges: []member.Exchange{end}, commands: []command{answered(drops.Command, end.Handle)}}, nil
}

func (s *roleRunner) workerDrops(_ context.Context, r *role) (rolePart, error) {
	end := &drops.Worker{Name: s.cfg.Cluster.NodeName, Sample: s.sampleAgents, Tracker: s.dropTracker(s.ownTables.Store(drops.OwnTable))}
	r.reportDrops = end.Report
	return rolePart{exchanges: []member.Exchange{end}, commands: []command{answered(drops.Command, end.Handle)}}, nil
}
