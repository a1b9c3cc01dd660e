package enrolport

import (
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/platform/admit"
	"testudo/internal/platform/descriptors"
)

// connTable holds the open connections. A connection is idle while it waits for its
// peer, and may then be evicted for a new one.
type connTable struct {
	admit.Conns[*conn]
	share    *descriptors.Share
	entering sync.Mutex // serialises enter, so that no call takes the slot that another has just freed
	stopping atomic.Bool
}

// When file descriptors are scarce, legitimate agents alone can fill the table, so enter
// doesn't evict at once. It polls every roomPoll until a connection ends or has been idle
// for idleGrace. A connection that has sent nothing is evicted sooner.
const (
	idleGrace = time.Second
	roomPoll  = 2 * time.Millisecond
)

// enter adds c as an idle connection. If the table is full, it first evicts the
// connection that has been idle longest. ok is false if the table is full and no
// connection is idle.
func (r *connTable) enter(c *conn) (evicted *conn, ok bool) {
	r.entering.Lock()
	defer r.entering.Unlock()
	for start := time.Now(); !r.Add(c, r.share.Limit()); {
		now, silentGrace := time.Now(), r.share.SilentGrace()
		mayWait := r.share.IsShort() && now.Sub(start) < idleGrace
		idlest, found := r.Evict(func(other *conn, since time.Time) bool {
			return !mayWait || now.Sub(since) >= idleGrace || now.Sub(since) >= silentGrace && !other.heard.Load()
		})
		switch {
		case found:
			r.Remove(idlest)
			idlest.interrupt()
			evicted = idlest
		case mayWait:
			time.Sleep(roomPoll)
		default:
			return nil, false
		}
	}
	return evicted, true
}

// markIdle restarts the idle time of c. It is called when data has arrived, and when
// the server starts to wait for the peer again. During shutdown it interrupts c.
func (r *connTable) markIdle(c *conn) {
	r.MarkIdle(c)
	if r.stopping.Load() {
		c.interrupt()
	}
}

// markBusy protects c from eviction while the server works on its request. It returns false
// if c has been evicted or the server is shutting down.
func (r *connTable) markBusy(c *conn) bool { return !r.stopping.Load() && r.MarkBusy(c) }

// stop interrupts the idle connections at once, and the busy ones when they become
// idle. No connections may be added afterwards.
func (r *connTable) stop() {
	r.stopping.Store(true)
	for c, ok := r.Evict(nil); ok; c, ok = r.Evict(nil) {
		c.interrupt()
	}
}

// interruptAll interrupts all connections.
func (r *connTable) interruptAll() {
	for _, c := range r.All() {
		c.interrupt()
	}
}
