package statusview

import (
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/feature/haproxy"
)

// Identity holds the fields that describe the node itself at the top of /status.
type Identity struct {
	Node    string      `json:"node"`
	Role    string      `json:"role"`
	Version string      `json:"version"`
	Ready   bool        `json:"ready"`
	Auth    health.Auth `json:"auth"`

	TurnsAway string `json:"turns_away,omitempty"` // why the node has closed its port for agents
}

// Master holds the keys of /status that only a master has.
type Master struct {
	Files   int             `json:"files,omitempty"`
	Workers []Worker        `json:"workers,omitempty"`
	HAProxy *haproxy.Status `json:"haproxy,omitempty"`
}

// Worker is one connected worker in a master's /status.
type Worker struct {
	Name          string      `json:"name"`
	Version       string      `json:"version"`
	Address       string      `json:"address"`
	Testudo       bool        `json:"testudo"`
	Auth          health.Auth `json:"auth"`
	Connected     time.Time   `json:"connected_since"`
	LastKeepAlive *time.Time  `json:"last_keep_alive,omitempty"`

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
	return &AgentSync{Started: started, Ended: OptionalTime(ended), Chunks: chunks}
}

func workerStatus(s nodeinfo.Snapshot) Worker {
	changes, full := s.Groups.Changes, s.Groups.Full
	w := Worker{
		Name: s.Name, Version: s.Version, Address: s.Address, Testudo: s.Testudo, Auth: health.AuthOf(s.Identity != nil),
		Connected: s.Connected, LastKeepAlive: OptionalTime(s.LastKeepAlive),
		LastAgentInfo:  agentSync(s.Info.Started, s.Info.Ended, s.Info.Chunks),
		LastAgentGroup: agentSync(changes.Started, changes.Ended, changes.Chunks),
		LastFullGroups: agentSync(full.Started, full.Ended, full.Chunks),
	}
	if s.HasInfo {
		w.AgentInfoFree = &s.Info.Free
	}
	return w
}

// MasterOf returns the status of a master with this number of synchronised files. balancer may
// be nil.
func MasterOf(files int, workers []nodeinfo.Snapshot, balancer *haproxy.Helper) Master {
	m := Master{Files: files}
	if balancer != nil {
		m.HAProxy = balancer.Status()
	}
	for _, w := range workers {
		m.Workers = append(m.Workers, workerStatus(w))
	}
	return m
}
