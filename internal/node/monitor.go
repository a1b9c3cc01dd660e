package node

import (
	"time"

	"testudo/internal/agents/monitor"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
)

// addMonitor adds the task that generates an event whenever an agent times out or is
// removed, and submits it for analysis. With an external analysis, it does so only if the
// node replaces wazuh-monitord, which would send the same events.
func (n *Node) addMonitor() {
	if n.agents.store == nil || n.analysis.service == nil && !n.cfg.Runs(config.MonitorService) {
		return
	}
	n.monitor = monitor.New(monitor.Config{
		Store: n.agents.store, Events: n.events(), Log: n.log,
		Report:      n.cfg.Monitor.Report,
		IsWorker:    n.isWorker,
		AlertAfter:  n.cfg.Agents.DisconnectionAlertTime,
		RemoveAfter: time.Duration(n.cfg.Monitor.DeleteOld) * time.Minute,
		Remove:      monitor.RemoveThrough(n.cfg.Home),
	})
	n.group.Add("events about agents", n.monitor.Run)
}

// agentsSilent passes agents that have timed out to the monitor.
func (n *Node) agentsSilent(ids []agent.ID) {
	if n.monitor != nil {
		n.monitor.Disconnected(ids)
	}
}
