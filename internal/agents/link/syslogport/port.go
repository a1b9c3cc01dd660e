// Package syslogport receives syslog messages over UDP, TCP or TLS from devices without an
// agent. It accepts only allowed addresses (<remote> with <connection>syslog</connection>).
package syslogport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/eventqueue"
	"testudo/internal/installation/eventloss"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
)

// ErrNobodyAllowed is returned if Config.Allowed is empty.
var ErrNobodyAllowed = errors.New("(1501): IP or network must be present in syslog access list (allowed-ips). Syslog server disabled")

// messagesLost means that messages to that port were lost before the analysis, within the last
// ten minutes.
var messagesLost = status.Declaration{
	Name:     "syslog-lost-",
	Subject:  "ADDRESS",
	Severity: status.Warning,
	Title:    "Syslog messages were lost",
}

// portClosed means that another program took a syslog port while the node's disk hung.
var portClosed = status.Declaration{
	Name:     "syslog-port-closed:",
	Subject:  "ADDRESS",
	Severity: status.Critical,
	Title:    "A syslog port can't be opened again",
}

// Events receives the messages, in the form `2:192.0.2.1:TEXT`.
type Events interface {
	// Submit passes a message to the analysis engine, and blocks while the engine can't
	// keep up. It must not retain message.
	Submit(ctx context.Context, message []byte) error
}

// Config configures a Port.
type Config struct {
	Address string      // host and port; "" means ":514"
	UDP     bool        // use UDP instead of TCP
	IPv6    bool        // listen on IPv6 too
	TLS     *tls.Config // from LoadTLS; nil for plain text

	Allowed []netip.Prefix
	Denied  []netip.Prefix // takes precedence over Allowed
	Proxy   *realip.Gate   // reads the device's address from a load balancer's PROXY header; may be nil

	Sockets     *handover.Store     // keeps the port open during a restart; may be nil
	Losses      *eventloss.Record   // learns of the messages that a stop loses; may be nil
	Descriptors *descriptors.Budget // may lower Connections; may be nil
	Connections int                 // maximum number of open TCP connections; default 1024
	QueueSize   int                 // maximum number of queued UDP messages; default 131,072
	StopTimeout time.Duration       // how long Run waits for the analysis engine at shutdown; default 5 s

	// Suspended is polled once a second, and may be nil. A suspended TCP port is closed, and its connections
	// aren't read. With sendsAway, the port also half-closes them, so that the devices leave.
	Suspended func() (isSuspended, sendsAway bool)

	Health *status.Board // may be nil
	Log    *slog.Logger
}

const (
	// maxLine is the length in bytes after which a message is cut.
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
	c       Config
	name    string       // such as "0.0.0.0:514/UDP"
	log     *slog.Logger // adds name to each line
	address net.Addr
	tcp     *net.TCPListener // replaced when the port opens again
	udp     *handover.UDPConn
	events  Events
	spool   eventqueue.Spool       // events, or nil if the analysis has no spool
	access  atomic.Pointer[Config] // for TLS, Allowed and Denied; see Use

	life      context.Context // cancelled at shutdown to stop waiting for the analysis engine
	kill      context.CancelFunc
	tasks     sync.WaitGroup
	conns     admit.Conns[*connection] // open TCP connections; those that have sent nothing can be evicted
	share     *descriptors.Share       // limits the number of open TCP connections
	accepting sync.WaitGroup
	peeking   sync.Mutex // held by Port.refuse, so that it waits on only one refused connection at a time

	suspension suspension
	isClosed   bool // tcp is closed; only Run uses it

	waiting *eventqueue.Queue // UDP messages waiting for the analysis engine
	losses  status.Losses
	failing logging.Recurring

	messages atomic.Uint64
	lost     [losses]atomic.Uint64
	lines    [losses]logging.Refusals // one per reason, so that a flood of one reason doesn't hide the others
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
	c.Log = logging.OrDiscard(c.Log)
	p := &Port{c: c, waiting: eventqueue.NewQueue(c.QueueSize, gctune.Fit(maxWaitingBytes))}
	p.access.Store(&c)
	if err := p.listen(c.Address); err != nil {
		return nil, fmt.Errorf("(1206): Unable to Bind port '%s' due to [%w]", c.Address, err)
	}
	if c.UDP {
		p.address = p.udp.LocalAddr()
	} else {
		p.address = p.tcp.Addr()
	}
	p.name = p.Addr().String() + "/" + p.Protocol()
	p.log = c.Log.With(slog.String("port", p.name))
	p.losses = status.Losses{Health: c.Health, Condition: messagesLost.For(p.Addr().String())}
	if !c.UDP {
		p.share = c.Descriptors.Claim("syslog "+p.Addr().String(), descriptors.Large, c.Connections)
	}
	p.life, p.kill = context.WithCancel(context.Background())
	for i, a := range c.Allowed {
		if !slices.Contains(c.Allowed[:i], a) { // log each network once, although several sections may list it
			c.Log.Info(fmt.Sprintf("Remote syslog allowed from: '%s'", a))
		}
	}
	return p, nil
}

