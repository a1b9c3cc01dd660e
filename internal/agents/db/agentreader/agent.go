package agentreader

// Agent is one agent as recorded in a node's database.
type Agent struct {
	ID            string   `json:"id"` // zero-padded to at least three digits
	Name          string   `json:"name"`
	IP            string   `json:"ip,omitempty"` // last known address
	Status        string   `json:"status"`
	Node          string   `json:"node,omitempty"` // node that the agent reports to
	Version       string   `json:"version,omitempty"`
	Groups        []string `json:"groups"`                   // in order of priority
	LastKeepalive int64    `json:"last_keepalive,omitempty"` // Unix seconds
	System        string   `json:"system,omitempty"`         // name and version of the operating system
}

// Filter selects agents. An empty field matches every agent.
type Filter struct {
	Status  string // exact status, or a comma-separated list
	Node    string // exact node name, or a comma-separated list
	Version string // exact version, such as "Wazuh v4.7.5"
	Group   string // a group that the agent must belong to
	Name    string // case-sensitive substring of the name
	After   int64  // skip ids up to and including this one
	Limit   int    // maximum number of agents; 0 for no limit
}

// Counts holds the number of agents, excluding the manager (id 000).
type Counts struct {
	Total    int                       `json:"total"`
	ByStatus map[string]int            `json:"by_status"`
	ByNode   map[string]map[string]int `json:"by_node"` // by node, then by status
}

// Statuses returns the connection states of an agent (docs/agents.md#notice-silent-agents) in display
// order.
func Statuses() []string { return []string{"active", "disconnected", "pending", "never_connected"} }
