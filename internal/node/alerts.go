package node

import (
	"path/filepath"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/layout"
)

// alertStore returns the store in which the pages of all nodes search this node's alerts.
func (n *Node) alertStore(agents alertapi.Agents) *alertapi.Store {
	return alertapi.NewStore(alertapi.StoreConfig{
		Dir: filepath.Join(n.cfg.Home, layout.AlertsDir), Agents: agents,
		Off: n.cfg.AnalysisEmbedded() && !n.cfg.Analysis.JSONAlerts,
	})
}

// alertNodes returns the nodes whose alerts make up the cluster's. The master-eligible nodes
// are among them even if they have never been this master's workers, like the master that it
// has replaced. Otherwise a search would leave out their alerts without saying so.
func (n *Node) alertNodes(m *masterRole) []alertapi.Node {
	var expected []string
	for _, d := range m.absent() {
		expected = append(expected, d.Name)
	}
	if e := n.election(); e != nil {
		expected = append(expected, e.Eligible...)
	}
	return listAlertNodes(n.cfg.Cluster.NodeName, m.members(), expected)
}

// listAlertNodes returns the master, its workers, and the expected nodes that are neither.
func listAlertNodes(master string, workers []member.Member, expected []string) []alertapi.Node {
	nodes := []alertapi.Node{{Name: master, Connected: true, Testudo: true}}
	for _, w := range workers {
		nodes = append(nodes, alertapi.Node{Name: w.Name, Connected: true, Testudo: w.Testudo})
	}
	for _, name := range expected {
		if !slices.ContainsFunc(nodes, func(n alertapi.Node) bool { return n.Name == name }) {
			nodes = append(nodes, alertapi.Node{Name: name})
		}
	}
	return nodes
}

// clusterAlerts returns the page's view of the alerts of all nodes.
func (n *Node) clusterAlerts(calls dapi.Caller) *alertapi.Cluster {
	return alertapi.NewCluster(alertapi.ClusterConfig{
		Node: n.cfg.Cluster.NodeName, Calls: calls, Alone: !n.cfg.DistributedAPI,
		WazuhMaster: func() bool {
			w := n.roles.latest().worker
			return w != nil && w.isConnected() && !w.requests.MasterIsTestudo()
		},
	})
}
