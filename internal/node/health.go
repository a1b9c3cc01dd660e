package node

import (
	"context"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/healthalert"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/preflight"
	"testudo/internal/node/selfcheck"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/diskwatch"
)

// newHealth builds the node's checks of itself, and its own alerts. isStopWanted reports whether the
// node stops at an operator's request, rather than because of an error.
func newHealth(b *base, roles *roleSwitch, events events, whyNotReady func() string, isStopWanted func() bool) *service {
	s := new(service)
	b.checks = selfcheck.New(selfcheck.Config{
		Settings:    b.withCurrentKey,
		Unread:      func() []string { return b.restarts.State().Unread },
		WhyNotReady: whyNotReady,
		Obstacles:   preflight.Obstacles,
		Enrolment:   roles.openEnrolment,
		Identity:    b.identity,
		Notifier:    b.notifier,
		Health:      b.health,
	})
	s.show(snapshotOf("", func() statusview.Exposure { return statusview.Exposure{Settings: b.current()} }))
	s.show(snapshotOf("", b.checks.Forecast))
	s.run("reserve of disk space", func(ctx context.Context) error {
		return diskreserve.Keep(ctx, b.cfg.Home, b.taskLog("Health"))
	})
	s.run("checks", b.checks.Run)
	round := func(ctx context.Context) (health.Assessment, health.Duty) {
		r := roles.latest() // only once, because the role can change at any time
		if r.worker != nil {
			return r.worker.diagnosis.Round(ctx)
		}
		return r.master.diagnosis.Own(), health.Duty{}
	}
	s.run("own alerts", func(ctx context.Context) error {
		return healthalert.WatchNode(ctx, b.alarmConfig(b.ownTables, events.Submit), round)
	})
	s.run("farewell", func(ctx context.Context) error {
		<-ctx.Done()
		if isStopWanted() {
			roles.latest().announceStop(context.WithoutCancel(ctx))
		}
		return nil
	})
	return s
}

// recheck brings the results of the node's checks up to date, unless a disk doesn't answer.
func (b *base) recheck() { b.recheckGuard.Do(b.disks, diskwatch.Moment, b.checks.Check) }

func (b *base) alarmConfig(tables *ledger.Tables, submit func(context.Context, []byte) error) healthalert.Config {
	return healthalert.Config{Tables: tables, Submit: submit, Log: b.taskLog("Health")}
}

// noteParting remembers how this node's last master has left.
func (s *roleRunner) noteParting(p member.Parting) {
	if p != member.NeverMet {
		s.lostMaster.Store(p != member.Announced)
	}
}

// announceStop tells the role's peers that the node stops on purpose.
func (r *role) announceStop(ctx context.Context) {
	if r.master != nil {
		r.master.coverage.Flush(ctx)
		r.master.member.AnnounceStop(ctx)
	} else {
		r.worker.coverage.Flush(ctx)
		r.worker.member.AnnounceStop(ctx)
	}
}

// reports returns the reports on all nodes, as this role knows them.
func (r *role) reports(ctx context.Context) []health.Report {
	if r.master != nil {
		return r.master.diagnosis.Reports(ctx)
	}
	return r.worker.diagnosis.Reports(ctx)
}
