package alertclient

import (
	"context"
	"slices"
	"sync/atomic"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/removedagents"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/confine"
)

// homeAgents implements alertsearch.Agents and alertsearch.RemovedAgents with the files of a home, for
// a user who may read all agents. It reads them only for a query that names a group.
type homeAgents struct {
	dir      string
	resolver atomic.Pointer[removedagents.Resolver] // nil until Visible has read the files
}

// memberships holds the groups of each agent. It implements removedagents.Rows.
type memberships map[agent.ID][]string

func (m memberships) Has(id agent.ID) bool {
	_, exists := m[id]
	return exists
}

func (m memberships) PresentGroups(id agent.ID) []string { return slices.Clone(m[id]) }

// Visible implements alertsearch.Agents.
func (h *homeAgents) Visible(ctx context.Context, _ rbac.Permissions, group string) (func(agent.ID) bool, error) {
	if group == "" {
		return nil, nil
	}
	rows, err := h.readMemberships(ctx)
	if err != nil {
		return nil, err
	}
	root, err := confine.Open(h.dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	// If one of these files is unreadable, the answer notes the alerts whose groups it misses.
	records, _ := removedagents.State.Read(ledger.ReaderOf(root))
	holders, _ := keystore.OpenHolders(root, keytable.Open(keytable.File{Home: root}))
	h.resolver.Store(&removedagents.Resolver{Table: removedagents.InMemory(records), Keys: holders, Rows: rows})
	return func(id agent.ID) bool { return slices.Contains(rows[id], group) }, nil
}

func (h *homeAgents) readMemberships(ctx context.Context) (memberships, error) {
	reader, err := agentadmin.OpenDatabase(ctx, h.dir)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	rows := memberships{}
	_, err = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error {
		id, err := agent.ParseID(a.ID)
		rows[id] = a.Groups
		return err
	})
	return rows, err
}

// GroupsOf implements alertsearch.Agents. It looks nothing up, because no command shows groups.
func (*homeAgents) GroupsOf(context.Context, []agent.ID) (map[agent.ID][]string, error) {
	return nil, nil
}

// LastGroups implements alertsearch.RemovedAgents.
func (h *homeAgents) LastGroups(id agent.ID, name agent.NameHash) (groups []string, isRemoved bool) {
	if r := h.resolver.Load(); r != nil {
		return r.LastGroups(id, name)
	}
	return nil, false
}

// IsForgotten implements alertsearch.RemovedAgents.
func (h *homeAgents) IsForgotten(id agent.ID) bool {
	r := h.resolver.Load()
	return r != nil && r.IsForgotten(id)
}

// Names implements alertsearch.RemovedAgents. Only the searches of limited users need them.
func (*homeAgents) Names(agent.ID) []agent.NameHash { return nil }

func (h *homeAgents) isFormer(id agent.ID, name agent.NameHash) bool {
	r := h.resolver.Load()
	return r != nil && r.IsFormer(id, name)
}
