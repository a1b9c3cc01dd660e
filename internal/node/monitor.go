package node

import (
	"time"

	"testudo/internal/agents/monitor"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
)

// agentMonitor generates an event whenever an agent times out or is removed.
type agentMonitor struct {
	service
	disconnected func([]agent.ID) // called with the agents that have timed out
}

// newMonitor builds the monitor if the agent database is embedded. If the analysis engine
// is external, the node must also replace wazuh-monitord, which would send the same events.
func newMonitor(b *base, db *database, events events) *agentMonitor {
	s := &agentMonitor{disconnected: func([]agent.ID) {}}
	if db.store == nil || !b.plan.Embeds(config.AnalysisService) && !b.plan.Embeds(config.MonitorService) {
		return s
	}
	m := monitor.New(monitor.Config{
		Store: db.store, Events: events, Log: b.log,
		Report:      b.cfg.Monitor.Report,
		IsWorker:    b.isWorker,
		AlertAfter:  b.cfg.Agents.DisconnectionAlertTime,
		RemoveAfter: time.Duration(b.cfg.Monitor.DeleteOld) * time.Minute,
		Remove:      monitor.RemoveThrough(b.cfg.Home),
	})
	s.disconnected = m.Disconnected
	s.run("events about agents", m.Run)
	return s
}
