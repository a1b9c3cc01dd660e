package node

import (
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/node/haproxy"
	"testudo/internal/platform/status"
)

// publishRole registers the status of the role. Between two roles it shows the one that
// has ended.
func (n *Node) publishRole() {
	r, latest := n.metrics, n.roles.latest
	status.Publish(r, "", func() identity {
		return identity{n.cfg.Cluster.NodeName, string(latest().name), n.releases.presented.Get().String(), n.ready()}
	})
	status.Publish(r, "", n.versionStatus)
	status.Publish(r, "", func() masterStatus { return latest().master.status() })
	status.Publish(r, "", func() status.Measurer {
		if m := latest().master; m != nil {
			return why.LostNodes(m.member)
		}
		return nil
	})
	status.Publish(r, "connected_to_master_since", func() *time.Time {
		if w := latest().worker; w != nil {
			return optionalTime(w.member.Connected())
		}
		return nil
	})
	status.Publish(r, "requests", func() dapi.Status { return latest().requests.Status() }) // docs/internals/dapi.md#the-queue
}

type identity struct {
	Node    string `json:"node"`
	Role    string `json:"role"`
	Version string `json:"version"`
	Ready   bool   `json:"ready"`
}

type masterStatus struct {
	Files   int             `json:"files,omitempty"`
	Workers []WorkerStatus  `json:"workers,omitempty"`
	HAProxy *haproxy.Status `json:"haproxy,omitempty"`
}

// WorkerStatus is one connected worker in a master's /status.
type WorkerStatus struct {
	Name          string     `json:"name"`
	Version       string     `json:"version"`
	Address       string     `json:"address"`
	Testudo       bool       `json:"testudo"`
	Connected     time.Time  `json:"connected_since"`
	LastKeepAlive *time.Time `json:"last_keep_alive,omitempty"`

	// The synchronisation of agent data; see docs/internals/agent-sync.md#status.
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

// status returns the zero value if m is nil.
func (m *masterRole) status() (s masterStatus) {
	if m == nil {
		return s
	}
	s.Files = m.files.Files()
	if m.haproxy != nil {
		s.HAProxy = m.haproxy.Status()
	}
	for _, w := range m.workers() {
		s.Workers = append(s.Workers, workerStatus(w))
	}
	return s
}
