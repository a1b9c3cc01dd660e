package replica

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// This file adapts the election's timeout to delays
// (docs/internals/masters.md#the-timeout-adapts).

const (
	// maxTimeout limits the growth of the timeout. A longer delay is an outage.
	maxTimeout = 10 * time.Second
	// delayWindow is how long a delay affects the timeout.
	delayWindow = 2 * time.Minute
	// peerTimeoutTTL is how long another member's request for a timeout applies. It outlasts an election.
	peerTimeoutTTL = 2 * maxTimeout
)

// delay is a period in which this process stalled, or a peer's answer was late.
type delay struct {
	length time.Duration
	ended  time.Time
}

// adaptiveTimeout derives the election's timeout from delays. It is safe for concurrent use.
type adaptiveTimeout struct {
	base time.Duration // Config.Timeout

	mu       sync.Mutex
	delays   []delay       // the oldest first; they don't overlap
	needed   time.Duration // the timeout that the delays require; 0 if base is enough
	byPeer   time.Duration // the longest timeout that another member has asked for
	byPeerAt time.Time
}

// get returns the timeout in force.
func (t *adaptiveTimeout) get() time.Duration { return max(t.base, t.requested(true)) }

// requested returns the timeout to request from another member, or 0 for none. Only a leader
// includes other members' requests; otherwise members would echo a request for ever.
func (t *adaptiveTimeout) requested(withOthers bool) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.delays); n > 0 && time.Since(t.delays[n-1].ended) > delayWindow {
		t.delays, t.needed = nil, 0
	}
	if withOthers && time.Since(t.byPeerAt) < peerTimeoutTTL {
		return max(t.needed, t.byPeer)
	}
	return t.needed
}

// notePeer records the timeout that another member asks for. A shorter timeout replaces a
// longer one only if no member has repeated the longer one for a while.
func (t *adaptiveTimeout) notePeer(requested time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if requested = min(requested, maxTimeout); requested >= t.byPeer || requested > 0 && time.Since(t.byPeerAt) >= peerTimeoutTTL/2 {
		t.byPeer, t.byPeerAt = requested, time.Now()
	}
}

// observe records that something due at the given time has happened only now. The timeout
// becomes at least twice the second-longest recent delay. So a single delay changes nothing,
// and neither does a dead peer, which never answers.
func (t *adaptiveTimeout) observe(due time.Time) {
	late := delay{time.Since(due), time.Now()}
	if late.length <= t.base/2 || late.length > maxTimeout {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.delays); n > 0 && due.Before(t.delays[n-1].ended) { // one stall holds up several requests
		t.delays[n-1].length = max(t.delays[n-1].length, late.length)
	} else {
		t.delays = append(t.delays, late)
	}
	for len(t.delays) > 2 && time.Since(t.delays[0].ended) > delayWindow {
		t.delays = t.delays[1:]
	}
	if n := len(t.delays); n > 1 {
		sorted := slices.SortedFunc(slices.Values(t.delays), func(a, b delay) int { return cmp.Compare(a.length, b.length) })
		for t.needed = t.base; t.needed < 2*sorted[n-2].length; {
			t.needed *= 2
		}
		t.needed = min(t.needed, maxTimeout)
	}
}

// adaptTimeout measures how late this process gets to run, and logs each change of the
// timeout, until ctx ends.
func (r *Replica) adaptTimeout(ctx context.Context) {
	base := r.cfg.Timeout
	for last := base; ; {
		due := time.Now().Add(base / 2)
		if !lifecycle.Sleep(ctx, base/2) {
			return
		}
		r.timeout.observe(due)
		now := r.timeout.get()
		if _, in := r.current(); in != nil && now != last {
			wakeup.Notify(in.wake)
		}
		switch {
		case now > last:
			r.cfg.Log.Warn(fmt.Sprintf("Raised the election's timeout to %v, because master-eligible nodes stall or answer late. "+
				"A failover takes longer meanwhile; give these nodes more CPU time, or check their links", now))
		case now < last:
			r.cfg.Log.Info(fmt.Sprintf("Lowered the election's timeout to %v", now))
		}
		last = now
	}
}

// applyTimeout passes the timeout in force to raft.
func (in *instance) applyTimeout() {
	timeout := in.r.timeout.get()
	in.configure(func(c *raft.Config) {
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = timeout, timeout, timeout
		// A leader derives only the pace of its heartbeats from HeartbeatTimeout. It keeps
		// that pace, because a member learns of a longer timeout only from a heartbeat.
		if in.leadingTerm() != 0 {
			c.HeartbeatTimeout = in.cfg.Timeout
		}
	})
}

// configure changes the settings of the running raft. Raft reads them from an atomic value
// at each use. Its ReloadConfig stores that value too, but can't change LeaderLeaseTimeout,
// so a leader would step down as early as before.
func (in *instance) configure(change func(*raft.Config)) {
	in.configuring.Lock()
	defer in.configuring.Unlock()
	field := reflect.ValueOf(in.raft).Elem().FieldByName("conf")
	settings := reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Interface().(*atomic.Value)
	c := settings.Load().(raft.Config)
	change(&c)
	settings.Store(c)
}
