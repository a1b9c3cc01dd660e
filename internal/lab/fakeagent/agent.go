package fakeagent

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/platform/lifecycle"
)

// Agent is a simulated agent. Create it with New and connect it with Run. Offer may be
// called at any time to queue events.
type Agent struct {
	c        Config
	key      *envelope.Key
	out      outbox
	counter  envelope.Counter // owned by the sending goroutine
	shared   atomic.Pointer[sharedSums]
	firewall firewall

	// The fields below are owned by Run.
	started   bool      // the "Agent started" event has been sent
	keepalive time.Time // when the next keep-alive is due
}

// New returns an agent that isn't connected yet. The error is ErrConfig.
func New(c Config) (*Agent, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, err
	}
	a := &Agent{c: c, key: envelope.NewKey(c.Key.Text, c.Key.Name, c.Key.Secret)}
	if c.ReusesKey {
		a.counter.Global = uint32(time.Now().Unix())
	}
	a.out.limit = c.Buffer
	a.firewall = firewall{isWindows: strings.Contains(c.System, "Windows"), isBroken: c.LacksFirewall, offer: a.Offer}
	a.shared.Store(sumsOf(c.Merged))
	return a, nil
}

// Offer queues an event such as "1:/var/log/syslog:TEXT". It returns false if the
// buffer is full, or if the event is empty or longer than envelope.MaxMessage.
//
// Events are sent in order. The protocol doesn't acknowledge events, so an event counts
// as sent once it is completely written to the connection.
func (a *Agent) Offer(event []byte) bool {
	return len(event) > 0 && len(event) <= envelope.MaxMessage && a.out.add(event, 0)
}

// OfferSealed is like Offer, but takes an event that is already encrypted. Encrypt it
// with envelope.Key.SealAs and an empty agent id. With AES, agents that share a secret
// can then all send the same encrypted bytes, which saves a load generator the cost of
// encryption (see BenchmarkFrame).
func (a *Agent) OfferSealed(event []byte) bool {
	return len(event) > 0 && len(event) <= envelope.MaxSize && a.out.add(event, sealedMark)
}

// Waiting returns the number of queued events that haven't been sent yet.
func (a *Agent) Waiting() int {
	a.out.mu.Lock()
	defer a.out.mu.Unlock()
	return a.out.waiting
}

// Reconnect closes the connection and opens another, as force_reconnect_interval does.
func (a *Agent) Reconnect() { a.out.end(reconnect) }

// ErrRefused is passed to a Watcher if the node answers the start-up message with
// anything but an ack.
var ErrRefused = errors.New("the node refused the agent")

// Run keeps the agent connected until ctx ends. It then sends the queued events, for at
// most Config.LeaveTime, followed by a shutdown message.
func (a *Agent) Run(ctx context.Context) {
	defer a.firewall.reset()
	for at, failed := 0, 0; ctx.Err() == nil; {
		server := a.c.Servers[at]
		began := time.Now()
		l, err := a.connect(ctx, server)
		if err == nil {
			a.c.Watcher.Connected(server, time.Since(began))
			err = a.serve(ctx, l)
			a.c.Watcher.Disconnected(err)
			if err == nil || time.Since(began) > a.c.RetryInterval {
				failed = 0
				continue
			}
		} else if ctx.Err() == nil {
			a.c.Watcher.Refused(server, err)
		}
		// A disconnect right after the start-up also counts as a failure, so that the
		// agent doesn't reconnect in a tight loop.
		failed++
		if failed == a.c.Retries {
			at, failed = (at+1)%len(a.c.Servers), 0
		}
		lifecycle.Sleep(ctx, a.c.RetryInterval)
	}
}

// connect dials server and completes the start-up handshake.
func (a *Agent) connect(ctx context.Context, server Server) (*link, error) {
	network := "tcp"
	if server.UDP {
		network = "udp"
	}
	conn, err := a.c.Dialer.DialContext(ctx, network, server.Address)
	if err != nil {
		return nil, err
	}
	l := &link{a: a, conn: conn, udp: server.UDP}
	// Interrupt the handshake when ctx ends.
	unhook := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	err = l.handshake(a.c.AckTimeout)
	if !unhook() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return l, nil
}

// handshake sends the start-up message and reads one reply, which must be an ack.
func (l *link) handshake(timeout time.Duration) error {
	if err := l.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	if err := l.write([]byte(`#!-agent startup {"version":"` + l.a.c.Version + `"}`)); err != nil {
		return err
	}
	err := l.receive(func(m envelope.Message) error {
		if text, ok := m.IsControl(); !ok || string(text) != ack {
			return fmt.Errorf("%w: it replied %.200q", ErrRefused, m.Text)
		}
		return nil
	})
	return errors.Join(err, l.conn.SetDeadline(time.Time{}))
}

// serve runs a connection until it ends, and returns the cause. The error is nil if the
// agent closed the connection deliberately.
func (a *Agent) serve(ctx context.Context, l *link) error {
	if !a.started {
		a.started = true
		if err := l.write([]byte("1:wazuh-agent:ossec: Agent started: '" + a.c.Key.Name + "->" + a.c.Key.Address + "'.")); err != nil {
			return errors.Join(err, l.conn.Close())
		}
	}
	a.out.open(l)
	l.startKeepalives(a.keepalive)
	unhook := context.AfterFunc(ctx, func() {
		a.out.end(shutdown)
		l.limitReading()
	})
	err := l.read()
	unhook()
	a.keepalive = l.stopKeepalives()
	how := a.out.close()
	_ = l.conn.Close() // interrupts a blocked write
	l.tasks.Wait()
	if how == restart {
		a.started, a.keepalive = false, time.Time{}
		a.firewall.reset()
	}
	if how != keepOpen {
		return nil
	}
	return err
}
