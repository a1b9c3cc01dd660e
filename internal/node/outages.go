package node

import (
	"context"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/outage"
	"testudo/internal/installation/config"
)

// uptime records when the node analyses events.
type uptime struct {
	service
	record *outage.Uptime // nil if the analysis is external
}

func newUptime(b *base, isUp, isStopWanted func() bool) *uptime {
	s := new(uptime)
	if !b.plan.Embeds(config.AnalysisService) {
		return s
	}
	s.record = outage.OpenUptime(outage.UptimeConfig{
		Home:        b.home,
		IsUp:        isUp,
		IsStopping:  isStopWanted,
		NewestAlert: func(from, until time.Time) time.Time { return alertcoverage.NewestAlert(b.cfg.Home, from, until) },
		Log:         b.taskLog("Health"),
	})
	s.run("uptime", s.record.Run)
	return s
}

// isUp reports whether the embedded analysis works. A master that only serves the cluster counts as
// up, so that its downtimes end and are compared with those of its workers.
func (n *instance) isUp() bool {
	if n.disks.IsHung() {
		return false
	}
	return n.analyser().IsAnalysing() || n.needsNoRuleset() && n.roles.latest().master != nil
}

// masterOutages builds the record of the periods in which no node analysed events.
func (s *roleRunner) masterOutages(ctx context.Context, r *role) (rolePart, error) {
	m := r.master
	m.outages = outage.OpenMaster(ctx, outage.MasterConfig{
		Uptime:      s.uptime,
		Tables:      r.tables,
		Cluster:     m.cluster,
		Clock:       s.clock,
		Predecessor: func() string { return m.coverage.Predecessor() }, // a later part sets m.coverage
		Submit:      s.submit,
		Log:         s.taskLog("Health"),
	})
	return rolePart{lateTasks: []task{{"outages", m.outages.Run}}}, nil
}

func (s *roleRunner) workerOutages(context.Context, *role) (rolePart, error) {
	return rolePart{exchanges: []member.Exchange{outage.Worker{Uptime: s.uptime}}}, nil
}
