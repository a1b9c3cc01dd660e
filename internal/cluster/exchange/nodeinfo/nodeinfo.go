// Package nodeinfo lists the nodes of a cluster and their health. It answers the
// commands get_nodes, get_health and get_hash (docs/internals/local-socket.md#commands-about-nodes).
//
// A master answers get_nodes and get_health from memory, so it answers even when its
// database or other nodes are stuck. A worker forwards both commands to its master.
package nodeinfo

import (
	"context"
	"time"

	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/wazuhversion"
)

// Commands that a worker sends to its master.
const (
	cmdNodes  = "get_nodes"
	cmdHealth = "get_health"
)

// Types of nodes.
const (
	typeMaster = "master"
	typeWorker = "worker"
)

// Node is one node of the cluster.
type Node struct {
	Name    string `json:"name"`
	Type    string `json:"type"` // "master" or "worker"
	Version string `json:"version"`
	Address string `json:"ip"`
}

// Health is the answer to get_health.
type Health struct {
	Workers int          // the number of workers in Nodes
	Nodes   []NodeHealth // the workers in the order in which they connected, then the master
}

// NodeHealth is the health of one node as the master sees it.
type NodeHealth struct {
	Node
	ActiveAgents int     // active agents that report to this node
	Status       *Status // nil for the master
}

// Status describes the synchronisation of files and agent data with one worker. A zero
// time means that the event hasn't happened yet.
type Status struct {
	IntegrityFree bool // no integrity check is running
	Check         Span // the last completed comparison of files
	Sync          Span // the last transfer of files
	Files         Files
	AgentInfoFree bool // false while the master is storing a batch of agent data from this worker
	AgentInfo     Transfer
	Groups        Transfer // last transfer of group changes (docs/internals/agent-sync.md#agent-groups)
	FullGroups    Transfer // last transfer of the groups of all agents
	LastKeepAlive time.Time
}

// Span holds the start and end times of an operation.
type Span struct{ Started, Ended time.Time }

// Transfer describes the last transfer of agent data between two nodes.
type Transfer struct {
	Span
	Chunks int // the number of chunks stored
}

// Files counts the files in a worker's last synchronisation, by kind of difference from
// the master.
type Files struct {
	Any                    bool // at least one synchronisation has started
	Missing, Extra, Shared int
}

// The components that a Master reads from. Each Status method returns false for a
// worker that isn't connected.
type (
	// FileSync is implemented by filesync.Master.
	FileSync interface {
		Status(worker string) (s filesync.Status, ok bool)
	}
	// AgentSync is implemented by agentinfo.Master.
	AgentSync interface {
		Status(worker string) (s agentinfo.Status, ok bool)
	}
	// GroupSync is implemented by agentgroups.Master.
	GroupSync interface {
		Status(worker string) (s agentgroups.WorkerStatus, ok bool)
	}
	// Agents counts the active agents of a node. It must answer from memory.
	Agents interface {
		ActiveAgents(node string) int
	}
	// Tree returns the current manifest of this node's files.
	Tree interface {
		Manifest(ctx context.Context) (*manifest.Manifest, error)
	}
)

// MasterConfig configures a Master. Only Members is required; a nil component is
// reported as idle.
type MasterConfig struct {
	Name    string                // this node's name
	Release *wazuhversion.Current // the version that this node presents to others
	Address string                // the first entry of <nodes>

	Members func() []member.Member
	Files   FileSync
	Info    AgentSync
	Groups  GroupSync
	Agents  Agents

	Tree  Tree
	Items manifest.Items // synchronised directories, in the order of cluster.json
}

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Tree  Tree
	Items manifest.Items
}
