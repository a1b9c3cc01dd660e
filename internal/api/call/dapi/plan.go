package dapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// Names of the arguments that determine which nodes run a request.
const (
	argAgent  = "agent_id"
	argAgents = "agent_list"
	argNode   = "node_id"
	argNodes  = "node_list"
)

const noNode = "unknown" // node name of an agent that has never connected

// isNoNode reports whether an agent's node name means that the agent has no node. That
// is true of "" and of "unknown", unless a connected worker really is called "unknown".
func isNoNode(name string, connected []string) bool {
	return name == "" || name == noNode && !slices.Contains(connected, name)
}

// AgentNode pairs an agent with the cluster node that it connects to.
type AgentNode struct {
	ID   agent.ID
	Node string // "" or "unknown" if the agent has no node
}

// Agents looks up the cluster node of each agent.
type Agents interface {
	// NodesOf returns the existing agents among ids, sorted by ID. A nil ids means all
	// agents.
	NodesOf(ctx context.Context, ids []agent.ID) ([]AgentNode, error)
}

// share is one node's part of a request: the node's name and the agents that it
// handles.
type share struct {
	node   string
	agents []string

	isWithheld bool // see Call.Withheld
}

// plan lists the nodes that run a request (docs/internals/dapi.md#several-nodes).
type plan struct {
	here   bool // run the request only on this node; the other fields are then empty
	shares []share
	named  int              // number of nodes that the arguments select; if 0 or 1, only the first answer is used
	failed []result.Failure // requested nodes that are unknown or that the user may not read
}

// passThrough reports whether a single node's answer is the whole answer. Such an answer
// is relayed without being decoded.
func (p plan) passThrough() bool { return len(p.shares) == 1 && len(p.failed) == 0 }

// planner decides which nodes run a request of Wazuh's type "distributed_master", which
// the master splits among the nodes.
type planner struct {
	own    string
	agents Agents
	nodes  func() []string // returns the connected nodes; see NewMaster
}

// plan selects the nodes for a request. An error fails the whole request.
func (p planner) plan(ctx context.Context, r *Request) (plan, error) {
	t, err := targetsOf(r.Args)
	if err != nil {
		return plan{}, err
	}
	shares, err := p.candidates(ctx, r, t)
	if err != nil {
		return plan{}, err
	}
	out := plan{shares: shares, named: len(shares)}
	switch {
	case t.node != "" || t.hasNodes:
		err = p.authorise(r, &out, len(shares) > 0)
		out.named = len(out.shares)
	case len(shares) == 0:
		err = p.authorise(r, &out, false)
	}
	if err != nil {
		return plan{}, err
	}
	out.shares = p.assignOrphans(out.shares)
	return out, nil
}

// targets holds the arguments of a request that name agents or nodes.
type targets struct {
	hasAgents, allAgents bool
	agents               []string
	node                 string
	hasNodes, allNodes   bool
	nodes                []string
}

func targetsOf(args result.Object) (t targets, err error) {
	if one, ok := argument(args, argAgent); ok {
		t.hasAgents = true
		if t.agents, t.allAgents, err = stringList(argAgent, one); err != nil {
			return t, err
		}
	}
	if list, ok := argument(args, argAgents); ok {
		t.hasAgents = true
		if t.agents, t.allAgents, err = stringList(argAgents, list); err != nil {
			return t, err
		}
	}
	if node, ok := argument(args, argNode); ok {
		if err := json.Unmarshal(node, &t.node); err != nil {
			return t, fmt.Errorf("%s is not a string", argNode)
		}
	}
	if list, ok := argument(args, argNodes); ok {
		t.hasNodes = true
		t.nodes, t.allNodes, err = stringList(argNodes, list)
	}
	return t, err
}

func argument(args result.Object, name string) (json.RawMessage, bool) {
	v := args.Get(name)
	return v, v != nil && string(v) != "null"
}

