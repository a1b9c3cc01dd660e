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

// This file distinguishes two machines with one key from an agent that reconnects
// (see package refusalwatch).

const (
	// lateTime is how long an agent's old connection may deliver messages after the agent has left it.
	lateTime = 30 * time.Second
	// rivalMemory is how long a link remembers a refused connection.
	rivalMemory = 5 * time.Minute
)

// Cluster finds an agent's connection at another node, the holder of its key. If in doubt, it reports no holder.
type Cluster interface {
	// HolderOfSharedKey finds the holder only if a second machine is known to use the key. It blocks only if
	// mayWait is set.
	HolderOfSharedKey(ctx context.Context, id agent.ID, from netip.Addr, mayWait bool) (_ refusals.Place, exists bool)
	// Holder finds the holder of any key, and may block briefly. Under load it looks only if isSuspect is set.
	Holder(ctx context.Context, id agent.ID, isSuspect bool) (_ Holder, exists bool)
}

// IsOtherMachine reports whether two connections with the same key belong to different machines. number is the
// number of a message on the earlier connection, and laterFirst the number of the later connection's first
// message. overlap is how long both connections have existed. An agent numbers its messages in order, so its
// delayed messages have lower numbers.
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

// inUse returns the refusal of a sender whose key has a link at this node. The refusal names a holder only if the
// link has carried a message since an earlier refusal. Otherwise the link may be the sender's own half-open
// connection.
func (l *Listener) inUse(s *sender, number uint64) refusal {
	a := s.agent
	now := time.Now()
	a.linkMu.Lock()
	defer a.linkMu.Unlock()
	k := a.link.Load()
	last := a.stayLast.Load()
	if k == nil {
		return keyInUse(a.id, refusals.Place{})
	}
	if !k.rival.isRecent() {
		k.rival = &rival{first: number, holderLast: last, began: now}
	}
	k.rival.last = now
	hasSpoken := last != k.rival.holderLast
	overlap := a.lastHeard().Sub(k.rival.began)
	if !hasSpoken || !IsOtherMachine(last, k.rival.first, overlap) {
		return keyInUse(a.id, refusals.Place{})
	}
	return keyInUse(a.id, refusals.Place{Address: k.remote.Addr()})
}

func keyInUse(id string, holder refusals.Place) refusal {
	return refusal{
		reason: InUse, agent: id, holder: holder, level: slog.LevelWarn,
		text: fmt.Sprintf("Agent key already in use: agent ID '%s'", id),
	}
}

// Holder is an agent's live connection at another node.
type Holder struct {
	refusals.Place
	Last uint64 `json:"last"` // see Link
}

// checkElsewhere refuses the first message of a connection, or of a new source of datagrams, if another
// machine uses its key at another node. c is nil for UDP.
func (l *Listener) checkElsewhere(a *agentState, c *conn, from netip.AddrPort, number uint64) error {
	isEstablished := c != nil && (c.agent.Load() != nil || c.isResuming)
	if l.c.Cluster == nil || isEstablished {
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
	holder, exists := l.c.Cluster.Holder(l.life, a.number(), a.hasRemoteRival())
	if !exists || c.isClosedByPeer() { // an attempt that the agent has abandoned has an old number
		return nil
	}
	return a.checkHolder(holder, from.Addr(), number)
}

// hasRemoteRival reports whether a link at another node has lately kept a connection out.
func (a *agentState) hasRemoteRival() bool {
	a.linkMu.Lock()
	defer a.linkMu.Unlock()
	return a.remoteRival.isRecent()
}

// checkHolder refuses a connection unless the agent has moved here from holder. An agent that moves continues its
// message counter, whereas a clone starts from the value at which it was copied. A crash may also reset the
// counter. So, as in inUse, the refusal names the holder only if the holder has sent a message since an earlier
// refusal.
func (a *agentState) checkHolder(holder Holder, from netip.Addr, number uint64) error {
	a.linkMu.Lock()
	defer a.linkMu.Unlock()
	r := a.remoteRival
	isProven := r.isRecent() && holder.Last != r.holderLast
	isKnownClone := isProven && from == r.address // each attempt raises its counter, which may pass the holder's
	if number > holder.Last && !isKnownClone {
		return nil
	}
	if !r.isRecent() {
		r = &rival{holderLast: holder.Last, address: from}
		a.remoteRival = r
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
	l.c.Refusals.Note(refusals.Attempt{
		Reason: refusals.KeyInUse, Agent: id, From: k.remote.Addr(), Holder: holder,
	})
}
