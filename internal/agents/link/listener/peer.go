package listener

import (
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// originEscaper escapes colons, because the analysis engine takes the first unescaped
// colon as the end of an event's location.
var originEscaper = strings.NewReplacer("|", "||", ":", "|:")

// Origin returns the text that identifies the agent in events, such as "[007] (web-01)
// any", with colons escaped.
func (p Peer) Origin() string {
	return originEscaper.Replace("[" + p.ID + "] (" + p.Name + ") " + p.ShownAddress())
}

// ShownAddress returns the agent's registered address as it appears in events: without
// a netmask, and with IPv6 fully expanded.
func (p Peer) ShownAddress() string {
	shown, _, _ := strings.Cut(p.Address, "/")
	if a, err := netip.ParseAddr(shown); err == nil && a.Is6() {
		return a.StringExpanded()
	}
	return shown
}

// Peer returns the current connection details of an agent. The error is ErrUnknownAgent
// or ErrNotConnected.
func (l *Listener) Peer(id string) (Peer, error) {
	a := l.keys.byID([]byte(id))
	if a == nil {
		return Peer{}, fmt.Errorf("%w: %s", ErrUnknownAgent, id)
	}
	p, ok := l.peerOf(a, time.Now())
	if !ok {
		return Peer{}, fmt.Errorf("%w: %s", ErrNotConnected, id)
	}
	return p, nil
}

func (l *Listener) peerOf(a *agentState, now time.Time) (_ Peer, isConnected bool) {
	r, k := a.registration.Load(), a.link.Load()
	if r == nil || k == nil {
		return Peer{}, false
	}
	hasEnded := k.conn != nil && k.conn.hasEnded()
	if hasEnded || now.Sub(a.lastHeard()) > l.c.DisconnectedAfter {
		return Peer{}, false
	}
	return k.peer(r), true
}

// IsCurrent reports whether p still describes the agent's connection. It returns false
// once the agent has closed the connection, even if its events are still being
// delivered.
func (l *Listener) IsCurrent(p Peer) bool {
	now, err := l.Peer(p.ID)
	if err != nil || now.UDP != p.UDP || now.Connection != p.Connection {
		return false
	}
	a := l.keys.byID([]byte(p.ID))
	if a == nil {
		return false // the agent's key was removed after the call to l.Peer above
	}
	k := a.link.Load()
	return k == nil || k.conn == nil || !k.conn.throttled.Load() || !k.conn.isClosedByPeer()
}
