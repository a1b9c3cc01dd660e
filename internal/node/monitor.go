package node

import (
	"context"
	"time"

	"testudo/internal/agents/db/agentstatus"
	"testudo/internal/agents/monitor"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
)

// agentMonitor generates an event whenever an agent times out or is removed.
type agentMonitor struct {
	service
	disconnected func([]agent.ID) // called with the agents that have timed out
}

// newMonitor builds the monitor if the agent database is embedded. If the analysis engine
// is external, the node must also replace wazuh-monitord, which would send the same events.
func newMonitor(b *base, db *database, events events, audit *auditLog, roles *roleSwitch) *agentMonitor {
	s := &agentMonitor{disconnected: func([]agent.ID) {}}
	if db.store == nil || !b.plan.Embeds(config.AnalysisService) && !b.plan.Embeds(config.MonitorService) {
		return s
	}
	m := monitor.New(monitor.Config{
		Store: db.store, Events: events, Log: b.log, Clock: b.clock,
		Report:      b.cfg.Monitor.Report,
		Term:        roles.term,
		Timeout:     b.cfg.Agents.DisconnectionTime,
		Grace:       agentstatus.Grace(b.cfg.Agents.DisconnectionTime),
		AlertAfter:  b.cfg.Agents.DisconnectionAlertTime,
		RemoveAfter: time.Duration(b.cfg.Monitor.DeleteOld) * time.Minute,
		Remove:      monitor.RemoveThrough(b.cfg.Home, false),
		MissesNodes: roles.missesNodes,
		IsEphemeral: db.isEphemeral(b),
		Removed:     audit.expired,
	})
	s.disconnected = m.Disconnected
	s.run("events about agents", m.Run)
	return s
}

// term implements monitor.Config.Term.
func (s *roleSwitch) term() (sent *ledger.Store, isMaster bool) {
	r := s.latest()
	if r == nil || r.hasEnded() || r.master == nil {
		return nil, false
	}
	if r.tables.Lease() == nil {
		return nil, true
	}
	return r.tables.Store(monitor.Table), true
}

// missesNodes implements monitor.Config.MissesNodes.
func (s *roleSwitch) missesNodes() bool {
	r := s.latest()
	return r == nil || r.master == nil || len(r.master.cluster.Absent()) > 0
}

// newLastStates builds the service with which a master that stops sends its workers the agents'
// latest states. It must stop after the listener, and before the role.
func newLastStates(roles *roleSwitch) *service {
	s := new(service)
	s.run("last states of agents", func(ctx context.Context) error {
		<-ctx.Done()
		if m := roles.master(); m != nil && m.copies != nil {
			m.copies.Flush(ctx)
		}
		return nil
	})
	return s
}
