package listener

import (
	"net/netip"
	"time"

	"testudo/internal/installation/agent"
)

// This file reports the agents' links to the cluster, which compares them to find one key at two nodes
// (see package refusalwatch).

// maxRecent is the size of Listener.recent.
const maxRecent = 1024

// storeLink numbers a new link, and makes it the agent's current link. The caller holds a.linkMu.
func (l *Listener) storeLink(a *agentState, k *link) {
	k.isResumed = k.conn != nil && k.conn.isResuming
	if k.isResumed {
		k.began = k.began.Add(-k.conn.resumedAge)
	}
	l.linksMu.Lock()
	defer l.linksMu.Unlock()
	l.lastLinkNumber++
	l.recent[l.lastLinkNumber%maxRecent] = a
	k.number = l.lastLinkNumber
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
	// IsResumed means that the link has survived a restart of the node. Age excludes the restart's duration.
	IsResumed bool `json:"resumed,omitempty"`
	// IsLive means that there is no sign that the agent has left. A second machine at this node can't replace a
	// live TCP connection.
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

// LinkedSince returns the agents whose Link.Number is higher than number, and the highest number so far. It scans
// all agents only if more than maxRecent links are new.
func (l *Listener) LinkedSince(number uint64) (ids []agent.ID, newest uint64) {
	agents := map[*agentState]bool{}
	l.linksMu.Lock()
	newest = l.lastLinkNumber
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
