package node

import (
	"context"
	"time"

	"testudo/internal/cluster/nodeinfo"
	"testudo/internal/cluster/why"
	"testudo/internal/platform/status"
)

// publish registers the status of each component, in the order in which /status shows
// them.
func (n *Node) publish() {
	r, c := n.metrics, n.cfg.Cluster
	status.Publish(r, "", func() identity { return identity{c.NodeName, string(c.Role), n.cfg.Testudo.Version, n.ready()} })
	if n.master != nil {
		status.Publish(r, "", n.masterStatus)
		status.Publish(r, "", func() why.LostSnapshot { return why.LostNodes(n.master) })
	} else {
		status.Publish(r, "connected_to_master_since", func() *time.Time { return optionalTime(n.worker.Connected()) })
	}
	status.Publish(r, "requests", n.api.requests.Status)  // docs/protocol/dapi.md#the-queue
	status.Publish(r, "local_socket", n.api.server.Stats) // docs/protocol/local-socket.md#connections
	status.Publish(r, "enrolment", n.enrolmentStatus)
	if n.http.server != nil {
		status.Publish(r, "http", n.http.server.Status)
	}
	n.publishListener()
	n.publishAnalysis()
	if n.agents.inventory != nil {
		status.Publish(r, "agent_data", n.agents.inventory.Status)
	}
	status.Publish(r, "notifications", n.notify.forwarders.Status)
	n.publishResponses()
	if n.upgrades.upgrader != nil {
		status.Publish(r, "agent_upgrades", n.upgrades.upgrader.Status)
	}
	status.Publish(r, "conditions", n.board.All)
}

type identity struct {
	Node    string `json:"node"`
	Role    string `json:"role"`
	Version string `json:"version"`
	Ready   bool   `json:"ready"`
}

type masterStatus struct {
	Files   int            `json:"files,omitempty"`
	Workers []WorkerStatus `json:"workers,omitempty"`
}

// WorkerStatus is one connected worker in a master's /status.
type WorkerStatus struct {
	Name          string     `json:"name"`
	Version       string     `json:"version"`
	Address       string     `json:"address"`
	Testudo       bool       `json:"testudo"`
	Connected     time.Time  `json:"connected_since"`
	LastKeepAlive *time.Time `json:"last_keep_alive,omitempty"`

	// The synchronisation of agent data; see docs/protocol/agent-sync.md#status.
	AgentInfoFree  *bool      `json:"sync_agent_info_free,omitempty"`
	LastAgentInfo  *AgentSync `json:"last_sync_agentinfo,omitempty"`
	LastAgentGroup *AgentSync `json:"last_sync_agentgroup,omitempty"`
	LastFullGroups *AgentSync `json:"last_sync_full_agentgroup,omitempty"`
}

// AgentSync describes the last transfer of agent data between two nodes.
type AgentSync struct {
	Started time.Time  `json:"started"`
	Ended   *time.Time `json:"ended,omitempty"` // absent until the result has arrived
	Chunks  int        `json:"chunks"`          // the number of chunks stored
}

func agentSync(started, ended time.Time, chunks int) *AgentSync {
	if started.IsZero() {
		return nil
	}
	return &AgentSync{Started: started, Ended: optionalTime(ended), Chunks: chunks}
}

func workerStatus(s nodeinfo.Snapshot) WorkerStatus {
	changes, full := s.Groups.Changes, s.Groups.Full
	w := WorkerStatus{
		Name: s.Name, Version: s.Version, Address: s.Address, Testudo: s.Testudo,
		Connected: s.Connected, LastKeepAlive: optionalTime(s.LastKeepAlive),
		LastAgentInfo:  agentSync(s.Info.Started, s.Info.Ended, s.Info.Chunks),
		LastAgentGroup: agentSync(changes.Started, changes.Ended, changes.Chunks),
		LastFullGroups: agentSync(full.Started, full.Ended, full.Chunks),
	}
	if s.HasInfo {
		w.AgentInfoFree = &s.Info.Free
	}
	return w
}

func (n *Node) masterStatus() masterStatus {
	s := masterStatus{Files: n.files.Files()}
	for _, w := range n.master.Members() {
		s.Workers = append(s.Workers, workerStatus(n.api.nodes.Snapshot(w)))
	}
	return s
}

func optionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// addOps registers the components' status and adds the HTTP server for metrics and
// health checks. If its port can't be opened, the node raises a warning and runs
// without it.
func (n *Node) addOps(ctx context.Context) {
	n.group.Add("gauges", n.updateGauges)
	n.group.Add("survey", n.api.survey.Run)
	n.publish()
	address := n.cfg.Testudo.Metrics.Address
	if address == "" {
		return
	}
	// A non-loopback address needs no warning here: package config has already issued
	// one.
	server := &status.Server{Registry: n.metrics, Board: n.board, Ready: n.ready, Log: n.log}
	listener, err := server.Listen(ctx, address)
	if err != nil {
		n.board.Raise("metrics-unserved", status.Warning, err.Error(), "set metrics.address in etc/testudo.yaml to a free loopback port")
		n.log.Error("Metrics are not served: " + err.Error())
		return
	}
	n.group.Add("metrics", func(ctx context.Context) error { return server.Serve(ctx, listener) })
}
