package node

import (
	"time"

	"testudo/internal/agents/monitor"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
)

// addMonitor adds the task that generates an event whenever an agent times out or is
// removed, and submits it for analysis.
func (n *Node) addMonitor() {
	if n.agents.store == nil || n.analysis.service == nil {
		return
	}
	c := monitor.Config{Store: n.agents.store, Events: n.events(), AlertAfter: n.cfg.Agents.DisconnectionAlertTime, Log: n.log}
	if n.cfg.Monitor.Report && n.cfg.Cluster.Role != config.Worker { // not on a worker, where a silent agent may just have moved to another node
		c.Report = true
		c.RemoveAfter = time.Duration(n.cfg.Monitor.DeleteOld) * time.Minute
		c.Remove = monitor.RemoveThrough(n.cfg.Home)
	}
	n.monitor = monitor.New(c)
	n.group.Add("events about agents", n.monitor.Run)
}

// agentsSilent passes agents that have timed out to the monitor.
func (n *Node) agentsSilent(ids []agent.ID) {
	if n.monitor != nil {
		n.monitor.Disconnected(ids)
	}
}
