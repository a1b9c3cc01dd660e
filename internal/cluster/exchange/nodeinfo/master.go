package nodeinfo

import (
	"context"
	"encoding/json"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
)

// Master answers the commands of this package on the master node.
type Master struct {
	cfg     MasterConfig
	hashes  hashes
	filters filterCache
}

// NewMaster returns a Master that reads from the components in cfg.
func NewMaster(cfg MasterConfig) *Master {
	return &Master{cfg: cfg, hashes: hashes{cfg.Tree, cfg.Items}}
}

// Offer implements [member.Exchange]. It registers handlers for get_nodes and
// get_health, which workers forward on behalf of their local clients.
func (m *Master) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	answer := func(f func(context.Context, []byte) ([]byte, error)) session.Handler {
		return func(ctx context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
			body, err := f(ctx, payload)
			return session.OK(body), err
		}
	}
	mux.Handle(cmdNodes, answer(m.GetNodes))
	mux.Handle(cmdHealth, answer(m.GetHealth))
	return nil
}

// Nodes returns the nodes that f selects. total is their number before f.Offset and
// f.Limit are applied. The error is an *errcode.Error.
func (m *Master) Nodes(f NodeFilter) (nodes []Node, total int, err error) {
	members := m.cfg.Members()
	all := make([]Node, 0, len(members)+1)
	all = append(all, m.self())
	for i := range members {
		all = append(all, nodeOf(&members[i]))
	}
	return f.apply(all)
}

func (m *Master) self() Node {
	return Node{Name: m.cfg.Name, Type: typeMaster, Version: m.cfg.Release.Get().String(), Address: m.cfg.Address}
}

func nodeOf(w *member.Member) Node {
	return Node{Name: w.Name, Type: w.Type, Version: w.Version, Address: w.Address}
}

// GetNodes answers get_nodes with JSON. The error is an *errcode.Error.
func (m *Master) GetNodes(_ context.Context, filter []byte) ([]byte, error) {
	f, err := m.nodeFilter(filter)
	if err != nil {
		return nil, err
	}
	nodes, total, err := m.Nodes(f)
	if err != nil {
		return nil, err
	}
	return f.appendNodes(make([]byte, 0, 48+nodeBytes*len(nodes)), nodes, total), nil
}

// List is like Nodes, but returns each node as a JSON object with the selected columns.
func (m *Master) List(_ context.Context, f NodeFilter) (items []json.RawMessage, total int, err error) {
	nodes, total, err := m.Nodes(f)
	if err != nil {
		return nil, 0, err
	}
	return f.items(nodes), total, nil
}

// Names returns the names of the master and all connected workers, in that order.
func (m *Master) Names(context.Context) ([]string, error) {
	members := m.cfg.Members()
	names := append(make([]string, 0, len(members)+1), m.cfg.Name)
	for i := range members {
		names = append(names, members[i].Name)
	}
	return names, nil
}

func (m *Master) nodeFilter(argument []byte) (NodeFilter, error) {
	if f, ok := m.filters.find(argument); ok {
		return f, nil
	}
	f, err := ParseNodeFilter(argument)
	if err == nil {
		m.filters.add(argument, f)
	}
	return f, err
}

// Health returns the health of the nodes that f selects.
func (m *Master) Health(f HealthFilter) Health {
	var h Health
	members := m.cfg.Members()
	for i := range members {
		if f.selectsWorker(members[i].Name) {
			s := m.Snapshot(members[i])
			h.Nodes = append(h.Nodes, NodeHealth{Node: nodeOf(&members[i]), ActiveAgents: m.activeAgents(s.Name), Status: s.health()})
		}
	}
	h.Workers = len(h.Nodes)
	if f.selects(m.cfg.Name) {
		h.Nodes = append(h.Nodes, NodeHealth{Node: m.self(), ActiveAgents: m.activeAgents(m.cfg.Name)})
	}
	return h
}

// GetHealth answers get_health with JSON. The error is an *errcode.Error.
func (m *Master) GetHealth(_ context.Context, filter []byte) ([]byte, error) {
	f, err := ParseHealthFilter(filter)
	if err != nil {
		return nil, err
	}
	h := m.Health(f)
	return h.AppendJSON(make([]byte, 0, 64+1280*len(h.Nodes))), nil
}

// GetHash answers get_hash with a JSON object that maps this node's rule, decoder and
// list files to their hashes.
func (m *Master) GetHash(ctx context.Context) ([]byte, error) { return m.hashes.answer(ctx) }

func (m *Master) activeAgents(node string) int {
	if m.cfg.Agents == nil {
		return 0
	}
	return m.cfg.Agents.ActiveAgents(node)
}
