package listener

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// This file sends agents to other nodes without losing their events.

const (
	// dismissBatch agents are asked to leave every dismissInterval: 2,000 a second.
	dismissBatch    = 200
	dismissInterval = 100 * time.Millisecond
	// An agent drops the event that it is sending as it closes its connection. It reads its logs
	// every two seconds, so the listener waits up to burstPatience for a silence of burstGap.
	burstGap      = 100 * time.Millisecond
	burstPatience = 2 * time.Second
	// dismissPatience is how long a dismissed agent gets to close its connection, before the
	// listener closes its own half. Agents older than Wazuh 4.3 leave only then.
	dismissPatience = 3 * time.Second
	// deadPatience is how long it gets after that, before the listener takes it for dead.
	deadPatience = 15 * time.Second
)

var (
	reconnectMessage = []byte("#!-force_reconnect")
	// Any reply but an ack makes an agent give up its attempt at once. Since 4.6 it logs the text.
	elsewhereMessage = []byte(`#!-err {"message":"This node sends its agents to other nodes"}`)
	startupMark      = []byte("agent startup ")
	shutdownMark     = []byte("agent shutdown ")
	answerMark       = []byte("req ")
)

// portClosed means that another program took the agents' port while the node sent its agents
// away.
var portClosed = status.Declaration{
	Name:     "agents-port-closed",
	Severity: status.Critical,
	Title:    "The agents' port can't be opened again",
}

// admission holds the reasons for which the listener turns agents away.
type admission struct {
	changed chan struct{} // wakes runAdmission

	authenticated atomic.Int64 // TCP connections of agents
	sealed        atomic.Int64 // connections whose agents were asked to leave
	isUrgent      atomic.Bool  // see SetUrgent

	isHung  atomic.Bool  // see SetHung
	rescued atomic.Int64 // bytes in conn.rescued of all connections
	lastAck time.Time    // see ackAll

	mu      sync.Mutex
	reasons []string
	leaving []departure    // connections that haven't been asked to leave yet
	bans    map[string]ban // by agent id

	udpMu     sync.Mutex
	udpAgents map[*agentState]struct{} // agents with a UDP link; eachUDP drops those that have lost it
}

// departure is a TCP connection, or else the UDP link of an agent.
type departure struct {
	conn     *conn
	udpAgent string

	refuse bool  // see Shed
	rank   int64 // Shed takes the highest first

	waitingSince time.Time // when it first waited for the end of a burst
}

// awaitsPause reports whether the agent is in a burst of events, whose end is worth waiting for.
func (d *departure) awaitsPause(now time.Time) bool {
	if d.conn == nil || now.Sub(d.conn.lastBurst.Load()) > burstGap {
		return false
	}
	if d.waitingSince.IsZero() {
		d.waitingSince = now
	}
	return now.Sub(d.waitingSince) < burstPatience
}

// agentID returns "" for a connection that hasn't authenticated.
func (d departure) agentID() string {
	if d.conn != nil {
		if a := d.conn.agent.Load(); a != nil {
			return a.id
		}
	}
	return d.udpAgent
}

// TurnAway makes the listener send its agents to other nodes, until TakeBack is called with the
// same reason. The reason is a clause such as "it is drained"; several reasons can hold at once.
// The TCP port closes, and connected agents are asked to leave in batches. The listener still
// reads everything that they have sent. The UDP port stays open for late events, but refuses
// start-up messages and doesn't answer pings.
//
// TurnAway doesn't block. It may be called repeatedly, and before Run.
func (l *Listener) TurnAway(reason string) {
	a := &l.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Contains(a.reasons, reason) {
		a.reasons = append(a.reasons, reason)
		wakeup.Notify(a.changed)
	}
}

// SetUrgent sets whether agents are sent away without waiting for a pause in their events.
func (l *Listener) SetUrgent(is bool) { l.admission.isUrgent.Store(is) }

