package listener

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"testudo/internal/platform/handover"
)

// This file carries connections over a restart, so that their agents don't notice it; see package handover.
//
// An open port isn't enough. While an agent waits for the answer to its start-up message, its log collector sleeps in
// steps of 5 s. The collector reads logs every 2 s, so one step can overflow its queue of 1,024 lines.
//
// So the listener stops reading, leaves the unread data in each socket, and saves a connState with it. The next
// listener handles the saved start-up message or keep-alive again, which checks the key and restores the agent's state.
// If a connection has unsent data, or has been silent for a minute, the listener asks its agent to reconnect instead.

// maxGreeting bounds conn.greeting. A keep-alive is longer only with very many labels.
const maxGreeting = 4 << 10

// connState lets the next listener go on reading a connection.
type connState struct {
	Remote   netip.AddrPort `json:"remote"`
	Greeting []byte         `json:"greeting,omitempty"`
	Partial  []byte         `json:"partial,omitempty"`
	Age      time.Duration  `json:"age,omitempty"` // of its link
}

func (l *Listener) tcpPort() handover.Port {
	return handover.PortOf(l.network("tcp"), l.address.String())
}

// noteGreeting updates c.greeting for a control message.
func (c *conn) noteGreeting(text, wire []byte) {
	switch {
	case bytes.HasPrefix(text, shutdownMark):
		c.greeting = nil
	case !bytes.HasPrefix(text, answerMark) && len(wire) <= maxGreeting:
		c.greeting = append(c.greeting[:0], wire...)
	}
}

// pauseAll stops reading the sockets that the next listener takes over.
func (l *Listener) pauseAll(scope handover.Scope) {
	if l.udp != nil {
		_ = l.udp.conn.SetReadDeadline(time.Now())
		<-l.udp.done
	}
	if l.admission.isClosed() {
		return
	}
	for i, c := range l.connections() {
		evenIfAnswered := scope == handover.Connections && i < handover.MaxConns
		c.pause(evenIfAnswered)
	}
}

// pause marks a connection for the next listener, if it is fit for that. An attempt to connect
// always is, because its agent sends no events until it has an answer.
func (c *conn) pause(evenIfAnswered bool) {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	a := c.agent.Load()
	switch {
	case c.out.isAnswered && !evenIfAnswered:
		return
	case c.out.closed, c.out.writing, c.sealed.Load(), c.replaced.Load():
		return
	case a != nil && time.Since(a.lastHeard()) > visitGap: // its greeting would make a dead agent active
		return
	}

	c.out.closed = true
	_ = c.tcp.SetReadDeadline(time.Now().Add(leaveTime)) // for the first bytes, which may be a PROXY header
	c.paused.Store(true)
	if c.heard.Load() {
		_ = c.tcp.SetReadDeadline(time.Now())
	}
}

// handOver leaves a paused connection and its unread data to the next listener.
func (c *conn) handOver() {
	var age time.Duration
	if a := c.agent.Load(); a != nil {
		if k := a.link.Load(); k != nil {
			age = time.Since(k.began)
		}
	}
	state, _ := json.Marshal(connState{c.remote, c.greeting, c.partial, age}) // can't fail for these types
	c.l.c.Sockets.KeepConn(c.l.tcpPort(), c.tcp, state)
	c.partial = nil
	c.closeNow()
}

// resumeAll serves the connections that the previous listener has left.
func (l *Listener) resumeAll() {
	err := l.c.Sockets.TakeConns(l.tcpPort(), func(tcp *net.TCPConn, text json.RawMessage) {
		state := new(connState)
		if json.Unmarshal(text, state) != nil {
			_ = tcp.Close()
			return
		}
		l.add(l.life, tcp, state)
	})
	if err != nil {
		l.log.Warn("Can't take over all connections from before the restart; the events in them are lost.", slog.Any("err", err))
		l.c.Losses.Note()
	}
}

// begin finds out where the connection comes from, and reports whether it may be served. With a
// state, it handles the agent's greeting again. That checks the key, and makes the agent active.
func (c *conn) begin(state *connState) bool {
	if state == nil {
		var err error
		c.remote, err = c.l.c.Proxy.Client(c.tcp)
		return err == nil
	}
	c.remote = state.Remote
	c.partial = state.Partial
	c.resumedAge = state.Age
	c.isResuming = true
	defer func() { c.isResuming = false }()
	return state.Greeting == nil || c.handleMessage(time.Now(), state.Greeting)
}
