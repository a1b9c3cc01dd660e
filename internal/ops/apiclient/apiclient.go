// Package apiclient carries the requests of package ctl over the HTTP API.
package apiclient

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"testudo/api/client"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/ops/ctl"
)

// Cluster queries a cluster with the permissions of one API user. If an answer has a failed
// item, the whole method fails with a *client.Error.
type Cluster struct {
	API *client.Client
}

// Nodes returns the named nodes, or all nodes if names is nil.
func (c Cluster) Nodes(ctx context.Context, names []string) ([]nodeinfo.Node, error) {
	answer, err := c.API.ListNodes(ctx, &client.ListNodesParams{NodesList: names, Limit: ctl.MaxPage})
	if err != nil {
		return nil, err
	}
	nodes := make([]nodeinfo.Node, len(answer.Data.AffectedItems))
	for i, n := range answer.Data.AffectedItems {
		nodes[i] = nodeinfo.Node{Name: n.Name, Type: n.Type, Version: n.Version, Address: n.IP}
	}
	return nodes, client.Failure(answer.Data.FailedItems)
}

// Health returns the health of the named nodes, or of all nodes if names is nil. The
// workers come first, sorted by name.
func (c Cluster) Health(ctx context.Context, names []string) (nodeinfo.Health, error) {
	answer, err := c.API.GetClusterHealth(ctx, &client.GetClusterHealthParams{NodesList: names})
	if err != nil {
		return nodeinfo.Health{}, err
	}
	// Each item has the same form as a node in the reply to get_health, so rebuild that
	// reply and reuse its parser.
	byName := make(map[string]client.NodeHealth)
	for _, n := range answer.Data.AffectedItems {
		byName[n.Info.Name] = n
	}
	encoded, err := json.Marshal(map[string]any{"nodes": byName})
	if err != nil {
		return nodeinfo.Health{}, fmt.Errorf("read the nodes' health: %w", err)
	}
	h, err := nodeinfo.ParseHealth(encoded)
	if err != nil {
		return h, err
	}
	h.Workers = len(h.Nodes)
	if i := slices.IndexFunc(h.Nodes, func(n nodeinfo.NodeHealth) bool { return n.Type == "master" }); i >= 0 {
		h.Nodes = slices.Concat(h.Nodes[:i], h.Nodes[i+1:], h.Nodes[i:i+1])
		h.Workers--
	}
	return h, client.Failure(answer.Data.FailedItems)
}

// CountAgents returns the number of agents in each state.
func (c Cluster) CountAgents(ctx context.Context) (map[string]int, error) {
	answer, err := c.API.GetAgentSummary(ctx, nil)
	if err != nil {
		return nil, err
	}
	n := answer.Data.Connection
	return map[string]int{
		"active":          n.Active,
		"disconnected":    n.Disconnected,
		"pending":         n.Pending,
		"never_connected": n.NeverConnected,
	}, nil
}