// TakeBack withdraws a reason of TurnAway, if it holds. The port opens again once none is left.
func (l *Listener) TakeBack(reason string) {
	a := &l.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if i := slices.Index(a.reasons, reason); i >= 0 {
		a.reasons = slices.Delete(a.reasons, i, i+1)
		wakeup.Notify(a.changed)
	}
}

// WhyTurnsAway returns the reasons of TurnAway that hold, or "" if the listener takes agents.
func (l *Listener) WhyTurnsAway() string {
	a := &l.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.reasons) == 0 && l.cannotReopen.Load() {
		return "it can't open the agents' port again"
	}
	return strings.Join(a.reasons, ", and ")
}

func (a *admission) isClosed() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.reasons) > 0
}

// setLeaving replaces the connections that wait to be dismissed.
func (a *admission) setLeaving(all []departure) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.leaving = all
}

func (a *admission) queued() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.leaving)
}

// dismissNext dismisses up to n of the waiting agents, and reports whether more are waiting.
func (l *Listener) dismissNext(n int) bool {
	a := &l.admission
	a.mu.Lock()
	waiting := a.leaving
	a.mu.Unlock()
	if len(waiting) == 0 {
		return false
	}
	dismissed := 0 // they move to the front
	for i := 0; i < len(waiting) && dismissed < n; i++ {
		if a.isUrgent.Load() || !waiting[i].awaitsPause(time.Now()) {
			l.dismiss(waiting[i])
			waiting[i], waiting[dismissed] = waiting[dismissed], waiting[i]
			dismissed++
		}
	}
	waiting = waiting[dismissed:]
	if len(waiting) == 0 {
		waiting = nil // frees the array
	}
	a.setLeaving(waiting) // Shed hasn't changed the list, because it wasn't empty
	return waiting != nil
}

// runAdmission accepts connections while no reason to turn agents away holds, and dismisses
// agents. It owns l.tcp, and returns with the port closed once ctx ends.
func (l *Listener) runAdmission(ctx context.Context) {
	closePort := l.startAccepting(ctx)
	defer func() { closePort() }()
	for isOpen := true; ctx.Err() == nil; {
		var again <-chan time.Time
		switch mustClose := l.admission.isClosed(); {
		case mustClose && isOpen:
			closePort()
			isOpen = false
			l.logTurnAway()
			l.admission.setLeaving(l.departures())
		case !mustClose && !isOpen:
			l.admission.setLeaving(nil)
			if isOpen = l.reopen(); isOpen {
				closePort = l.startAccepting(ctx)
				l.log.Info("The node takes agents again.")
			} else {
				again = time.After(time.Second)
			}
		}
		if l.admission.isHung.Load() {
			again = time.After(l.serveStuckConns(isOpen))
		}
		if l.dismissNext(dismissBatch) {
			again = time.After(dismissInterval)
		}
		wakeup.WaitUntil(ctx, l.admission.changed, again)
	}
}

func (l *Listener) logTurnAway() {
	staying, leaving := l.Count()
	l.log.Info(fmt.Sprintf("The node sends its agents to other nodes, because %s.", l.WhyTurnsAway()), slog.Int("agents", staying+leaving))
}