// stringList decodes a list of strings or a single string. The result "all" is true if
// the value is the single string "*".
func stringList(name string, v json.RawMessage) (list []string, all bool, err error) {
	var one string
	if json.Unmarshal(v, &one) == nil {
		return []string{one}, one == "*", nil
	}
	if err := json.Unmarshal(v, &list); err != nil {
		return nil, false, fmt.Errorf("%s is not a list of strings", name)
	}
	return list, false, nil
}

// candidates returns the nodes that the request's arguments select, before permissions
// are checked. Their answers are later merged in the same order. An empty result means
// all nodes.
func (p planner) candidates(ctx context.Context, r *Request, t targets) ([]share, error) {
	switch {
	case t.hasAgents:
		return p.byAgents(ctx, t)
	case t.node != "":
		return []share{{node: t.node}}, nil
	case t.hasNodes && !t.allNodes:
		var shares []share
		for _, name := range t.nodes {
			if !slices.ContainsFunc(shares, func(s share) bool { return s.node == name }) {
				shares = append(shares, share{node: name})
			}
		}
		return shares, nil
	case r.Broadcasting:
		return nil, nil
	}
	return p.nodesWithAgents(ctx)
}

// byAgents groups the requested agents by the node that they report to.
func (p planner) byAgents(ctx context.Context, t targets) ([]share, error) {
	var ids []agent.ID
	if t.node == "" && !t.allAgents {
		ids = []agent.ID{}
		for _, text := range t.agents {
			if id, err := agent.ParseID(text); err == nil {
				ids = append(ids, id)
			}
		}
	}
	found, err := p.agents.NodesOf(ctx, ids)
	if err != nil {
		return nil, fmt.Errorf("look up the nodes of agents: %w", err)
	}
	if t.node != "" {
		nodes := []string{t.node}
		if t.hasNodes && !t.allNodes {
			nodes = t.nodes
		}
		found = slices.DeleteFunc(slices.Clone(found), func(a AgentNode) bool { return !slices.Contains(nodes, a.Node) })
	}
	shares := group(found)
	if t.node != "" && !slices.ContainsFunc(shares, func(s share) bool { return s.node == t.node }) {
		shares = append(shares, share{node: t.node})
	}
	if missing := absent(t, found); len(missing) > 0 {
		shares = addShare(shares, p.own, missing)
	}
	return shares, nil
}

// group groups agents by node, with nodes in order of first occurrence.
func group(list []AgentNode) (shares []share) {
	at := make(map[string]int)
	for _, a := range list {
		i, known := at[a.Node]
		if !known {
			i = len(shares)
			at[a.Node] = i
			shares = append(shares, share{node: a.Node})
		}
		shares[i].agents = append(shares[i].agents, a.ID.String())
	}
	return shares
}

// absent returns the requested agents that don't exist. The planner assigns them to the
// master, which reports them as failed items.
func absent(t targets, found []AgentNode) (list []string) {
	if t.allAgents {
		return nil
	}
	known := make(map[agent.ID]bool, len(found))
	for _, a := range found {
		known[a.ID] = true
	}
	seen := make(map[string]bool)
	for _, text := range t.agents {
		if id, err := agent.ParseID(text); (err != nil || !known[id]) && !seen[text] {
			seen[text] = true
			list = append(list, text)
		}
	}
	return list
}

func addShare(shares []share, node string, agents []string) []share {
	i := slices.IndexFunc(shares, func(s share) bool { return s.node == node })
	if i < 0 {
		return append(shares, share{node: node, agents: agents})
	}
	shares[i].agents = append(shares[i].agents, agents...)
	return shares
}

// nodesWithAgents returns every node that has at least one agent, in descending order
// of name.
func (p planner) nodesWithAgents(ctx context.Context) (shares []share, err error) {
	found, err := p.agents.NodesOf(ctx, nil)
	if err != nil {
		return nil, fmt.Errorf("look up the nodes of agents: %w", err)
	}
	for _, s := range group(found) {
		shares = append(shares, share{node: s.node})
	}
	slices.SortFunc(shares, func(a, b share) int { return cmp.Compare(b.node, a.node) })
	return shares, nil
}

