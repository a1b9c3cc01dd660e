// Package syslogport receives syslog messages of devices without an agent, over UDP or
// TCP, from allowed addresses only (<remote> with <connection>syslog</connection>).
package syslogport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"testudo/internal/agents/eventqueue"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// ErrNobodyAllowed is returned if no address may send syslog.
var ErrNobodyAllowed = errors.New("(1501): IP or network must be present in syslog access list (allowed-ips). Syslog server disabled")

// Events takes the messages, in the form `2:192.0.2.1:TEXT`.
type Events interface {
	// Submit blocks while the analysis is behind. message is valid until it returns.
	Submit(ctx context.Context, message []byte) error
}

// Config configures a Port.
type Config struct {
	Address string // host and port; "" means ":514"
	UDP     bool   // else TCP
	IPv6    bool   // listen on IPv6 too

	Allowed []netip.Prefix
	Denied  []netip.Prefix // counts before Allowed

	Connections int           // over TCP at a time; 1024 unless set
	QueueSize   int           // messages received by UDP that wait for the analysis; 131,072 unless set
	StopTimeout time.Duration // how long Run waits at its end for the analysis; 5 s unless set

	Health *status.Board // may be nil
	Log    *slog.Logger
}

const (
	maxLine = 65536
	// maxWaitingBytes bounds the memory of messages that came by UDP.
	maxWaitingBytes = 64 << 20
	// udpBuffer is what the system keeps of datagrams that aren't read yet.
	udpBuffer = 4 << 20
	// drainTime is how long datagrams that have arrived are read at the end. Over TCP,
	// it is the time to count the lines that the analysis hasn't taken by StopTimeout.
	drainTime = 100 * time.Millisecond
)

// Port is a listening syslog port.
type Port struct {
	c      Config
	tcp    net.Listener
	udp    *net.UDPConn
	events Events

	life    context.Context // ends when messages can't wait for the analysis any more
	kill    context.CancelFunc
	tasks   sync.WaitGroup
	conns   admit.Conns[net.Conn] // idle until their first byte
	mu      sync.Mutex            // guards stopped, and is held while a connection is added
	stopped bool

	waiting *eventqueue.Queue // of UDP
	losses  status.Losses
	refused *rate.Limiter
	failing logging.Recurring

	messages, refusals, tooMany atomic.Uint64
	lost                        [losses]atomic.Uint64
}

