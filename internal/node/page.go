package node

import (
	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/page"
	"testudo/internal/platform/buildinfo"
)

// newPage builds the operators' page. The HTTP server passes it the requests that
// [page.Wants] accepts.
func (n *Node) newPage(tokens page.Auth, operations page.Operations, calls dapi.Caller, trail *audit.Log) *page.Handler {
	cluster := n.cfg.Cluster
	return page.New(page.Config{
		Node: cluster.NodeName, Cluster: cluster.Name, Version: buildinfo.Version(), Secret: cluster.Key.Reveal(),
		Survey: &n.roles,
		Auth:   tokens, API: operations, Alerts: n.clusterAlerts(calls), Audit: trail, Log: n.log,
	})
}