// assignOrphans assigns the agents that have no node to the master.
func (p planner) assignOrphans(shares []share) []share {
	var out []share
	connected := p.nodes()
	for _, s := range shares {
		if isNoNode(s.node, connected) {
			s.node = p.own
		}
		out = addShare(out, s.node, s.agents)
	}
	return out
}

// authorise restricts the plan to nodes that exist and that the user may read. A node
// that is dropped from the plan is reported as a failed item only if the request named
// it.
func (p planner) authorise(r *Request, out *plan, named bool) error {
	connected := p.nodes()
	var names []string
	if named {
		names = []string{}
		for _, s := range out.shares {
			if !isNoNode(s.node, connected) {
				names = append(names, s.node)
			}
		}
	}
	known := r.Nodes
	if len(known) == 0 { // the request doesn't list the cluster's nodes, so assume the connected ones
		known = connected
	}
	verdict, err := r.Permissions.Filter(rbac.Query{
		Action: "cluster:read", Type: "node:id", Named: names,
		All: func() ([]string, error) { return known, nil },
	})
	if err != nil {
		return err
	}
	denied := rbac.Denied("node:id", verdict.Denied...)
	if verdict.Refused() && !r.Broadcasting {
		return denied
	}
	if err := out.keep(verdict.Allowed, known, connected, named); err != nil {
		return err
	}
	if len(verdict.Denied) > 0 && !r.RemoveDenied && !r.Broadcasting {
		out.failed = append(out.failed, result.Failure{Err: denied, IDs: errcode.TextIDs(verdict.Denied...)})
	}
	return nil
}

// keep restricts the plan to the allowed nodes. A requested node that isn't a known
// member of the cluster becomes a failed item. A known node that isn't connected fails
// the whole request.
func (p *plan) keep(allowed, known, connected []string, named bool) error {
	var kept []share
	var absent []string
	if !named {
		p.shares = nil
		for _, name := range connected {
			if slices.Contains(allowed, name) {
				p.shares = append(p.shares, share{node: name})
			}
		}
		for _, name := range allowed {
			if !slices.Contains(connected, name) {
				return errcode.New(errcode.NodeAbsent, nil)
			}
		}
		return nil
	}
	for _, s := range p.shares {
		switch {
		case isNoNode(s.node, connected):
			kept = append(kept, s)
		case !slices.Contains(allowed, s.node):
		case !slices.Contains(known, s.node):
			absent = append(absent, s.node)
		case !slices.Contains(connected, s.node):
			return errcode.New(errcode.NodeAbsent, nil)
		default:
			kept = append(kept, s)
		}
	}
	p.shares = kept
	if len(absent) > 0 {
		p.failed = append(p.failed, result.Failure{Err: errcode.New(errcode.NodeAbsent, nil), IDs: errcode.TextIDs(absent...)})
	}
	return nil
}

// partOf returns the copy of r that is sent to one node. The copy is marked as already
// routed, has no node argument, and lists only that node's agents.
func partOf(r *Request, s share) *Request {
	part := *r
	part.FromCluster = true
	// Drop agent and node arguments whose value is null. The planner has treated them
	// as absent, and the receiving node must do the same.
	part.Args = slices.DeleteFunc(slices.Clone(r.Args), func(m result.Member) bool {
		return string(m.Value) == "null" && slices.Contains([]string{argAgent, argAgents, argNode, argNodes}, m.Name)
	})
	if part.Args.Has(argNode) {
		removeMember(&part.Args, argNode)
	} else {
		removeMember(&part.Args, argNodes)
	}
	for _, name := range []string{argAgents, argAgent} {
		if part.Args.Has(name) {
			_ = part.Args.Set(name, append([]string{}, s.agents...)) // encoding strings can't fail
			break
		}
	}
	return &part
}
