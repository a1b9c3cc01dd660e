package masterport

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"sync"
)

// visitor is a connection that the port has accepted and not yet passed on.
type visitor struct {
	conn      net.Conn
	host      string
	strangers *strangers
	serial    uint64 // order of arrival

	ctx    context.Context // ends on eviction or when Serve stops; conn is then closed
	cancel context.CancelFunc
	detach func() bool // stops the end of ctx from closing conn; returns false if too late
}

// admit registers a new, unauthenticated connection. At the limit it evicts another
// unauthenticated connection instead of refusing the new one, which might come from a
// master.
func (p *Port) admit(ctx context.Context, conn net.Conn) *visitor {
	v := &visitor{conn: conn, host: conn.RemoteAddr().String(), strangers: &p.strangers}
	if host, _, err := net.SplitHostPort(v.host); err == nil {
		v.host = host
	}
	v.ctx, v.cancel = context.WithCancel(ctx)
	v.detach = context.AfterFunc(v.ctx, func() { _ = conn.Close() })
	if evicted := p.strangers.add(v, p.strangerShare.Limit()); evicted != nil {
		p.strangerShare.Refused(evicted.host)
		evicted.cancel()
		p.refuse(evicted, "evicted", slog.LevelWarn, "Closed a waiting connection: too many connections are silent or wait for a master")
	}
	return v
}

// leave closes the connection, unless it was detached.
func (v *visitor) leave() {
	v.strangers.remove(v)
	if v.detach() {
		_ = v.conn.Close()
	}
	v.cancel()
}

// strangers holds the unauthenticated connections, which may be evicted. It evicts from the
// host that has the most, so that a flood from one host doesn't affect other hosts.
type strangers struct {
	mu     sync.Mutex
	count  int
	byHost map[string][]*visitor // the oldest first
	serial uint64
}

// add adds v. If that exceeds limit, it removes and returns another visitor.
func (s *strangers) add(v *visitor, limit int) (evicted *visitor) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byHost == nil {
		s.byHost = make(map[string][]*visitor)
	}
	if s.count == limit {
		var most []*visitor
		for _, list := range s.byHost {
			if len(list) > len(most) || len(list) == len(most) && list[0].serial < most[0].serial {
				most = list
			}
		}
		evicted = most[0]
		s.removeLocked(evicted)
	}
	s.serial++
	v.serial = s.serial
	s.byHost[v.host] = append(s.byHost[v.host], v)
	s.count++
	return evicted
}

// remove exempts v from eviction. It does nothing if v was removed before.
func (s *strangers) remove(v *visitor) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(v)
}

func (s *strangers) removeLocked(v *visitor) {
	list := s.byHost[v.host]
	i := slices.Index(list, v)
	if i < 0 {
		return
	}
	s.count--
	if len(list) == 1 {
		delete(s.byHost, v.host)
		return
	}
	s.byHost[v.host] = slices.Delete(list, i, i+1)
}