// Use switches to the certificates and the lists of addresses in c, which must otherwise be
// unchanged. It ends the connections of the devices that are no longer allowed.
func (p *Port) Use(c Config) {
	p.access.Store(&c)
	for _, conn := range p.conns.All() {
		if from := conn.device.Load(); from != nil && !p.isAllowed(*from) {
			_ = conn.SetReadDeadline(time.Now())
		}
	}
}

func (p *Port) listen(address string) error {
	family := "4"
	if p.c.IPv6 {
		family = ""
	}
	if !p.c.UDP {
		tcp, err := p.c.Sockets.ListenTCP(context.Background(), net.ListenConfig{}, "tcp"+family, address)
		if err == nil {
			p.tcp = tcp
		}
		return err
	}
	conn, err := p.c.Sockets.ListenUDP("udp"+family, address)
	if err != nil {
		return err
	}
	p.udp = conn
	_ = p.udp.SetReadBuffer(udpBuffer) // the kernel may grant less
	return nil
}

// Addr returns the address that the port is bound to.
func (p *Port) Addr() net.Addr { return p.address }

// Protocol returns "UDP", "TCP" or "TLS".
func (p *Port) Protocol() string {
	if p.c.TLS != nil {
		return "TLS"
	}
	return strings.ToUpper(p.Addr().Network())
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
	p.spool, _ = e.(eventqueue.Spool)
	defer p.Close()
	port := netip.MustParseAddrPort(p.Addr().String()).Port()
	p.c.Log.Info(fmt.Sprintf("Started (pid: %d). Listening on port %d/%s (syslog).", os.Getpid(), port, p.Protocol()))
	var stop func()
	if p.c.UDP {
		p.tasks.Go(p.read)
		p.tasks.Go(p.submitWaiting)
		stop = func() { _ = p.udp.SetReadDeadline(time.Now().Add(drainTime)) }
	} else {
		p.accepting.Go(func() { p.accept(ctx) })
		stop = p.closeConns
	}
	for lifecycle.WaitTick(ctx, healthInterval) {
		p.followSuspension(ctx)
		p.updateHealth(time.Now())
	}
	before := p.Statistics()
	timer := time.AfterFunc(p.c.StopTimeout, p.kill)
	defer timer.Stop()
	stop()
	p.tasks.Wait()
	s := p.Statistics()
	if s.lostByNode() > before.lostByNode() {
		p.c.Losses.Note()
	}
	if lost, _ := s.Totals(); lost > 0 {
		p.log.Warn("Syslog messages were lost: "+s.describeLosses(), slog.Uint64("messages", lost))
	}
	return nil
}

// source normalises a sender's address for matching against the configuration: it drops
// the IPv6 zone and unmaps IPv4-mapped addresses.
func source(from netip.AddrPort) netip.Addr { return from.Addr().Unmap().WithZone("") }

// isAllowed reports whether an address may send syslog, and logs a refusal.
func (p *Port) isAllowed(a netip.Addr) bool {
	contains := func(n netip.Prefix) bool { return n.Contains(a) }
	if c := p.access.Load(); slices.ContainsFunc(c.Allowed, contains) && !slices.ContainsFunc(c.Denied, contains) {
		return true
	}
	p.lose(NotAllowed, a)
	return false
}

// appendEvent appends the text of a syslog message to dst, which must end with the prefix
// from appendOrigin. It strips "<PRI>" and the line end. It replaces NUL bytes with spaces,
// because the analysis would stop reading at them.
func appendEvent(dst, message []byte) []byte {
	if bytes.IndexByte(message, 0) >= 0 {
		message = bytes.ReplaceAll(bytes.Trim(message, "\x00\r\n"), []byte{0}, []byte(" "))
	}
	if len(message) > 0 && message[0] == '<' {
		if end := bytes.IndexByte(message, '>'); end > 0 && len(bytes.TrimLeft(message[1:end], "0123456789")) == 0 {
			message = message[end+1:]
		}
	}
	return append(dst, bytes.TrimSuffix(bytes.TrimSuffix(message, []byte("\n")), []byte("\r"))...)
}

// appendOrigin appends the beginning of an event, "2:ADDRESS:", with the address's colons
// escaped.
func appendOrigin(dst []byte, a netip.Addr) []byte {
	dst = append(dst, "2:"...)
	if a.Is4() {
		return append(a.AppendTo(dst), ':')
	}
	return append(append(dst, strings.ReplaceAll(a.String(), ":", "|:")...), ':')
}

// senderOf returns the address that appendOrigin has put into an event.
func senderOf(event []byte) netip.Addr {
	end := len("2:")
	for event[end] != ':' || event[end-1] == '|' {
		end++
	}
	a, _ := netip.ParseAddr(strings.ReplaceAll(string(event[len("2:"):end]), "|", "")) // can't fail: appendOrigin wrote a valid address
	return a
}

// submit passes an event to the analysis engine, blocking until it is accepted or
// rejected.
func (p *Port) submit(event []byte) {
	if err := p.events.Submit(p.life, event); err != nil {
		p.lose(Rejected, senderOf(event), slog.Any("err", err))
		return
	}
	p.messages.Add(1)
}
