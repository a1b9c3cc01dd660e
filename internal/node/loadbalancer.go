package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/haproxy"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/logging"
)

const noAgentPort = "this node has no <remote> with <connection>secure</connection> over TCP, " +
	"so HAProxy gets no server for it, and port 1514 is assumed for the other nodes"

// masterHAProxy adds the task that manages the load balancer, if the configuration asks for it.
func (n *Node) masterHAProxy(r *role) {
	settings := n.cfg.Cluster.HAProxy
	if !settings.Enabled() {
		return
	}
	log := n.log.With(logging.Tag("HAPHelper"))
	if settings.AgentPort == 0 {
		log.Warn("The master takes no agents: " + noAgentPort + ".")
	}
	r.master.haproxy = haproxy.New(haproxy.Config{
		Settings: settings, Home: n.cfg.Home, Self: n.cfg.Cluster.NodeName, Cluster: balanced{n, r},
		Grace: n.cfg.Intervals.Worker.ConnectionRetry + 2*time.Second, Log: log, Health: r.board, Metrics: n.metrics,
	})
	r.group.Add("HAProxy", r.master.haproxy.Run)
}

// haproxy checks <haproxy_helper> on a node that can be the master. The node starts
// without the helper, so all problems are warnings.
func (c *startCheck) haproxy() {
	settings := c.cfg.Cluster.HAProxy
	if !settings.Enabled() || c.cfg.Cluster.Role != config.Master && !isEligible(c.cfg) {
		return
	}
	if err := haproxy.Check(c.cfg.Home, settings); err != nil {
		c.add(config.SeverityWarning, config.HAProxySetting, "", "HAProxy won't be managed: "+err.Error())
	}
	if settings.AgentPort == 0 {
		c.add(config.SeverityWarning, config.HAProxySetting, "", noAgentPort)
	}
}

// balanced implements haproxy.Cluster. It calls the functions of the distributed API, so the
// agent database and the workers can be Wazuh's.
type balanced struct {
	n *Node
	r *role
}

// Nodes gives a master-eligible node the same address in either role, so that an election
// causes no reload of HAProxy.
func (b balanced) Nodes() (nodes []haproxy.Node) {
	if cluster := &b.n.cfg.Cluster; cluster.HAProxy.AgentPort != 0 {
		nodes = append(nodes, haproxy.Node{Name: cluster.NodeName, Address: b.n.masterHost()})
	}
	election := b.n.failover.Report().Replica
	for _, w := range b.r.master.members() {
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

func (b balanced) Agents(ctx context.Context) (map[string][]string, error) {
	const page = 10_000
	byNode := map[string][]string{}
	for last := "000"; ; {
		list, err := b.call(ctx, "get_agents", dapi.LocalMaster, map[string]any{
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
			// Older agents ignore the request to reconnect.
			if version, ok := dotted.Version(a.Version); ok && version.Compare(dotted.Number{4, 3, 0}) >= 0 {
				byNode[a.Node] = append(byNode[a.Node], a.ID)
			}
		}
		if len(list.Items) < page {
			return byNode, nil
		}
	}
}

// Reconnect fails only if no agent got the request: some may have left meanwhile.
func (b balanced) Reconnect(ctx context.Context, ids []string) (int, error) {
	list, err := b.call(ctx, "reconnect_agents", dapi.DistributedMaster, map[string]any{"agent_list": ids})
	switch {
	case err != nil:
		return 0, err
	case list.Total == 0 && len(list.Failed) > 0:
		return 0, list.Failed[0].Err
	}
	return list.Total, nil
}

func (b balanced) call(ctx context.Context, function string, kind dapi.RequestType, args map[string]any) (*result.Affected, error) {
	request := &dapi.Request{
		Function: dapi.Callable("wazuh.agent", function), Type: kind, Services: []string{home.DatabaseDaemon},
		Permissions: rbac.All(), Timeout: 30 * time.Second,
	}
	for name, value := range args {
		if err := request.Args.Set(name, value); err != nil {
			return nil, err
		}
	}
	answer := b.r.requests.Call(ctx, request)
	defer answer.Done()
	if answer.Err != nil {
		return nil, answer.Err
	}
	if list, ok := answer.Result.(*result.Affected); ok {
		return list, nil
	}
	return nil, errors.New("the answer is not a list")
}
