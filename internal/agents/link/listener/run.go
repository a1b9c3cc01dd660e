package listener

import (
	"cmp"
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
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/eventqueue"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/realip"
)

// Listener serves a node's port for agents.
type Listener struct {
	c   Config
	log *slog.Logger

	address   netip.AddrPort
	tcp       *net.TCPListener // replaced when the port opens again; see runAdmission
	udp       *udpServer
	accepted  uint64 // number of the latest connection
	admission admission

	keys     *keyTable
	counters *counters
	pending  *pendingConns
	handler  Handler
	events   Events
	spool    eventqueue.Spool // events, or nil if the analysis has no spool

	life   context.Context // cancelled at shutdown to stop waiting for the analysis engine
	kill   context.CancelFunc
	window atomic.Pointer[submitWindow]
	tasks  sync.WaitGroup // goroutines that serve connections

	mu    sync.Mutex
	conns map[*conn]struct{}

	count       counts
	dropped     *droppedinput.Log
	undecrypted *slog.Logger // rate-limited log of decryption failures
	failing     logging.Recurring
	serving     atomic.Bool

	cannotReopen atomic.Bool // another program has taken the closed TCP port

	linksMu        sync.Mutex
	lastLinkNumber uint64
	recent         [maxRecent]*agentState // the agents of the latest links, by their numbers
}

// withDefaults returns c with defaults for its zero fields.
func (c Config) withDefaults() Config {
	c.Address = cmp.Or(c.Address, ":1514")
	c.OvertakeAfter = cmp.Or(c.OvertakeAfter, 60*time.Second)
	c.DisconnectedAfter = cmp.Or(c.DisconnectedAfter, 10*time.Minute)
	c.CounterFlush = cmp.Or(c.CounterFlush, 128)
	c.KeyInterval = cmp.Or(c.KeyInterval, time.Second)
	c.KeyWait = cmp.Or(c.KeyWait, time.Second)
	c.SendQueue = cmp.Or(c.SendQueue, 128<<10)
	c.QueueSize = cmp.Or(c.QueueSize, 128<<10)
	c.KeepAlive = cmp.Or(c.KeepAlive, net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 10 * time.Second, Count: 3})
	c.MaxPending = cmp.Or(c.MaxPending, 4096)
	c.AuthTimeout = cmp.Or(c.AuthTimeout, 30*time.Second)
	c.StopTimeout = cmp.Or(c.StopTimeout, 5*time.Second)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	return c
}

// New binds the port and reads the keys. Connections aren't served until Run is called.
func New(c Config) (*Listener, error) {
	if !c.TCP && !c.UDP {
		return nil, errors.New("listen for agents: neither TCP nor UDP is set")
	}
	c = c.withDefaults()
	counters, err := newCounters(c, logging.Limited(c.Log))
	if err != nil {
		return nil, err
	}
	l := &Listener{
		c: c, log: c.Log, keys: newKeyTable(c), counters: counters, pending: newPendingConns(c.MaxPending, c.Descriptors.Agents()),
		conns: map[*conn]struct{}{}, dropped: droppedinput.New(c.Log, c.Metrics), undecrypted: logging.Limited(c.Log),
	}
	l.admission.changed, l.admission.bans = make(chan struct{}, 1), map[string]ban{}
	l.life, l.kill = context.WithCancel(context.Background())
	l.openWindow()
	if err := l.listen(); err != nil {
		l.Close()
		return nil, fmt.Errorf("(1206): Unable to Bind port '%s' due to [%w]", c.Address, err)
	}
	l.keys.refresh()
	return l, nil
}

// listen binds the port. Port 0 asks for any port that is free for both protocols. The
// kernel picks it for TCP alone, so it may have to pick again.
func (l *Listener) listen() error {
	_, port, _ := net.SplitHostPort(l.c.Address) // bind reports an invalid address
	for tries := 1; ; tries++ {
		err := l.bind()
		if port != "0" || l.tcp == nil || tries == 100 || !errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
		_ = l.tcp.Close()
		l.tcp = nil
	}
}

func (l *Listener) bind() error {
	address := l.c.Address
	if l.c.TCP {
		if err := l.bindTCP(address); err != nil {
			return err
		}
		l.address = l.tcp.Addr().(*net.TCPAddr).AddrPort()
		address = l.address.String() // if port 0 was requested, UDP uses the port that TCP got
	}
	if !l.c.UDP {
		return nil
	}
	udp, err := l.c.Sockets.ListenUDP(l.network("udp"), address)
	if err != nil {
		return err
	}
	l.udp = newUDPServer(l, udp)
	l.address = cmp.Or(l.address, udp.LocalAddr().(*net.UDPAddr).AddrPort())
	return nil
}

func (l *Listener) bindTCP(address string) error {
	config := net.ListenConfig{KeepAlive: -1, Control: boundBuffers} // add sets the keep-alive
	tcp, err := l.c.Sockets.ListenTCP(context.Background(), config, l.network("tcp"), address)
	if err == nil {
		l.tcp = tcp
	}
	return err
}

// network returns the name that package net has for a protocol in the configured address families.
func (l *Listener) network(protocol string) string {
	if l.c.IPv6 {
		return protocol
	}
	return protocol + "4"
}

// socketBuffer is the size of a connection's kernel buffer in each direction. Without a
// limit, the kernel would buffer megabytes before slowing an agent down.
const socketBuffer = 128 << 10

