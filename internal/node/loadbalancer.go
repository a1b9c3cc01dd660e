package node

import (
	"context"
	"net"
	"time"

	"testudo/internal/feature/haproxy"
	"testudo/internal/platform/logging"
)

// masterHAProxy manages the load balancer, if the configuration asks for it.
func (s *roleRunner) masterHAProxy(_ context.Context, r *role) (rolePart, error) {
	settings := s.cfg.Cluster.HAProxy
	if !settings.Enabled() {
		return rolePart{}, nil
	}
	log := s.log.With(logging.Tag("HAPHelper"))
	if settings.AgentPort == 0 {
		log.Warn("The master takes no agents: " + haproxy.NoAgentPort + ".")
	}
	r.master.haproxy = haproxy.New(haproxy.Config{
		Settings: settings, Home: s.cfg.Home, Self: s.cfg.Cluster.NodeName, Cluster: s.balanced(r), Former: r.master.revoked,
		Grace: s.cfg.Intervals.Worker.ConnectionRetry + 2*time.Second, Log: log, Health: r.health, Metrics: s.metrics,
	})
	return rolePart{lateTasks: []task{{"HAProxy", r.master.haproxy.Run}}}, nil
}

// balanced returns the cluster's nodes and API in the form that package haproxy needs.
func (s *roleRunner) balanced(r *role) haproxy.APICluster {
	return haproxy.APICluster{Calls: r, List: func() []haproxy.Node { return s.balancedNodes(r.master) }}
}

// balancedNodes returns the nodes to which HAProxy should send agents. A master-eligible
// node gets its election address, whatever its role, so that a change of master causes no
// reload of HAProxy.
func (s *roleRunner) balancedNodes(m *masterRole) (nodes []haproxy.Node) {
	if cluster := &s.cfg.Cluster; cluster.HAProxy.AgentPort != 0 {
		nodes = append(nodes, haproxy.Node{Name: cluster.NodeName, Address: s.masterHost()})
	}
	election := s.election.controller.Report().Replica
	for _, w := range m.members() {
		node := haproxy.Node{Name: w.Name, Address: w.Address}
		if election != nil {
			member, _ := election.Member(w.Name)
			if host, _, err := net.SplitHostPort(member.Address); err == nil {
				node.Address = host
			}
		}
		nodes = append(nodes, node)
	}
	return nodes
}
