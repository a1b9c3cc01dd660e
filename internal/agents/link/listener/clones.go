package listener

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/installation/agent"
)

// This file tells two machines with one key from an agent that reconnects, and shows the agents'
// links to the cluster, which does the same across nodes (docs/internals/refusals.md#clones).

const (
	// lateTime is how long an agent's old connection may deliver messages after the agent has left it.
	lateTime = 30 * time.Second
	// rivalMemory is how long a link remembers a refused connection.
	rivalMemory = 5 * time.Minute
	// maxRecent is the size of Listener.recent.
	maxRecent = 1024
)

// Cluster finds an agent's connection at the other nodes. In doubt, it finds none.
type Cluster interface {
	// HolderOfSharedKey finds it if a second machine is known to use the key. It blocks only if mayWait is set.
	HolderOfSharedKey(ctx context.Context, id agent.ID, from netip.Addr, mayWait bool) (_ refusals.Place, exists bool)
	// Holder finds it for any agent, and may block briefly. Under load it looks only for suspects.
	Holder(ctx context.Context, id agent.ID, isSuspect bool) (_ Holder, exists bool)
}

// IsOtherMachine reports whether a message on an earlier connection comes from another machine than a
// later connection with the same key. number is that of the message, laterFirst that of the later
// connection's first one, and overlap how long both have existed. An agent numbers its messages in
// order, so its late messages have lower numbers.
func IsOtherMachine(number, laterFirst uint64, overlap time.Duration) bool {
	return number >= laterFirst || overlap > lateTime
}

// rival describes the connections that were refused because of a link.
type rival struct {
	first      uint64     // the number of the first refused message
	holderLast uint64     // the number of the link's latest message at that time
	address    netip.Addr // of the first refused connection, if the link is at another node
	began      time.Time
	last       time.Time
}

func (r *rival) isRecent() bool { return r != nil && time.Since(r.last) <= rivalMemory }

// inUse returns the refusal of a sender whose key has a link at this node. The refusal names a holder
// only if that has spoken since an earlier refusal. Otherwise the link may be the sender's own, half-open one.
func (l *Listener) inUse(s *sender, number uint64) refusal {
	a, now := s.agent, time.Now()
	a.linkMu.Lock()
	defer a.linkMu.Unlock()
	k, last := a.link.Load(), a.stayLast.Load()
	if k == nil {
		return keyInUse(a.id, refusals.Place{})
	}
	if !k.rival.isRecent() {
		k.rival = &rival{first: number, holderLast: last, began: now}
	}
	k.rival.last = now
	if last == k.rival.holderLast || !IsOtherMachine(last, k.rival.first, a.lastHeard().Sub(k.rival.began)) {
		return keyInUse(a.id, refusals.Place{})
	}
	return keyInUse(a.id, refusals.Place{Address: k.remote.Addr()})
}

func keyInUse(id string, holder refusals.Place) refusal {
	return refusal{reason: InUse, agent: id, holder: holder, level: slog.LevelWarn, text: fmt.Sprintf("Agent key already in use: agent ID '%s'", id)}
}

// Holder is an agent's live connection at another node.
type Holder struct {
	refusals.Place
	Last uint64 `json:"last"` // see Link
}

// checkElsewhere refuses the first message of a connection, or of a new source of datagrams, if another
// machine uses its key at another node. c is nil for UDP.
func (l *Listener) checkElsewhere(a *agentState, c *conn, from netip.AddrPort, number uint64) error {
	if l.c.Cluster == nil || c != nil && (c.agent.Load() != nil || c.isResuming) {
		return nil
	}
	if k := a.link.Load(); k != nil && k.isFrom(c, from) {
		return nil
	}
	if holder, exists := l.c.Cluster.HolderOfSharedKey(l.life, a.number(), from.Addr(), c != nil); exists {
		return keyInUse(a.id, holder)
	}
	if c == nil {
		return nil
	}
	holder, exists := l.c.Cluster.Holder(l.life, a.number(), a.hasFarRival())
	if !exists || c.isClosedByPeer() { // an attempt that the agent has abandoned has an old number
		return nil
	}
	return a.checkHolder(holder, from.Addr(), number)
}

// hasFarRival reports whether a link at another node has lately kept a connection out.
func (a *agentState) hasFarRival() bool {
	a.linkMu.Lock()
	defer a.linkMu.Unlock()
	return a.farRival.isRecent()
}

// checkHolder refuses a connection unless the agent has moved from holder. An agent that moves goes on
// counting, whereas a clone begins where it was copied. As in inUse, the refusal names the holder only if
// that has spoken since an earlier one: a crash may have reset the agent's counter.
func (a *agentState) checkHolder(holder Holder, from netip.Addr, number uint64) error {
	a.linkMu.Lock()
	defer a.linkMu.Unlock()
	r := a.farRival
	isProven := r.isRecent() && holder.Last != r.holderLast
	isKnownClone := isProven && from == r.address // its attempts count too, so it may overtake the holder
	if number > holder.Last && !isKnownClone {
		return nil
	}
	if !r.isRecent() {
		r = &rival{holderLast: holder.Last, address: from}
		a.farRival = r
	}
	r.last = time.Now()
	if !isProven {
		return keyInUse(a.id, refusals.Place{})
	}
	return keyInUse(a.id, holder.Place)
}

