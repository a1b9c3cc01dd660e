package node

import (
	"testudo/internal/installation/config"
)

// ready reports whether the node can serve agents. A node that has had the cluster's files
// stays ready through changes of its role, even if no master is left.
func (n *Node) ready() bool {
	if !n.hadFiles.Load() && isStranded(n.election()) {
		n.hadFiles.Store(true)
	}
	// Files first: partsReady depends on the groups in etc/shared.
	return (n.hadFiles.Load() || n.roles.latest().hasFiles()) && n.partsReady()
}

// partsReady reports whether the agent database matches client.keys and etc/shared,
// agents can connect, and their events are analysed. A node without a working ruleset
// isn't ready, so that a load balancer sends the agents to other nodes.
func (n *Node) partsReady() bool {
	return n.agents.ready() && n.listen.ready() && (n.analysis.ready() || !n.agentsConnect())
}

// ready reports whether the embedded listener is serving agents. It is also true if the
// node has no embedded listener.
func (l *listenerParts) ready() bool { return l.listener == nil || l.listener.Serving() }

// ready reports whether the embedded analysis is running, or the analysis is external.
func (a *analysis) ready() bool { return a.service == nil || a.service.Running() }

// agentsConnect reports whether this machine receives events, through the embedded or
// an external listener.
func (n *Node) agentsConnect() bool {
	return n.cfg.ListenerEmbedded() || n.cfg.Testudo.Services.Listener == config.External
}
