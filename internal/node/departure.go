package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/departure"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/identity"
)

// This file lets an ephemeral worker leave its cluster when it stops.

// masterDepartures builds the master's end of the departures of ephemeral workers.
func (s *roleRunner) masterDepartures(_ context.Context, r *role) (rolePart, error) {
	m := r.master
	end := &departure.Master{
		Register: m.authority, Alerts: m.coverage, Absent: m.cluster.Absent, Left: s.audit.left, Log: s.log,
		Release: func(name string) { m.member.Release(name) },
		Forget: func(ctx context.Context, name string) (bool, error) {
			outcome, err := s.forgetWorker(ctx, m, name)
			return outcome != health.StillConnected, err
		},
	}
	return rolePart{exchanges: []member.Exchange{end}, lateTasks: []task{{"ephemeral workers", end.Run}}}, nil
}

func (s *roleRunner) workerDepartures(context.Context, *role) (rolePart, error) {
	return rolePart{exchanges: []member.Exchange{&s.leaving}}, nil
}

// obstacles implements health.MasterConfig.Ephemeral.
func (m *masterRole) obstacles() map[string]string {
	obstacles := map[string]string{}
	for name, w := range m.authority.Ephemerals() {
		obstacles[name] = w.Obstacle
	}
	return obstacles
}

// newDeparture returns the steps of leaving. Late: they use n.notify, n.analysis and n.listen.
func (n *instance) newDeparture() *departure.Steps {
	return &departure.Steps{Node: departure.Node{
		Identity: n.identity, Master: &n.runner.leaving, Log: n.log,
		Unanalysed: n.unanalysed, CloseAlerts: n.closeAlerts, MarkLeft: n.markLeft, WatchAgents: n.watchAgents,
		Undelivered: func(until time.Time) []forward.Unfinished { return n.notify.pool.Finish(until) },
	}}
}

// atStop returns a service that runs step when the node stops: after the services that were built
// later, and before the earlier ones.
func atStop(name string, step func(context.Context)) *service {
	s := new(service)
	s.run(name, func(ctx context.Context) error {
		<-ctx.Done()
		step(context.WithoutCancel(ctx))
		return nil
	})
	return s
}

func (n *instance) Leave() {
	if n.isWorker() && !n.gate.IsRevoked() {
		n.departure.Begin()
	}
}

// whyNotReadyUnlessLeaving is like whyNotReady, but doesn't blame a leaving worker for its closed ports.
func (n *instance) whyNotReadyUnlessLeaving() string {
	if n.departure.IsUnderWay() {
		return ""
	}
	return n.whyNotReady()
}

func (n *instance) unanalysed() int {
	if n.analyser() == nil {
		return 0
	}
	spool := n.analyser().Spool().Statistics()
	return max(spool.Waiting, spool.Unfinished)
}

// closeAlerts implements departure.Node.CloseAlerts.
func (n *instance) closeAlerts() error {
	cfg := n.current()
	const century = 100 * 365 * 24 * time.Hour // an alert's time may come from a wrong clock
	switch {
	case n.analyser() == nil:
		return errors.New("another program analyses its events")
	case !cfg.Analysis.JSONAlerts:
		return errors.New("<jsonout_output> is off, so no bucket has its alerts")
	case !bucketout.SettingsOf(cfg).IsOn() && alertcoverage.HasAlertsBefore(cfg.Home, time.Now().Add(century)):
		return errors.New("it has no bucket, so its alerts exist only on its disk")
	}
	if err := n.notify.pool.CloseMirrors(forward.Finished); err != nil {
		return fmt.Errorf("it couldn't finish its uploads: %w", err)
	}
	n.functions.catalogue.Seal()
	return nil
}

// markLeft implements departure.Node.MarkLeft.
func (n *instance) markLeft(ctx context.Context, key identity.Fingerprint) error {
	set := bucketout.SettingsOf(n.current())
	if !set.IsOn() {
		return nil
	}
	store, err := set.OpenStore()
	if err != nil {
		return err
	}
	defer store.Close()
	return alertbucket.MarkLeft(ctx, store, set.Node, string(key))
}

// watchAgents implements departure.Node.WatchAgents.
func (n *instance) watchAgents() (staying func() int) {
	if n.db.moves == nil || n.listen.listener == nil {
		return func() int { return 0 }
	}
	var ids []agent.ID
	n.listen.listener.Activities(func(a listener.Activity) bool {
		if id, err := agent.ParseID(a.ID); err == nil {
			ids = append(ids, id)
		}
		return true
	})
	return func() int {
		ids = slices.DeleteFunc(ids, n.db.moves.keeper.HasLeft)
		return len(ids)
	}
}

// revoked returns the nodes whose identity has ended, and whose name no other node has taken.
func (m *masterRole) revoked() map[string]bool {
	revoked := m.authority.Former()
	for _, name := range m.sharedKey.Users() {
		delete(revoked, name)
	}
	return revoked
}

// isFormer returns roster.Sources.IsFormer. It uses only tables that a restore keeps. The alert coverage
// also knows the nodes without an identity, and the revoked nodes that the register has dropped.
func (m *masterRole) isFormer(ctx context.Context) func(name string) bool {
	revoked := m.revoked()
	keyUsers := m.sharedKey.Users()
	return func(name string) bool {
		mayConnect := m.authority.HasIssued(name) || slices.Contains(keyUsers, name)
		return revoked[name] || !mayConnect && m.coverage.HadLeft(ctx, name)
	}
}
