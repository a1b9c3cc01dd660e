package node

import (
	"context"
	"strings"
	"time"

	"testudo/internal/api/functions"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/healthalert"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/logging"
)

// masterHealth builds the master's verdict on the cluster: for status, doctor and the web UI, and for
// its alerts. It also answers "ctl forget".
func (s *roleRunner) masterHealth(_ context.Context, r *role) (rolePart, error) {
	m := r.master
	m.diagnosis = health.NewMaster(s.diagnosisConfig(r))
	r.view = s.functions.viewOf(r, &clusterview.MasterConfig{Workers: m.workers, Absent: m.absent, Reports: m.diagnosis.All}, nil)

	takeover := healthalert.Takeover{SawLoss: s.lostMaster.Load()}
	if own := s.election.controller.Replica(); own != nil {
		takeover.Changes = own.Status().Changes
	}
	alert := func(ctx context.Context) error {
		return healthalert.WatchCluster(ctx, s.alarmConfig(r.tables, s.submit), takeover, m.diagnosis.Round)
	}
	return rolePart{
		exchanges: []member.Exchange{m.diagnosis},
		lateTasks: []task{{"alerts about the cluster", alert}},
		commands:  []command{{health.Command.Spec(), m.diagnosis.Ask}, {health.ForgetCommand.Spec(), m.diagnosis.Forget}},
		functions: []functions.Part{r.view},
	}, nil
}

func (s *roleRunner) diagnosisConfig(r *role) health.MasterConfig {
	m := r.master
	return health.MasterConfig{
		Cluster:     m.cluster,
		Snapshot:    m.nodes.Snapshot,
		LeftOut:     m.files.LeftOut,
		Health:      r.health,
		Recheck:     s.recheck,
		TakesAgents: s.welcomesAgents,
		Silence:     s.cfg.Intervals.Master.MaxAllowedTimeWithoutKeepAlive,
		Started:     time.Now(),
		Identity:    s.identity,
		Components:  s.metrics,
		Registry:    func() health.Registry { return m.member },
		Revoke:      func(ctx context.Context, name string) (identity.Role, error) { return s.revoke(ctx, m, name) },
		Forget: func(ctx context.Context, name string) (outcome health.Outcome, err error) {
			err = m.coverage.Forget(ctx, func() (err error) {
				outcome, err = s.forgetWorker(ctx, m, name)
				return err
			})
			if err == nil && outcome == health.Forgotten {
				s.log.Info("Forgot node " + logging.Quote(name) + " at an operator's request.")
			}
			return outcome, err
		},
		GoneWith:  m.coverage.GoneWith,
		Ephemeral: m.obstacles,
		Clock:     s.clock,
		Remark:    func() string { return strings.TrimSpace(m.coverage.Remark() + " " + m.authority.Remark()) },
	}
}

// forgetWorker deletes the records of a node that isn't connected.
func (s *roleRunner) forgetWorker(ctx context.Context, m *masterRole, name string) (health.Outcome, error) {
	outcome, err := s.files.roster.Forget(ctx, m.member, m.files, name)
	if err != nil || outcome == health.StillConnected {
		return outcome, err
	}
	if known, err := m.sharedKey.Forget(ctx, name); known { // also a worker that only an earlier master has seen
		return health.Forgotten, err
	}
	return outcome, nil
}

// workerHealth builds a worker's report on itself, and its view of the cluster.
func (s *roleRunner) workerHealth(_ context.Context, r *role) (rolePart, error) {
	w := r.worker
	c := health.WorkerConfig{
		Name:        s.cfg.Cluster.NodeName,
		Link:        w.link,
		InStep:      w.files.Ready,
		Health:      r.health,
		Recheck:     s.recheck,
		TakesAgents: s.welcomesAgents,
		Started:     time.Now(),
		Components:  s.metrics,
		NodeHealth:  r.clusterHealth,
		Clock:       s.clock,
	}
	if s.cfg.CanEnrol() {
		c.Enrolment, c.IsPortOpen = w.enrolments, func() bool { return opensEnrolPort(s.current()) }
	}
	w.diagnosis = health.NewWorker(c)
	masterIsTestudo := func() bool { return w.requests.MasterIsTestudo() }
	r.view = s.functions.viewOf(r, nil, &clusterview.WorkerConfig{Link: w.link, MasterIsTestudo: masterIsTestudo})
	return rolePart{
		exchanges: []member.Exchange{w.diagnosis},
		commands:  []command{{health.Command.Spec(), w.diagnosis.Ask}, {health.ForgetCommand.Spec(), w.diagnosis.Forget}},
		functions: []functions.Part{r.view},
	}, nil
}
