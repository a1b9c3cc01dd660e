package simulate

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"
)

const (
	// paceEvery is the interval at which the operations that have become due are
	// issued.
	paceEvery = 5 * time.Millisecond
	// sampleEvery is the minimum time between two writes whose replication lag is
	// measured.
	sampleEvery = 25 * time.Millisecond
	// maxBurst limits catching up after a delay: work that is overdue by more than this
	// is skipped, just as a real agent doesn't make up for a missed keep-alive.
	maxBurst = time.Second
	// maxDraws is the maximum number of random picks made to find an agent that is
	// active and not busy.
	maxDraws = 8
)

// pacer schedules the agents' keep-alives and random events. It has exclusive access to
// every [member] whose busy flag isn't set.
type pacer struct {
	s      *Simulation
	rng    *rand.Rand
	queues []chan op // one queue for each node that agents report to
	master chan op

	began      time.Time
	keepalives float64 // keep-alives that are due but not yet issued
	events     float64
	ring       int // index of the member whose keep-alive is next
	nextSample time.Duration

	missed   int64 // keep-alives skipped because the database writes fell behind
	moved    int64
	left     int64
	returned int64
	regroups int64
}

// run issues operations until the duration is over. If ctx ends, it continues for one
// more keep-alive interval. If the channel "broken" is closed, it returns at once.
//
// During the last interval there are no random events, so every agent sends a
// keep-alive after its last event. This is needed because the databases store times in
// whole seconds: if two nodes report an agent in the same second, the master can't tell
// which report is newer.
func (p *pacer) run(ctx context.Context, broken <-chan struct{}) {
	ticker := time.NewTicker(paceEvery)
	defer ticker.Stop()
	status := time.NewTicker(time.Second)
	defer status.Stop()
	const never = time.Duration(1<<63 - 1)
	end := cmp.Or(p.s.o.Duration, never)
	interrupted := ctx.Done()
	var last time.Duration
	for {
		select {
		case <-ticker.C:
		case <-status.C:
			p.s.o.Status(p.s.status(p))
			continue
		case <-interrupted:
			interrupted, end = nil, min(end, time.Since(p.began)+p.s.o.Keepalive)
		case <-broken:
			return
		}
		now := time.Since(p.began)
		if now >= end {
			return
		}
		p.step(now, now-last, end-now > p.s.o.Keepalive)
		last = now
	}
}

// step issues the operations that have become due since the previous step.
func (p *pacer) step(now, since time.Duration, events bool) {
	count := float64(len(p.s.members))
	if events {
		p.events += p.s.o.Churn * count * since.Minutes()
	} else {
		p.events = 0
	}
	for ; p.events >= 1; p.events-- {
		p.event(now)
	}
	p.keepalives += count * float64(since) / float64(p.s.o.Keepalive)
	if maxDue := max(count*float64(maxBurst)/float64(p.s.o.Keepalive), 1); p.keepalives > maxDue {
		lost := int64(p.keepalives - maxDue)
		p.missed += lost
		p.ring = (p.ring + int(lost)) % len(p.s.members)
		p.keepalives = maxDue
	}
	for ; p.keepalives >= 1; p.keepalives-- {
		m := &p.s.members[p.ring]
		p.ring = (p.ring + 1) % len(p.s.members)
		p.keepAlive(m, now)
	}
}

// keepAlive issues an agent's keep-alive. If the agent has never connected or is due to
// reconnect, it connects the agent instead.
func (p *pacer) keepAlive(m *member, now time.Duration) {
	if m.busy.Load() {
		p.missed++
		return
	}
	switch {
	case m.state == active:
		if !p.send(p.queues[m.node], op{kind: opKeepAlive, member: m}, now) {
			p.missed++
		}
	case m.state == neverConnected:
		p.connect(m, m.node, now)
	case int64(now) >= m.backAt:
		if p.connect(m, int16(p.rng.IntN(len(p.queues))), now) {
			p.returned++
		}
	}
}

// connect makes an agent start reporting to a node. It returns false if the node's
// queue is full.
func (p *pacer) connect(m *member, node int16, now time.Duration) bool {
	oldNode, oldState := m.node, m.state
	m.node, m.state = node, active
	if p.send(p.queues[node], op{kind: opConnect, member: m}, now) {
		return true
	}
	m.node, m.state = oldNode, oldState
	p.missed++
	return false
}

// event picks a random active agent and makes it move to another node, change its group
// or disconnect.
func (p *pacer) event(now time.Duration) {
	for range maxDraws {
		m := &p.s.members[p.rng.IntN(len(p.s.members))]
		if m.busy.Load() || m.state != active {
			continue
		}
		switch draw := p.rng.IntN(10); {
		case draw < 4 && len(p.queues) > 1:
			other := (int(m.node) + 1 + p.rng.IntN(len(p.queues)-1)) % len(p.queues)
			if p.connect(m, int16(other), now) {
				p.moved++
			}
		case draw < 7 && p.s.o.Groups > 1:
			before := m.group
			m.group = int16(p.rng.IntN(p.s.o.Groups))
			if p.send(p.master, op{kind: opChangeGroup, member: m}, now) {
				p.regroups++
			} else {
				m.group = before
			}
		default:
			m.state, m.backAt = disconnected, int64(now+p.s.o.Keepalive*time.Duration(1+p.rng.IntN(3)))
			if p.send(p.queues[m.node], op{kind: opLeave, member: m}, now) {
				p.left++
			} else {
				m.state = active
			}
		}
		return
	}
}

// send queues an operation for the goroutines that write to a node's database. It
// returns false if the queue is full.
func (p *pacer) send(queue chan<- op, o op, now time.Duration) bool {
	o.sampled = o.kind == opChangeGroup || now >= p.nextSample && o.kind != opLeave
	o.member.busy.Store(true)
	select {
	case queue <- o:
		if o.sampled && o.kind != opChangeGroup {
			p.nextSample = now + sampleEvery
		}
		return true
	default:
		o.member.busy.Store(false)
		return false
	}
}