// number returns the agent's id, or 0 if its line in client.keys has an invalid one.
func (a *agentState) number() agent.ID {
	id, _ := agent.ParseID(a.id)
	return id
}

// storeLink numbers a new link, and makes it the agent's current one. The caller holds a.linkMu.
func (l *Listener) storeLink(a *agentState, k *link) {
	k.isResumed = k.conn != nil && k.conn.isResuming
	if k.isResumed {
		k.began = k.began.Add(-k.conn.resumedAge)
	}
	l.linksMu.Lock()
	defer l.linksMu.Unlock()
	l.links++
	l.recent[l.links%maxRecent] = a
	k.number = l.links
	a.link.Store(k)
}

// Link describes an agent's current connection, or its source of datagrams.
type Link struct {
	Agent   agent.ID      `json:"agent"`
	Number  uint64        `json:"number"` // counts the listener's links
	Address netip.Addr    `json:"address"`
	Age     time.Duration `json:"age"`
	First   uint64        `json:"first"` // envelope.Counter.Number of its first message
	Last    uint64        `json:"last"`  // the same, of its latest message
	IsUDP   bool          `json:"udp,omitempty"`
	// IsResumed means that the link has outlasted a restart of the node, whose duration Age lacks.
	IsResumed bool `json:"resumed,omitempty"`
	// IsLive means that nothing suggests that the agent has left. At this node, a second machine
	// couldn't replace such a TCP connection.
	IsLive bool `json:"live,omitempty"`
}

// Link returns the link of an agent, if it has one.
func (l *Listener) Link(id agent.ID) (_ Link, exists bool) {
	a, k := l.linkOf(id)
	if k == nil {
		return Link{}, false
	}
	return Link{
		Agent: id, Number: k.number, Address: k.remote.Addr(), Age: time.Since(k.began),
		First: k.first, Last: a.stayLast.Load(), IsUDP: k.conn == nil, IsResumed: k.isResumed, IsLive: l.isLive(a, k),
	}, true
}

// linkOf returns an agent's state and its link. The link is nil if it has ended.
func (l *Listener) linkOf(id agent.ID) (*agentState, *link) {
	key, _ := l.keys.table.Text().Key(id)
	l.keys.mu.RLock()
	a := l.keys.agents[key.Text] // byID would keep a state for each agent of the cluster
	l.keys.mu.RUnlock()
	if a == nil {
		return nil, nil
	}
	if k := a.link.Load(); k != nil && k.isOpen(a) {
		return a, k
	}
	return a, nil
}

func (k *link) isOpen(a *agentState) bool {
	if k.conn == nil {
		return time.Since(a.lastHeard()) < datagramStay
	}
	return !k.conn.hasEnded()
}

func (l *Listener) isLive(a *agentState, k *link) bool {
	c := k.conn
	if c == nil {
		return true
	}
	isSilent := l.c.OvertakeAfter > 0 && time.Since(a.lastHeard()) > l.c.OvertakeAfter
	isLeaving := c.replaced.Load() || c.sealed.Load() || c.isClosedByPeer()
	return !isSilent && !isLeaving && !c.throttled.Load() && !k.isOutdated(a)
}

// LinkedSince returns the agents whose links have a higher Link.Number than the given one, and the
// highest number so far. It looks at all agents only if there are more than maxRecent such links.
func (l *Listener) LinkedSince(number uint64) (ids []agent.ID, newest uint64) {
	agents := map[*agentState]bool{}
	l.linksMu.Lock()
	newest = l.links
	areRecent := newest-number <= maxRecent
	for n := number + 1; areRecent && n <= newest; n++ {
		agents[l.recent[n%maxRecent]] = true
	}
	l.linksMu.Unlock()
	if !areRecent {
		l.keys.each(func(a *agentState, _ *registration) { agents[a] = true })
	}

	for a := range agents {
		if k := a.link.Load(); k != nil && k.number > number && k.isOpen(a) {
			ids = append(ids, a.number())
		}
	}
	return ids, newest
}

// Evict closes a link whose key another machine uses, as if its first message had been refused. It does
// nothing unless the agent's link still has this number.
func (l *Listener) Evict(id agent.ID, number uint64, holder refusals.Place) {
	a, k := l.linkOf(id)
	if k == nil || k.number != number {
		return
	}
	if k.conn != nil {
		k.conn.closeNow()
	} else {
		a.link.CompareAndSwap(k, nil)
	}
	l.refuse(keyInUse(a.id, holder), k.remote, 0)
	l.c.Refusals.Note(refusals.Attempt{Reason: refusals.KeyInUse, Agent: id, From: k.remote.Addr(), Obstacle: refusals.Obstacle{Holder: holder}})
}
