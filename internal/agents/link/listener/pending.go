package listener

import (
	"container/list"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/wakeup"
)

// evictionGrace is how long a new connection is safe from eviction. A busy node may
// need that long to read its start-up message.
const evictionGrace = 2 * time.Second

// pendingConns limits the connections that haven't authenticated yet. It also keeps the
// total number of connections within the port's share of file descriptors. There is no
// limit per address, because all agents of a site may share one address.
type pendingConns struct {
	limit int
	share *descriptors.Share
	open  atomic.Int64 // number of open connections, authenticated or not

	mu    sync.Mutex
	list  *list.List // elements are pendingConn, oldest first
	freed chan struct{}
}

type pendingConn struct {
	conn  *conn
	since time.Time
}

func newPendingConns(limit int, share *descriptors.Share) *pendingConns {
	return &pendingConns{limit: limit, share: share, list: list.New(), freed: make(chan struct{}, 1)}
}

// enter adds a connection. At the limit it waits for a free slot, evicting the oldest
// connection once its evictionGrace is over. It returns false if ctx ends first, or if
// authenticated agents hold all descriptors.
func (s *pendingConns) enter(ctx context.Context, c *conn) bool {
	for {
		wait := s.tryEnter(c, time.Now())
		if wait <= 0 {
			return wait != noRoom
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return false
		case <-s.freed:
		case <-timer.C:
		}
		timer.Stop()
	}
}

// busyPause is the retry delay when the oldest connection can't be evicted because it
// has data that we haven't read yet.
const busyPause = 10 * time.Millisecond

// noRoom is the result of tryEnter if waiting wouldn't help.
const noRoom time.Duration = -1

// tryEnter tries to add a connection. It returns 0 on success, noRoom if the connection
// must be refused, and otherwise the time to wait before retrying.
func (s *pendingConns) tryEnter(c *conn, now time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	isShort := int(s.open.Load()) >= s.share.Limit()
	if isShort && s.list.Len() == 0 {
		s.share.Refused(c.remote.Addr().String())
		return noRoom
	}
	if isShort || s.list.Len() >= s.limit {
		oldest := s.list.Front()
		first, grace := oldest.Value.(pendingConn), evictionGrace
		if isShort && !first.conn.heard.Load() {
			grace = s.share.SilentGrace()
		}
		if wait := first.since.Add(grace).Sub(now); wait > 0 {
			return wait
		}
		if first.conn.unread() > 0 {
			s.renewLocked(oldest, now)
			return busyPause
		}
		s.list.Remove(oldest)
		first.conn.pendingEntry = nil
		first.conn.closeNow()
		if isShort {
			s.share.Refused(realip.Peer(first.conn.tcp).Addr().String())
		}
	}
	s.open.Add(1)
	c.pendingEntry = s.list.PushBack(pendingConn{c, now})
	return 0
}

// renewLocked restarts the timeout of a pending connection and makes it the newest in
// the list. It is for a connection that has sent data which we haven't read yet.
func (s *pendingConns) renewLocked(e *list.Element, now time.Time) {
	e.Value = pendingConn{e.Value.(pendingConn).conn, now}
	s.list.MoveToBack(e)
}

// leave removes a connection that has authenticated or ended.
func (s *pendingConns) leave(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.pendingEntry == nil {
		return
	}
	s.list.Remove(c.pendingEntry)
	c.pendingEntry = nil
	wakeup.Notify(s.freed)
}

// closeIdle closes the connections opened before the given time, except those with
// unread data.
func (s *pendingConns) closeIdle(before time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for e := s.list.Front(); e != nil && e.Value.(pendingConn).since.Before(before); e = s.list.Front() {
		c := e.Value.(pendingConn).conn
		if c.unread() > 0 {
			s.renewLocked(e, time.Now())
			continue
		}
		s.list.Remove(e)
		c.pendingEntry = nil
		c.closeNow()
	}
}
