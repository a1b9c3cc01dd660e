package listener

import (
	"container/list"
	"context"
	"sync"
	"time"

	"testudo/internal/platform/wakeup"
)

// strangerGrace is how long a connection is left alone although others wait for its
// place: a busy node may need that long to read a start-up.
const strangerGrace = 2 * time.Second

// strangers are the connections without an authenticated message. There is no bound for
// one address: a whole site may come from one.
type strangers struct {
	limit int

	mu    sync.Mutex
	list  *list.List // of stranger: the oldest first
	freed chan struct{}
}

type stranger struct {
	conn  *conn
	since time.Time
}

func newStrangers(limit int) *strangers {
	return &strangers{limit: limit, list: list.New(), freed: make(chan struct{}, 1)}
}

// enter adds a connection. If there is no room, it waits for some, and closes the oldest
// connection after its grace. It returns false if ctx ends first.
func (s *strangers) enter(ctx context.Context, c *conn) bool {
	for {
		wait := s.tryEnter(c, time.Now())
		if wait <= 0 {
			return true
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

// busyPause is the time between two attempts to enter while the node is too busy to read
// what others have sent.
const busyPause = 10 * time.Millisecond

// tryEnter adds a connection, or returns how long the oldest one is left alone.
func (s *strangers) tryEnter(c *conn, now time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.list.Len() >= s.limit {
		oldest := s.list.Front()
		first := oldest.Value.(stranger)
		if wait := first.since.Add(strangerGrace).Sub(now); wait > 0 {
			return wait
		}
		if first.conn.unread() > 0 {
			s.renewLocked(oldest, now)
			return busyPause
		}
		s.list.Remove(oldest)
		first.conn.place = nil
		first.conn.cut()
	}
	c.place = s.list.PushBack(stranger{c, now})
	return 0
}

// renewLocked gives a connection its time again, because it waits for us.
func (s *strangers) renewLocked(e *list.Element, now time.Time) {
	e.Value = stranger{e.Value.(stranger).conn, now}
	s.list.MoveToBack(e)
}

// leave removes a connection that has authenticated itself or ended.
func (s *strangers) leave(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.place == nil {
		return
	}
	s.list.Remove(c.place)
	c.place = nil
	wakeup.Notify(s.freed)
}

// cutSilent closes the connections that were opened before a time and have sent nothing
// that isn't read yet.
func (s *strangers) cutSilent(before time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for e := s.list.Front(); e != nil && e.Value.(stranger).since.Before(before); e = s.list.Front() {
		c := e.Value.(stranger).conn
		if c.unread() > 0 {
			s.renewLocked(e, time.Now())
			continue
		}
		s.list.Remove(e)
		c.place = nil
		c.cut()
	}
}
