package node

import (
	"path/filepath"

	"testudo/internal/api/alertapi"
	"testudo/internal/api/dapi"
	"testudo/internal/cluster/member"
)

// alertStore returns the store in which the pages of all nodes search this node's alerts.
func (n *Node) alertStore(agents alertapi.Agents) *alertapi.Store {
	return alertapi.NewStore(alertapi.StoreConfig{
		Dir: filepath.Join(n.cfg.Home, "logs", "alerts"), Agents: agents,
		Off: n.cfg.AnalysisEmbedded() && !n.cfg.Analysis.JSONAlerts,
	})
}

// alertNodes returns the master and the workers that it expects.
func (n *Node) alertNodes(master *member.Master) []alertapi.Node {
	nodes := []alertapi.Node{{Name: n.cfg.Cluster.NodeName, Connected: true, Testudo: true}}
	connected := map[string]bool{}
	for _, m := range master.Members() {
		nodes, connected[m.Name] = append(nodes, alertapi.Node{Name: m.Name, Connected: true, Testudo: m.Testudo}), true
	}
	for _, d := range master.Absent() {
		if !connected[d.Name] { // it may have left between the two calls
			nodes = append(nodes, alertapi.Node{Name: d.Name})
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