// startAccepting serves the TCP port, if there is one, until the returned function closes it.
func (l *Listener) startAccepting(ctx context.Context) (closePort func()) {
	if !l.c.TCP {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var accepting sync.WaitGroup
	accepting.Go(func() { l.accept(ctx) })
	return func() {
		cancel()
		_ = l.tcp.Close()
		accepting.Wait()
	}
}

// reopen binds the TCP port again, and reports whether that worked.
func (l *Listener) reopen() bool {
	if !l.c.TCP {
		return true
	}
	err := l.bindTCP(l.address.String())
	l.cannotReopen.Store(err != nil)
	if err != nil {
		l.c.Health.Raise(portClosed, fmt.Sprintf("Can't open the agents' port again: %v.", err),
			"Stop the program that has taken the port; the node retries every second.")
		l.failing.Fail(l.log, slog.LevelError, "Can't open the agents' port again; retrying every second", slog.Any("err", err))
		return false
	}
	l.c.Health.Clear(portClosed)
	return true
}

// departures returns all TCP connections and UDP links.
func (l *Listener) departures() []departure {
	var all []departure
	l.eachUDP(func(id string) { all = append(all, departure{udpAgent: id}) })
	for _, c := range l.connections() {
		all = append(all, departure{conn: c})
	}
	return all
}

// addUDP records an agent whose UDP link has just been stored.
func (a *admission) addUDP(agent *agentState) {
	a.udpMu.Lock()
	defer a.udpMu.Unlock()
	if a.udpAgents == nil {
		a.udpAgents = map[*agentState]struct{}{}
	}
	a.udpAgents[agent] = struct{}{}
}

// eachUDP calls yield for each agent that is connected over UDP. A counter wouldn't do, because
// such a connection ends by silence.
func (l *Listener) eachUDP(yield func(id string)) {
	l.admission.udpMu.Lock()
	defer l.admission.udpMu.Unlock()
	now := time.Now()
	for a := range l.admission.udpAgents {
		if k := a.link.Load(); k == nil || k.conn != nil || a.registration.Load() == nil {
			delete(l.admission.udpAgents, a)
		} else if now.Sub(a.lastHeard()) <= l.c.DisconnectedAfter {
			yield(a.id)
		}
	}
}

// dismiss asks an agent to reconnect. It lets the agent close first, because that guarantees
// the delivery of everything that the agent has sent, even through a load balancer.
func (l *Listener) dismiss(d departure) {
	if d.refuse {
		l.admission.ban(d.agentID())
	}
	c := d.conn
	if c == nil {
		if a := l.keys.byID([]byte(d.udpAgent)); a != nil {
			l.sendLastDatagram(a, reconnectMessage)
		}
		return
	}
	if a := c.agent.Load(); a != nil {
		c.sendLast(a, reconnectMessage)
	}
	time.AfterFunc(dismissPatience, c.closeWriteWhenRead)
}

// sendLast sends a message, and refuses all later ones. An agent's kernel resets a closed
// connection if more data arrives, and drops the events that it hasn't sent yet.
func (c *conn) sendLast(a *agentState, message []byte) {
	_ = c.l.sendFrame(a, c, message, true) // if it fails, the agent leaves at the end of dismissPatience
}

// closeWriteWhenRead closes the listener's half of the connection. It waits while the
// listener is behind with reading, because a load balancer may answer by closing both halves,
// which drops the events in its buffers.
func (c *conn) closeWriteWhenRead() {
	isStuck := c.l.admission.isHung.Load() && c.unread() > 0
	isBehind := c.throttled.Load() || isStuck
	if isBehind && !c.hasEnded() {
		time.AfterFunc(dismissPatience, c.closeWriteWhenRead)
		return
	}
	if c.tcp.CloseWrite() == nil {
		time.AfterFunc(deadPatience, c.replace)
	}
}

// sendLastDatagram sends a message to an agent that uses UDP, which then no longer counts as
// connected. If the datagram is lost, the agent's next keep-alive gets another.
func (l *Listener) sendLastDatagram(a *agentState, message []byte) {
	if k := a.link.Load(); k != nil && k.conn == nil {
		_ = l.sendUDP(a, k, message)
		a.link.CompareAndSwap(k, nil)
	}
}

// sendsElsewhere answers a control message itself if the agent must go to another node, and
// reports whether it did. c is nil for UDP.
func (l *Listener) sendsElsewhere(a *agentState, c *conn, text []byte) bool {
	isStartup := bytes.HasPrefix(text, startupMark)
	switch {
	case c != nil && (!isStartup || c.paused.Load()), !l.admission.refuses(a.id, isStartup):
		return false
	case c != nil:
		c.sendLast(a, elsewhereMessage)
		c.replace() // the agent would keep the connection open until its next attempt
	case isStartup:
		l.sendLastDatagram(a, elsewhereMessage)
	case bytes.HasPrefix(text, shutdownMark), bytes.HasPrefix(text, answerMark):
		return false
	default:
		l.sendLastDatagram(a, reconnectMessage)
	}
	return true
}
