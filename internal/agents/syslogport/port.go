// Package syslogport receives syslog messages from devices without an agent, over UDP
// or TCP, and only from allowed addresses (<remote> with
// <connection>syslog</connection>).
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

// ErrNobodyAllowed is returned if Config.Allowed is empty.
var ErrNobodyAllowed = errors.New("(1501): IP or network must be present in syslog access list (allowed-ips). Syslog server disabled")

// Events receives the messages, in the form `2:192.0.2.1:TEXT`.
type Events interface {
	// Submit passes a message to the analysis engine, and blocks while the engine can't
	// keep up. It must not retain message.
	Submit(ctx context.Context, message []byte) error
}

// Config configures a Port.
type Config struct {
	Address string // host and port; "" means ":514"
	UDP     bool   // use UDP instead of TCP
	IPv6    bool   // listen on IPv6 too

	Allowed []netip.Prefix
	Denied  []netip.Prefix // takes precedence over Allowed

	Connections int           // maximum number of open TCP connections; default 1024
	QueueSize   int           // maximum number of queued UDP messages; default 131,072
	StopTimeout time.Duration // how long Run waits for the analysis engine at shutdown; default 5 s

	Health *status.Board // may be nil
	Log    *slog.Logger
}

const (
	maxLine = 65536
	// maxWaitingBytes limits the total size of queued UDP messages.
	maxWaitingBytes = 64 << 20
	// udpBuffer is the requested size of the kernel's receive buffer.
	udpBuffer = 4 << 20
	// drainTime is extra time for reading at shutdown. A UDP port uses it to read the
	// datagrams that have already arrived. A TCP port keeps reading this long after
	// StopTimeout, in order to count the remaining lines as lost.
	drainTime = 100 * time.Millisecond
)

// Port is a listening syslog port.
type Port struct {
	c      Config
	tcp    net.Listener
	udp    *net.UDPConn
	events Events

	life    context.Context // cancelled at shutdown to stop waiting for the analysis engine
	kill    context.CancelFunc
	tasks   sync.WaitGroup
	conns   admit.Conns[net.Conn] // open TCP connections; those that have sent nothing can be evicted
	mu      sync.Mutex            // guards stopped, and is held while a connection is added
	stopped bool

	waiting *eventqueue.Queue // UDP messages waiting for the analysis engine
	losses  status.Losses
	refused *rate.Limiter
	failing logging.Recurring

	messages, refusals, tooMany atomic.Uint64
	lost                        [losses]atomic.Uint64
}

// New binds the port. It returns ErrNobodyAllowed if c.Allowed is empty.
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
	_ = p.udp.SetReadBuffer(udpBuffer) // the kernel may grant less
	return nil
}

// Addr returns the address that the port is bound to.
func (p *Port) Addr() net.Addr {
	if p.c.UDP {
		return p.udp.LocalAddr()
	}
	return p.tcp.Addr()
}

// Close releases the port. It is only needed if Run is never called.
func (p *Port) Close() {
	p.kill()
	if p.tcp != nil {
		_ = p.tcp.Close()
	}
	if p.udp != nil {
		_ = p.udp.Close()
	}
}

// Run serves the port until ctx ends, and returns once the received messages are
// delivered. Call it only once.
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
	p.watchHealth(ctx)
	stop()
	timer := time.AfterFunc(p.c.StopTimeout, p.kill)
	defer timer.Stop()
	p.tasks.Wait()
	if lost := p.Lost(); lost > 0 {
		p.c.Log.Warn("Syslog messages were lost: too long, or too many at once", slog.Uint64("messages", lost))
	}
	return nil
}

// watchHealth updates the health condition every healthInterval until ctx ends.
func (p *Port) watchHealth(ctx context.Context) {
	ticks := time.NewTicker(healthInterval)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticks.C:
			p.updateCondition(now)
		}
	}
}

// source normalises a sender's address for matching against the configuration: it drops
// the IPv6 zone and unmaps IPv4-mapped addresses.
func source(from netip.AddrPort) netip.Addr { return from.Addr().Unmap().WithZone("") }

// isAllowed reports whether an address may send syslog, and logs a refusal.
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

// appendEvent appends the event for a syslog line to dst. It strips the "<PRI>" prefix
// and anything after a NUL byte.
func appendEvent(dst []byte, origin string, message []byte) []byte {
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

// origin formats an address as it appears in events, with colons escaped.
func origin(a netip.Addr) string { return strings.ReplaceAll(a.String(), ":", "|:") }

// submit passes an event to the analysis engine, blocking until it is accepted or
// rejected.
func (p *Port) submit(event []byte) {
	err := p.events.Submit(p.life, event)
	if err == nil {
		p.messages.Add(1)
		return
	}
	p.lost[Rejected].Add(1)
	p.failing.Fail(p.c.Log, slog.LevelError, "The analysis is rejecting syslog messages; they are lost", slog.Any("err", err))
}
