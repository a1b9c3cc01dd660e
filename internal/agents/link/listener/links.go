package listener

import (
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/platform/wakeup"
)

// closeWait is how long a new connection waits for the agent's previous one to close.
// Behind a load balancer, the close can arrive after the new start-up message.
const closeWait = 500 * time.Millisecond

// claim reports whether the agent may send on c, or over UDP if c is nil. An agent has
// one current connection (agentState.link): the one that carried its latest control
// message. While that connection is open, messages from elsewhere are refused, unless
// the agent has been silent for Config.OvertakeAfter.
func (l *Listener) claim(a *agentState, c *conn, from netip.AddrPort, now time.Time, m envelope.Message) bool {
	_, isControl := m.IsControl()
	for waited := false; ; waited = true {
		current := a.link.Load()
		if current != nil && current.isFrom(c, from) || c != nil && c.replaced.Load() {
			return true
		}
		a.linkMu.Lock()
		current = a.link.Load()
		former, free := l.isFree(a, current, now, waited)
		if free {
			if isControl {
				a.noteLink(now)
				l.storeLink(a, &link{
					conn: c, remote: from, registration: a.registration.Load(), first: m.Counter.Number(), began: now,
				})
			}
			if c != nil {
				c.previous = former
			} else if isControl {
				l.admission.addUDP(a)
			}
		}
		a.linkMu.Unlock()
		if free || c == nil || waited {
			return free
		}
		timer := time.NewTimer(closeWait)
		select {
		case <-former.done:
		case <-timer.C:
		}
		timer.Stop()
		now = time.Now()
	}
}

// isFrom reports whether the link uses the connection c. If c is nil, it reports
// whether the link uses UDP with the given address.
func (k *link) isFrom(c *conn, from netip.AddrPort) bool {
	return k.conn == c && (c != nil || k.remote == from)
}

// isFree reports whether a new connection may replace the agent's current one. It also
// returns the current connection, unless that has ended.
//
// The caller sets waited if it has already waited for the current connection to close.
// That allows the replacement in two more cases:
//   - The agent has closed the connection, but some of its messages are still
//     unhandled.
//   - We have paused reading from the connection because the analysis engine is slow,
//     so we can't tell whether the agent has closed it.
func (l *Listener) isFree(a *agentState, current *link, now time.Time, waited bool) (former *conn, free bool) {
	if current == nil || current.conn == nil {
		return nil, true
	}
	former = current.conn
	switch {
	case former.hasEnded():
		return nil, true
	case former.replaced.Load():
	case waited && (former.isClosedByPeer() || former.throttled.Load()),
		current.isOutdated(a),
		l.c.OvertakeAfter > 0 && now.Sub(a.lastHeard()) > l.c.OvertakeAfter:
		former.replace()
	default:
		return former, false
	}
	return former, true
}

// isOutdated reports whether the agent's key has changed since the link was created. No
// further message on such a link can be accepted.
func (k *link) isOutdated(a *agentState) bool {
	r := a.registration.Load()
	return r != nil && !r.secret.Equal(k.registration.secret)
}

// replace marks c as superseded by a newer connection. Messages on c are still handled
// until c has been silent for the duration closeWait.
func (c *conn) replace() {
	c.replaced.Store(true)
	_ = c.tcp.SetReadDeadline(time.Now().Add(closeWait))
}

// isClosedByPeer reports whether the agent has closed the connection, even if unread
// data remains.
func (c *conn) isClosedByPeer() bool {
	const established = 1
	closed := true // stays true if raw.Control fails, which means that we have closed the socket
	_ = c.raw.Control(func(fd uintptr) {
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		closed = err != nil || info.State != established
	})
	return closed
}

// hasEnded reports whether the connection is closed and all its messages are handled.
func (c *conn) hasEnded() bool { return wakeup.IsClosed(c.done) }
