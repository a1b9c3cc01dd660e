package listener

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"testudo/internal/platform/wakeup"
)

// This file sends some of the agents to other nodes, while the port stays open.

const (
	// maxRefusals is how often a shed agent is refused. It is the default of an agent's
	// max_retries, after which the agent tries its next server, or the same one if it has no other.
	maxRefusals = 5
	// refusalTime ends the refusals even if the agent hasn't used them up.
	refusalTime = 2 * time.Minute
	// banMemory is how long the listener then remembers whether the agent came back.
	banMemory = 24 * time.Hour

	// busyRate is the number of events a second above which Shed spares an agent. By default, an
	// agent keeps only 1,024 log lines during the 50 s that it takes to reach its next server.
	// This is half of that rate, because it is compared with an average.
	busyRate = 10
	// visitGap is the silence after which an agent that connects begins a new visit.
	visitGap = time.Minute
)

// visit is the start of an agent's stay at this node. It outlasts a quick reconnection.
type visit struct {
	began        time.Time
	eventsBefore uint64
}

// noteLink begins a new visit if the agent has been away. The caller holds linkMu.
func (a *agentState) noteLink(now time.Time) {
	if a.visit.Load() == nil || now.Sub(a.lastHeard()) > visitGap {
		a.visit.Store(&visit{now, a.events.Load()})
	}
}

// eventRate returns the agent's average number of events a second during its visit. A visit counts
// as at least a minute, because it begins with the backlog of the agent's move.
func (a *agentState) eventRate(now time.Time) int64 {
	v := a.visit.Load()
	if v == nil {
		return 0
	}
	return int64(float64(a.events.Load()-v.eventsBefore) / max(now.Sub(v.began), time.Minute).Seconds())
}

// ban keeps a shed agent from coming straight back.
type ban struct {
	until    time.Time
	refusals int
	cameBack bool // the agent outlasted the refusals, so it may know no other node
}

// Count returns the number of connected agents that stay, and of those that are being sent
// away. An agent has left once the listener has passed on all its events.
func (l *Listener) Count() (staying, leaving int) {
	leaving = l.admission.queued() // first, so that an agent that is dismissed meanwhile isn't missed
	leaving += int(l.admission.sealed.Load())
	total := int(l.admission.authenticated.Load())
	l.eachUDP(func(string) { total++ })
	leaving = min(leaving, total)
	return total - leaving, leaving
}

// forget takes a connection that has ended out of Count.
func (a *admission) forget(c *conn) {
	if c.agent.Load() != nil {
		a.authenticated.Add(-1)
	}
	if c.sealed.Load() {
		a.sealed.Add(-1)
	}
}

// Shed asks up to n agents to reconnect, in batches and without losing their events. With refuse,
// it then refuses each until the agent tries its next server. Shed doesn't block. It does nothing
// until the previous call's agents have all been asked.
//
// The newest TCP connections go first, because they are most likely to have come from another
// node. Busy agents follow the others, the busiest last, because they drop log lines while they
// are refused; with spareBusy they stay. Agents that came back after being refused go last of all.
func (l *Listener) Shed(n int, refuse, spareBusy bool) {
	all := slices.DeleteFunc(l.departures(), func(d departure) bool { return d.agentID() == "" || d.conn != nil && d.conn.sealed.Load() })
	now := time.Now()
	for i, d := range all {
		all[i].refuse, all[i].rank = refuse, l.rankOf(d, now)
	}
	all = slices.DeleteFunc(all, func(d departure) bool { return spareBusy && d.rank < 0 })
	a := &l.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.leaving) > 0 {
		return
	}
	maps.DeleteFunc(a.bans, func(_ string, b ban) bool { return time.Since(b.until) > banMemory })
	for i, d := range all {
		if a.bans[d.agentID()].cameBack {
			all[i].rank = math.MinInt64
		}
	}
	slices.SortFunc(all, func(x, y departure) int { return cmp.Compare(y.rank, x.rank) })
	a.leaving = all[:min(n, len(all))]
	wakeup.Notify(a.changed)
}

// rankOf returns an agent's place in Shed's order: positive for TCP, 0 for UDP, and negative if
// the agent is busy.
func (l *Listener) rankOf(d departure, now time.Time) int64 {
	if a := l.keys.byID([]byte(d.agentID())); a != nil {
		if rate := a.eventRate(now); rate > busyRate {
			return -rate
		}
	}
	if d.conn == nil {
		return 0
	}
	return int64(d.conn.number)
}

// ban begins the refusals of an agent. The map has at most one entry for each agent.
func (a *admission) ban(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.bans[id] = ban{until: time.Now().Add(refusalTime)}
}

// refuses reports whether an agent's control message must be refused, and counts the refusal of
// a start-up message.
func (a *admission) refuses(id string, isStartup bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	b, isBanned := a.bans[id]
	switch {
	case len(a.reasons) > 0:
		return true
	case !isBanned || !isStartup || b.cameBack || time.Now().After(b.until):
		return false
	}
	b.refusals++
	b.cameBack = b.refusals > maxRefusals
	a.bans[id] = b
	return !b.cameBack
}