// boundBuffers sets the buffer sizes of the listening socket, which accepted
// connections inherit.
func boundBuffers(_, _ string, raw syscall.RawConn) error {
	var err error
	controlErr := raw.Control(func(fd uintptr) {
		err = errors.Join(
			unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, socketBuffer),
			unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUF, socketBuffer))
	})
	return errors.Join(controlErr, err)
}

// Addr returns the address that the listener is bound to.
func (l *Listener) Addr() netip.AddrPort { return l.address }

// Serving reports whether Run has started and its context hasn't ended yet.
func (l *Listener) Serving() bool { return l.serving.Load() }

// protocols returns the enabled protocols, such as "TCP,UDP".
func (l *Listener) protocols() string {
	var names []string
	if l.tcp != nil {
		names = append(names, "TCP")
	}
	if l.udp != nil {
		names = append(names, "UDP")
	}
	return strings.Join(names, ",")
}

// Close releases the port. It is only needed if Run is never called.
func (l *Listener) Close() {
	l.kill()
	if l.tcp != nil {
		_ = l.tcp.Close()
	}
	if l.udp != nil {
		_ = l.udp.conn.Close()
	}
}

// Run serves agents until ctx ends. It then asks them to reconnect, so that they move
// to another node, and returns once their remaining events are delivered. Before a restart,
// it leaves their connections in Config.Sockets instead. Call it only once.
func (l *Listener) Run(ctx context.Context, h Handler, e Events) error {
	l.handler, l.events = h, e
	l.spool, _ = e.(eventqueue.Spool)
	defer l.Close()
	l.log.Info(fmt.Sprintf("Started (pid: %d). Listening on port %d/%s (secure).", os.Getpid(), l.Addr().Port(), l.protocols()))
	var helpers sync.WaitGroup
	stopped := make(chan struct{})
	examine := time.NewTicker(healthInterval)
	defer examine.Stop()
	helpers.Go(func() { l.counters.run(stopped) })
	helpers.Go(func() { l.housekeep(stopped) })
	helpers.Go(func() { l.watchHealth(examine.C, stopped) })
	if l.udp != nil {
		l.tasks.Go(l.udp.read)
		l.tasks.Go(l.udp.submit)
	}
	l.serving.Store(true)
	l.resumeAll()
	l.runAdmission(ctx)
	l.serving.Store(false)
	lostBefore := l.Statistics().Discarded
	l.stop()
	close(stopped)
	l.kill()
	helpers.Wait()
	lost, unread := l.Statistics().Discarded, l.count.unread.Load()
	if lost+unread > 0 {
		l.log.Warn("Agent events were lost because the analysis was behind", slog.Uint64("events", lost), slog.Uint64("unread_bytes", unread))
	}
	if lost > lostBefore || unread > 0 {
		l.c.Losses.Note()
	}
	return nil
}

// housekeep runs until stop is closed. It follows the changes of the keys. Every KeyInterval
// it checks client.keys unless the node does, and closes connections that haven't authenticated in time.
func (l *Listener) housekeep(stop <-chan struct{}) {
	for tick := lifecycle.Tick(l.c.KeyInterval); ; {
		select {
		case <-stop:
			return
		case <-l.keys.follow():
		case now := <-tick:
			tick = lifecycle.Tick(l.c.KeyInterval)
			if l.c.Keys == nil {
				l.keys.refresh()
			}
			l.pending.closeIdle(now.Add(-l.c.AuthTimeout))
		}
	}
}

func (l *Listener) accept(ctx context.Context) {
	_ = admit.Accept(ctx, l.tcp.AcceptTCP, func(err error) { // it ends only when the port is closed on purpose
		l.count.acceptFailures.Add(1)
		l.acceptFailed(err)
		l.failing.Fail(l.log, slog.LevelError, "Can't accept agent connections; the agents will retry", slog.Any("err", err))
	}, func(tcp *net.TCPConn) { l.add(ctx, tcp, nil) })
}

// add serves a connection. state is nil unless the previous listener has left the connection.
func (l *Listener) add(ctx context.Context, tcp *net.TCPConn, state *connState) {
	_ = tcp.SetKeepAliveConfig(l.c.KeepAlive) // it fails if the peer has already gone
	l.accepted++
	c, ok := l.wrap(tcp, l.accepted)
	if !ok || !l.pending.enter(ctx, c) {
		if ok && ctx.Err() == nil {
			l.c.Refusals.Note(refusals.Attempt{Reason: refusals.NoRoom, From: c.remote.Addr()})
		}
		_ = tcp.Close()
		return
	}
	l.mu.Lock()
	l.conns[c] = struct{}{}
	l.mu.Unlock()
	l.tasks.Go(func() { l.serve(c, state) })
}

func (l *Listener) wrap(tcp *net.TCPConn, number uint64) (*conn, bool) {
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil, false
	}
	c := &conn{l: l, tcp: tcp, raw: raw, number: number, done: make(chan struct{}), remote: realip.Peer(tcp)}
	c.readFunc, c.writeFunc = c.read, c.tryWrite
	return c, true
}

func (l *Listener) serve(c *conn, state *connState) {
	l.log.Debug("New TCP connection", slog.Uint64("connection", c.number), slog.String("from", c.remote.String()))
	l.count.connections.Add(1)
	defer l.count.connections.Add(-1)
	c.serve(state)
	l.admission.forget(c)
	l.pending.open.Add(-1)
	l.pending.leave(c)
	l.mu.Lock()
	delete(l.conns, c)
	l.mu.Unlock()
	l.log.Debug("TCP peer disconnected", slog.Uint64("connection", c.number))
}