// New opens the port. The error is ErrNobodyAllowed if nobody may use it.
func New(c Config) (*Port, error) {
	if len(c.Allowed) == 0 {
		return nil, ErrNobodyAllowed
	}
	if c.Address == "" {
		c.Address = ":514"
	}
	if c.Connections <= 0 {
		c.Connections = 1024
	}
	if c.QueueSize <= 0 {
		c.QueueSize = 128 << 10
	}
	if c.StopTimeout <= 0 {
		c.StopTimeout = 5 * time.Second
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	p := &Port{c: c, waiting: eventqueue.NewQueue(c.QueueSize, maxWaitingBytes), refused: rate.NewLimiter(1, 10)}
	if err := p.listen(); err != nil {
		return nil, fmt.Errorf("(1206): Unable to Bind port '%s' due to [%w]", c.Address, err)
	}
	p.losses = status.Losses{Board: c.Health, Name: "syslog-lost-" + p.Addr().String()}
	p.life, p.kill = context.WithCancel(context.Background())
	for _, a := range c.Allowed {
		c.Log.Info(fmt.Sprintf("Remote syslog allowed from: '%s'", a))
	}
	return p, nil
}

func (p *Port) listen() error {
	family := "4"
	if p.c.IPv6 {
		family = ""
	}
	if !p.c.UDP {
		var err error
		p.tcp, err = net.Listen("tcp"+family, p.c.Address)
		return err
	}
	conn, err := net.ListenPacket("udp"+family, p.c.Address)
	if err != nil {
		return err
	}
	p.udp = conn.(*net.UDPConn)
	_ = p.udp.SetReadBuffer(udpBuffer) // as much as the system allows
	return nil
}

// Addr returns the address of the port.
func (p *Port) Addr() net.Addr {
	if p.c.UDP {
		return p.udp.LocalAddr()
	}
	return p.tcp.Addr()
}

// Close closes a Port that isn't to be run.
func (p *Port) Close() {
	p.kill()
	if p.tcp != nil {
		_ = p.tcp.Close()
	}
	if p.udp != nil {
		_ = p.udp.Close()
	}
}

// Run serves the port until ctx ends and everything read is handed over. It is called
// once.
func (p *Port) Run(ctx context.Context, e Events) error {
	p.events = e
	defer p.Close()
	port := netip.MustParseAddrPort(p.Addr().String()).Port()
	p.c.Log.Info(fmt.Sprintf("Started (pid: %d). Listening on port %d/%s (syslog).", os.Getpid(), port, strings.ToUpper(p.Addr().Network())))
	var stop func()
	if p.c.UDP {
		p.tasks.Go(p.read)
		p.tasks.Go(p.submitWaiting)
		stop = func() { _ = p.udp.SetReadDeadline(time.Now().Add(drainTime)) }
	} else {
		p.tasks.Go(p.accept)
		stop = p.closeConns
	}
	p.watch(ctx)
	stop()
	timer := time.AfterFunc(p.c.StopTimeout, p.kill)
	defer timer.Stop()
	p.tasks.Wait()
	if lost := p.Lost(); lost > 0 {
		p.c.Log.Warn("Syslog messages were lost: too long, or too many at once", slog.Uint64("messages", lost))
	}
	return nil
}

// watch looks at the counters until ctx ends.
func (p *Port) watch(ctx context.Context) {
	ticks := time.NewTicker(examineTime)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticks.C:
			p.examine(now)
		}
	}
}

// source returns the address of a device as the configuration writes it: without the
// zone of a link-local address, and IPv4 as such.
func source(from netip.AddrPort) netip.Addr { return from.Addr().Unmap().WithZone("") }

// isAllowed tells whether an address may send syslog, and logs if not.
func (p *Port) isAllowed(a netip.Addr) bool {
	contains := func(n netip.Prefix) bool { return n.Contains(a) }
	for _, n := range p.c.Denied {
		if contains(n) {
			return p.refuse(a)
		}
	}
	for _, n := range p.c.Allowed {
		if contains(n) {
			return true
		}
	}
	return p.refuse(a)
}

func (p *Port) refuse(a netip.Addr) bool {
	p.refusals.Add(1)
	if p.refused.Allow() {
		p.c.Log.Warn(fmt.Sprintf("(1213): Message from '%s' not allowed. Cannot find the ID of the agent.", a))
	}
	return false
}

// event makes an event of a message without its end of line: the priority goes, and what
// follows a NUL byte.
func event(dst []byte, origin string, message []byte) []byte {
	if len(message) > 0 && message[0] == '<' {
		if end := bytes.IndexByte(message, '>'); end > 0 {
			message = message[end+1:]
		}
	}
	if end := bytes.IndexByte(message, 0); end >= 0 {
		message = message[:end]
	}
	dst = append(dst, "2:"...)
	dst = append(dst, origin...)
	dst = append(dst, ':')
	return append(dst, message...)
}

// origin is how events name an address.
func origin(a netip.Addr) string { return strings.ReplaceAll(a.String(), ":", "|:") }

// submit waits until the analysis takes an event.
func (p *Port) submit(event []byte) {
	err := p.events.Submit(p.life, event)
	if err == nil {
		p.messages.Add(1)
		return
	}
	p.lost[Rejected].Add(1)
	p.failing.Fail(p.c.Log, slog.LevelError, "The analysis refuses syslog messages; they are lost", slog.Any("err", err))
}
