package node

import (
	"context"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/link/control"
	"testudo/internal/cluster/exchange/agentcopy"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/feature/openenrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// This file has the parts of a worker that deal with agents.

// workerEnrolment builds the registrar, which forwards enrolment requests to the master. Its tasks
// stop before the connection closes.
func (s *roleRunner) workerEnrolment(_ context.Context, r *role) (p rolePart, _ error) {
	w := r.worker
	w.enrolments = w.daemons.NewWatch()
	w.groups = &control.WorkerGroups{Ask: w.daemons.Ask}
	if !s.cfg.CanEnrol() {
		return p, nil
	}
	w.keys = keystore.OpenLocal(s.home, s.keys)
	w.keys.Log = s.taskLog("Enrolment")
	if s.election.controller.Replica() != nil {
		options := keystore.Options{Table: s.keys, Log: s.taskLog("Enrolment")}
		p.lateTasks = []task{{"edited keys", keystore.KeepEdits(s.home, options, r.hasFiles)}}
	}
	masterRestricts := func() bool { return w.daemons.PeerHas(session.FeatureOpen) }
	r.openEnrolment = func() status.Conditions {
		cfg := s.current()
		if !cfg.IsEnrolmentOpen() || cfg.Auth.OpenConfirmed || !w.isConnected() || masterRestricts() {
			return nil
		}
		return openenrolment.Conditions(cfg.Cluster.NodeName)
	}
	forwarder := registrar.NewWorker(registrar.WorkerConfig{
		Ask: w.enrolments.Ask, NextMaster: w.daemons.NextMaster, Learn: w.learnKey,
		MasterHolds:     func() bool { return w.daemons.PeerHas(session.FeatureEnrol) },
		MasterRestricts: masterRestricts, Keys: w.keys, Changed: s.audit.enrolled,
		Confirmations: s.confirmations, Settings: s.authSettings, Log: s.log, Metrics: s.metrics,
	})
	r.registrar = forwarder
	p.lateTasks = append(p.lateTasks, task{"new keys", w.keys.Run}, task{"enrolment", forwarder.Run})
	return p, nil
}

// learnKey waits for a key that the master has just issued, so that the agent can connect here at
// once. If the master sends only whole files, learnKey appends the key to client.keys instead.
func (w *workerRole) learnKey(e keystore.Entry) error {
	if id, err := agent.ParseID(e.ID); err == nil && w.keySync != nil && w.keySync.Await(id, e.Secret) {
		return nil
	}
	return w.keys.Learn(e)
}

// workerAgentStates builds the exchanges of agents' states and groups.
func (s *roleRunner) workerAgentStates(_ context.Context, r *role) (rolePart, error) {
	w, own := r.worker, s.cfg.Intervals.Worker
	groups := agentgroups.WorkerConfig{Timeout: own.TimeoutAgentGroups, Mismatches: own.AgentGroupsMismatchLimit}
	if w.keySync != nil {
		groups.AwaitRescue = w.keySync.AwaitRescue
	}
	w.memberships = agentgroups.NewWorker(groups, s.db.groupSink)
	reports := agentinfo.NewWorker(agentinfo.WorkerConfig{
		Node: s.cfg.Cluster.NodeName, Interval: own.SyncAgentInfo, Early: pushInterval, Ask: w.daemons.Ask,
	}, s.db.infoSource)
	if s.db.store == nil {
		return rolePart{exchanges: []member.Exchange{reports, w.memberships}}, nil
	}
	copies := agentcopy.Worker{
		Store: s.db.store, AlertAge: s.cfg.Agents.DisconnectionTime + s.cfg.Agents.DisconnectionAlertTime,
		Declines: !s.plan.Embeds(config.ListenerService), // Wazuh's daemons take a worker's active agents for its own
	}
	return rolePart{exchanges: []member.Exchange{reports, w.memberships, copies}}, nil
}
