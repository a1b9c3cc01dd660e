package listener

import (
	"cmp"
	"maps"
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
)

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
// node. Agents that came back after being refused go last.
func (l *Listener) Shed(n int, refuse bool) {
	all := slices.DeleteFunc(l.departures(), func(d departure) bool { return d.agentID() == "" || d.conn != nil && d.conn.sealed.Load() })
	a := &l.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.leaving) > 0 {
		return
	}
	maps.DeleteFunc(a.bans, func(_ string, b ban) bool { return time.Since(b.until) > banMemory })
	for i, d := range all {
		all[i].refuse = refuse
		if a.bans[d.agentID()].cameBack {
			all[i].rank = -1
		} else if d.conn != nil {
			all[i].rank = int64(d.conn.number)
		}
	}
	slices.SortFunc(all, func(x, y departure) int { return cmp.Compare(y.rank, x.rank) })
	a.leaving = all[:min(n, len(all))]
	wakeup.Notify(a.changed)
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
