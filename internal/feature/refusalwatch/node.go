package refusalwatch

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
)

const (
	// sharedLifetime is how long a node guards a shared key after the master has last named it.
	sharedLifetime = 5 * roundInterval
	// maxQuestions limits the concurrent lookups of a key's holder.
	maxQuestions = 4
	// checksPerSecond limits the holder lookups for unsuspected agents, so that a reconnect storm isn't delayed.
	checksPerSecond = 10
	// maxProbes limits the queued probes, and probeTime is the timeout of each.
	maxProbes = 64
	probeTime = time.Second
)

// Port is the agents' port. listener.Listener implements it.
type Port interface {
	Link(agent.ID) (listener.Link, bool)
	LinkedSince(number uint64) (ids []agent.ID, newest uint64)
	Evict(id agent.ID, number uint64, holder refusals.Place)
}

// findHolder returns where an agent is connected at another node, or the zero value.
type findHolder func(context.Context, agent.ID) listener.Holder

// Node is a node's end of the watch. It outlives the node's roles.
type Node struct {
	Name  string
	Table *refusals.Table
	// Port and Ask are nil unless the node serves agents itself. Set them before any role runs.
	Port Port
	Ask  func(ctx context.Context, id string, request []byte) ([]byte, error)

	shared    atomic.Pointer[map[agent.ID]guardedKey] // nil before the first round
	find      atomic.Pointer[findHolder]              // of the current role
	questions chan struct{}
	checks    *rate.Limiter
	probes    chan agent.ID
}

// guardedKey is a shared key with the time at which the master last named it.
type guardedKey struct {
	sharedKey
	received time.Time
}

func (k guardedKey) isCurrent() bool { return time.Since(k.received) <= sharedLifetime }

// NewNode returns the Node for the node with this name.
func NewNode(name string, table *refusals.Table) *Node {
	return &Node{
		Name:      name,
		Table:     table,
		questions: make(chan struct{}, maxQuestions),
		checks:    rate.NewLimiter(checksPerSecond, checksPerSecond),
		probes:    make(chan agent.ID, maxProbes),
	}
}

// Run probes agents until ctx ends, so that they send a message. That exposes a clone sooner, because the other
// machine's next keep-alive may be 20 s away.
func (n *Node) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case id := <-n.probes:
			asking, cancel := context.WithTimeout(ctx, probeTime)
			_, _ = n.Ask(asking, id.String(), []byte("agent getstate")) // only the answer's message number matters
			cancel()
		}
	}
}

// Holder implements listener.Cluster.
func (n *Node) Holder(ctx context.Context, id agent.ID, isSuspect bool) (holder listener.Holder, exists bool) {
	if isSuspect || n.checks.Allow() {
		holder = n.askForHolder(ctx, id)
	}
	return holder, holder.Node != ""
}

// HolderOfSharedKey implements listener.Cluster.
func (n *Node) HolderOfSharedKey(ctx context.Context, id agent.ID, from netip.Addr, mayWait bool) (holder refusals.Place, exists bool) {
	shared := n.shared.Load()
	if shared == nil {
		return holder, false
	}
	key, isShared := (*shared)[id]
	if !isShared || !key.isCurrent() {
		return holder, false
	}

	holder = key.Holder
	if mayWait {
		holder = n.askForHolder(ctx, id).Place
	}
	from = from.WithZone("")
	isElsewhere := holder.Node != "" && holder.Node != n.Name
	isHolderItself := from == holder.Address && !slices.Contains(key.Rivals, from) // its old connection is half-open
	return holder, isElsewhere && !isHolderItself
}

func (n *Node) askForHolder(ctx context.Context, id agent.ID) (holder listener.Holder) {
	ctx, cancel := context.WithTimeout(ctx, 2*nodeTimeout)
	defer cancel()
	select {
	case n.questions <- struct{}{}:
		defer func() { <-n.questions }()
	case <-ctx.Done():
		return holder
	}
	if find := n.find.Load(); find != nil {
		return (*find)(ctx, id)
	}
	return holder
}

// answer carries out a request, and returns the node's state.
func (n *Node) answer(r request) (s state) {
	if r.Round != nil {
		n.follow(r.Round)
		s.Refusals = n.Table.Report()
	}
	if n.Port == nil {
		return s
	}
	if r.Round != nil && r.Round.Since != nil {
		s.Arrived, s.Newest = n.Port.LinkedSince(*r.Round.Since)
	}
	for _, id := range r.Links {
		if k, exists := n.Port.Link(id); exists {
			s.Links = append(s.Links, k)
		}
	}
	return s
}

// follow stores the shared keys of a round, and carries out its orders.
func (n *Node) follow(r *round) {
	shared := map[agent.ID]guardedKey{}
	if old := n.shared.Load(); old != nil { // keep recent keys: a new master needs some rounds to find them
		shared = maps.Clone(*old)
		maps.DeleteFunc(shared, func(_ agent.ID, k guardedKey) bool { return !k.isCurrent() })
	}
	for _, key := range r.Shared {
		shared[key.Agent] = guardedKey{key, time.Now()}
	}
	n.shared.Store(&shared)

	for _, o := range r.Orders {
		switch {
		case n.Port == nil:
		case o.Holder.Node != "":
			n.Port.Evict(o.Agent, o.Link, o.Holder)
		default:
			select {
			case n.probes <- o.Agent:
			default: // the queue is full; the agent's next keep-alive will do
			}
		}
	}
}
