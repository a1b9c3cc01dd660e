package haproxy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/home"
	"testudo/internal/platform/dotted"
)

// NoAgentPort is the warning for a master that HAProxy can't send agents to.
const NoAgentPort = "this node has no <remote> with <connection>secure</connection> over TCP, " +
	"so HAProxy gets no server for it, and port 1514 is assumed for the other nodes"

// APICluster implements Cluster. It calls the functions of the distributed API, so the
// agent database and the workers can be Wazuh's.
type APICluster struct {
	Calls dapi.Caller
	List  func() []Node // implements Nodes
}

// Nodes implements Cluster.
func (c APICluster) Nodes() []Node { return c.List() }

// Agents implements Cluster.
func (c APICluster) Agents(ctx context.Context) (map[string][]string, error) {
	const page = 10_000
	byNode := map[string][]string{}
	for last := "000"; ; {
		list, err := c.call(ctx, "get_agents", dapi.LocalMaster, map[string]any{
			"select": []string{"node_name", "version"}, "filters": map[string]string{"status": "active"}, "q": "id>" + last, "limit": page,
		})
		if err != nil {
			return nil, fmt.Errorf("list agents: %w", err)
		}
		for _, item := range list.Items {
			var a struct {
				ID, Version string
				Node        string `json:"node_name"`
			}
			if err := json.Unmarshal(item, &a); err != nil {
				return nil, fmt.Errorf("list agents: %w", err)
			}
			last = a.ID
			// Skip agents older than 4.3.0, which ignore the request to reconnect.
			if version, ok := dotted.Version(a.Version); ok && version.Compare(dotted.Number{4, 3, 0}) >= 0 {
				byNode[a.Node] = append(byNode[a.Node], a.ID)
			}
		}
		if len(list.Items) < page {
			return byNode, nil
		}
	}
}

// Reconnect implements Cluster. Some agents may have disconnected in the meantime, so it
// fails only if no agent got the request.
func (c APICluster) Reconnect(ctx context.Context, ids []string) (int, error) {
	list, err := c.call(ctx, "reconnect_agents", dapi.DistributedMaster, map[string]any{"agent_list": ids})
	switch {
	case err != nil:
		return 0, err
	case list.Total == 0 && len(list.Failed) > 0:
		return 0, list.Failed[0].Err
	}
	return list.Total, nil
}

func (c APICluster) call(ctx context.Context, function string, kind dapi.RequestType, args map[string]any) (*result.Affected, error) {
	request := &dapi.Request{
		Function: dapi.Callable("wazuh.agent", function), Type: kind, Services: []string{home.DatabaseDaemon},
		Permissions: rbac.All(), Timeout: 30 * time.Second,
	}
	for name, value := range args {
		if err := request.Args.Set(name, value); err != nil {
			return nil, err
		}
	}
	answer := c.Calls.Call(ctx, request)
	defer answer.Done()
	if answer.Err != nil {
		return nil, answer.Err
	}
	if list, ok := answer.Result.(*result.Affected); ok {
		return list, nil
	}
	return nil, errors.New("the answer is not a list")
}
