package refusalwatch

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/listener"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

const (
	// hurriedInterval replaces roundInterval while a clone may be connected.
	hurriedInterval = 250 * time.Millisecond
	// relistInterval is how often the master forgets where agents are, and has the nodes list them
	// again. That drops the removed agents.
	relistInterval = time.Hour
)

// Master is the master's end.
type Master struct {
	Node    *Node
	Cluster *fanout.Cluster
	Judge   *refusals.Judge
	Health  *status.Board

	// These fields belong to Run.
	clones   *cloneFinder
	cursors  map[string]cursor // by node
	relisted time.Time
	orders   []nodeOrder // for the next round
	holders  map[agent.ID]listener.Holder
}

// cursor holds the number of a node's latest link that the master has seen.
type cursor struct {
	session *session.Session // nil for the master itself
	newest  uint64
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	answer := func(ctx context.Context, id agent.ID) (listener.Holder, error) {
		return m.holder(ctx, id, s.Name()), nil
	}
	fanout.HandleSlow(mux, holderCommand.Name, fanout.MaxRequest, operator.Handle(holderCommand, answer))
	return nil
}

// holder returns where an agent is connected, apart from the asking node. It ignores nodes that don't answer.
func (m *Master) holder(ctx context.Context, id agent.ID, asker string) listener.Holder {
	isOther := func(node string) bool { return node != asker }
	states, _ := m.ask(ctx, isOther, func(string) request { return request{Links: []agent.ID{id}} })
	return holdersIn(states)[id]
}

// ask returns the states of the selected nodes, and the nodes that didn't answer.
func (m *Master) ask(ctx context.Context, only func(node string) bool, requestFor func(node string) request) (map[string]state, []fanout.Gap) {
	return fanout.Ask(ctx, m.Cluster, fanout.Question[state]{
		Feature: feature,
		Timeout: nodeTimeout,
		Only:    only,
		Own:     func(context.Context) (state, error) { return m.Node.answer(requestFor(m.Cluster.Self)), nil },
		Worker: func(ctx context.Context, s *session.Session) (state, error) {
			return fanout.Call(ctx, s, nodeCommand, requestFor(s.Name()), maxStateBytes)
		},
	})
}

// Run runs the rounds until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	var find findHolder = func(ctx context.Context, id agent.ID) listener.Holder {
		return m.holder(ctx, id, m.Cluster.Self)
	}
	m.Node.find.Store(&find)
	defer m.Node.find.Store(nil)
	board := m.Health.Scope()
	defer board.ClearOwn()
	for lifecycle.WaitTick(ctx, roundInterval) {
		isUrgent := m.round(ctx, board)
		for isUrgent && lifecycle.Sleep(ctx, hurriedInterval) {
			isUrgent = m.round(ctx, board)
		}
	}
	return nil
}

// round asks all nodes and updates the findings. It reports whether the next round is urgent.
func (m *Master) round(ctx context.Context, board *status.Board) (isUrgent bool) {
	began := time.Now()
	if m.clones == nil || began.Sub(m.relisted) > relistInterval {
		m.clones = newCloneFinder()
		m.cursors = map[string]cursor{}
		m.relisted = began
	}
	suspects := m.clones.next()
	requests, sessions := m.requests(slices.Concat(suspects, firstAgents(m.Judge.Agents())))
	isPlanned := func(node string) bool { return requests[node].Round != nil }
	states, gaps := m.ask(ctx, isPlanned, func(node string) request { return requests[node] })
	if ctx.Err() != nil {
		return false
	}

	now := time.Now()
	orders := m.clones.examine(suspects, states, now, now.Sub(began))
	isUrgent = len(m.orders)+len(orders) > 0 // the next round brings the answers to this round's orders
	m.orders = orders
	m.holders = holdersIn(states)
	for _, gap := range gaps {
		delete(m.cursors, gap.Node) // its suspects were dropped, so it lists its agents again
	}

	keys := m.Judge.Keys.Text()
	reports := map[string]refusals.Report{}
	for node, s := range states {
		m.cursors[node] = cursor{sessions[node], s.Newest}
		for _, id := range s.Arrived {
			if _, exists := keys.Key(id); !exists {
				continue
			}
			isNewSuspect := m.clones.arrive(id, node)
			isUrgent = isUrgent || isNewSuspect
		}
		if node != m.Cluster.Self {
			s.Refusals.Entries = slices.DeleteFunc(s.Refusals.Entries, isJudgedLocally)
		}
		reports[node] = s.Refusals
	}
	m.Judge.Update(now, reports)
	board.Replace(m.Judge.Conditions(ctx, connectionsIn(states)))
	return isUrgent
}

// requests returns a round's request for each node, and the sessions to which their cursors belong.
func (m *Master) requests(links []agent.ID) (map[string]request, map[string]*session.Session) {
	slices.Sort(links)
	links = slices.Compact(links)
	names := m.Cluster.Names()
	shared := m.sharedKeys()
	requests, sessions := map[string]request{}, map[string]*session.Session{}
	for _, node := range names {
		sessions[node] = m.Cluster.Session(node)
		r := &round{Shared: shared}
		switch known := m.cursors[node]; {
		case len(names) == 1: // a clone needs a second node
		case known.session == sessions[node]:
			r.Since = &known.newest
		default:
			r.Since = new(uint64)
		}
		for _, o := range m.orders {
			if o.link.node == node {
				r.Orders = append(r.Orders, o.order)
			}
		}
		requests[node] = request{Links: links, Round: r}
	}
	return requests, sessions
}

// sharedKeys returns the keys that all nodes must guard: the keys of refused clones, and of the clones that this
// round evicts.
func (m *Master) sharedKeys() (list []sharedKey) {
	rivals := m.Judge.SharedKeys()
	for _, o := range m.orders {
		if o.Holder.Node != "" {
			rivals[o.Agent] = slices.Concat([]netip.Addr{o.link.Address}, rivals[o.Agent])
		}
	}
	for id, addresses := range rivals {
		if len(list) < maxAgents {
			list = append(list, sharedKey{Agent: id, Rivals: addresses, Holder: m.holders[id].Place})
		}
	}
	return list
}
