package enrolport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/platform/admit"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/realip"
)

// Server serves the enrolment port.
type Server struct {
	cfg         Config // as passed to Listen; credentials has the settings that Use changes
	credentials atomic.Pointer[credentials]
	files       []*watchedFiles
	reloadMu    sync.Mutex // held while the files are checked and reloaded
	listeners   []*net.TCPListener
	conns       connTable
	report      *reporter
	stats       counters
}

// Stats holds a server's state and its counters since Listen.
type Stats struct {
	Addresses   []string `json:"addresses"`   // host:port of each listener
	Certificate string   `json:"certificate"` // fingerprint of the server certificate
	Open        int64    `json:"open"`        // connections open now
	Registering int64    `json:"registering"` // open connections that wait for the registrar
	Accepted    int64    `json:"accepted"`    // connections accepted
	TooOften    int64    `json:"too_often"`   // connections refused by the rate limit per address
	Evicted     int64    `json:"evicted"`     // connections closed or refused because of the connection limit
	Silent      int64    `json:"silent"`      // connections that ended without sending a request
	NoTLS       int64    `json:"no_tls"`      // connections that didn't speak TLS or failed the handshake
	Requests    int64    `json:"requests"`    // requests read
	Refused     int64    `json:"refused"`     // requests refused
	Keys        int64    `json:"keys"`        // keys delivered to agents
	Lost        int64    `json:"lost"`        // keys that could not be sent
	Unknown     int64    `json:"unknown"`     // keys that were sent but may not have arrived
}

type counters struct {
	registering, accepted, tooOften, evicted, silent, noTLS, requests, refused, keys, lost, unknown atomic.Int64
}

// Stats returns the current statistics.
func (s *Server) Stats() Stats {
	return Stats{
		Addresses: s.Addresses(), Certificate: s.credentials.Load().info.Fingerprint, Open: int64(s.conns.Len()),
		Registering: s.stats.registering.Load(), Accepted: s.stats.accepted.Load(), TooOften: s.stats.tooOften.Load(),
		Evicted: s.stats.evicted.Load(), Silent: s.stats.silent.Load(), NoTLS: s.stats.noTLS.Load(),
		Requests: s.stats.requests.Load(), Refused: s.stats.refused.Load(), Keys: s.stats.keys.Load(),
		Lost: s.stats.lost.Load(), Unknown: s.stats.unknown.Load(),
	}
}

// Addresses returns the host:port of each listener.
func (s *Server) Addresses() []string {
	list := make([]string, 0, len(s.listeners))
	for _, ln := range s.listeners {
		list = append(list, ln.Addr().String())
	}
	return list
}

// Listen loads the certificate and opens the port. The caller must then call Serve or
// Close. Listen fails if the certificate, the cipher list or an address is unusable.
func Listen(ctx context.Context, cfg Config) (*Server, error) {
	cfg = cfg.withDefaults()
	s := &Server{cfg: cfg, report: newReporter(cfg.Log, cfg.Metrics)}
	if err := s.Use(cfg); err != nil {
		return nil, err
	}
	s.conns.share = cfg.Descriptors.Claim("enrolment", descriptors.Medium, cfg.Connections)
	s.conns.OnLen = func(open int) { cfg.Metrics.Set(connectionsOpen, float64(open)) }
	if err := s.listen(ctx); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// listen opens a listener for each endpoint.
func (s *Server) listen(ctx context.Context) error {
	ends, err := s.cfg.endpoints()
	if err != nil {
		return err
	}
	for _, end := range ends {
		ln, err := s.cfg.Sockets.ListenTCP(ctx, net.ListenConfig{}, end.network, end.address)
		if err != nil {
			if errors.Is(err, syscall.EADDRINUSE) {
				return fmt.Errorf("enrolment port: %s is in use by another program: %w", end.address, err)
			}
			return fmt.Errorf("enrolment port: %w", err)
		}
		s.listeners = append(s.listeners, ln)
	}
	return nil
}

// Close closes the listeners. Call it if Serve won't be called.
func (s *Server) Close() {
	for _, ln := range s.listeners {
		ln.Close()
	}
}

// Serve answers agents until ctx ends or a listener fails, and then closes the port.
// Running registrations get Config.Grace to finish. Serve returns when all connections
// are closed, with the listener's error or nil.
func (s *Server) Serve(ctx context.Context) error {
	inner, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	accepting, stopAccepting := context.WithCancel(ctx)
	defer stopAccepting()
	unhook := context.AfterFunc(accepting, s.Close)
	defer unhook()
	s.report.opened(s.Addresses(), s.credentials.Load().cfg.Line.WantPassword)

	var connections, acceptors, renewing sync.WaitGroup
	renewing.Go(func() { s.renew(accepting) })
	failures := make(chan error, len(s.listeners))
	for _, ln := range s.listeners {
		acceptors.Go(func() {
			if err := s.accept(accepting, ln, func(c *conn) { connections.Go(func() { s.serve(inner, c) }) }); err != nil {
				failures <- err
				stopAccepting()
			}
		})
	}
	acceptors.Wait()
	stopAccepting()
	renewing.Wait()
	s.conns.stop()
	grace := time.AfterFunc(s.cfg.Grace, func() {
		cancel()
		s.conns.interruptAll()
	})
	connections.Wait()
	grace.Stop()
	select {
	case err := <-failures:
		return err
	default:
		return nil
	}
}

// accept accepts connections until ctx ends or ln is closed, and passes those within the
// limits to the callback each.
func (s *Server) accept(ctx context.Context, ln *net.TCPListener, each func(*conn)) error {
	err := admit.Accept(ctx, ln.AcceptTCP, s.report.cannotAccept, func(nc *net.TCPConn) {
		if c := s.admit(nc); c != nil {
			each(c)
		}
	})
	if err != nil {
		return fmt.Errorf("accept enrolment connections: %w", err)
	}
	return nil
}

// admit applies the rate limit and the connection limit. If it refuses the connection,
// it closes it and returns nil.
func (s *Server) admit(nc *net.TCPConn) *conn {
	peer := withoutZone(realip.Peer(nc))
	c := &conn{net: nc, peer: peer}
	if !s.cfg.Proxy.Trusts(peer.Addr()) && !s.allow(c) { // behind a load balancer, Server.handshake applies the rate limit to the real client
		return nil
	}
	evicted, ok := s.conns.enter(c)
	if evicted != nil {
		s.stats.evicted.Add(1)
		s.cfg.Metrics.Inc(refusedTotal, "evicted")
		s.report.full(s.conns.share, realip.Peer(evicted.net))
	}
	if !ok {
		s.stats.evicted.Add(1)
		s.cfg.Metrics.Inc(refusedTotal, "too many")
		s.report.full(s.conns.share, peer)
		s.drop(nc)
		return nil
	}
	s.stats.accepted.Add(1)
	s.report.connected(peer)
	return c
}

func withoutZone(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().WithZone(""), a.Port())
}

// allow applies the rate limit. If it refuses the connection, it closes it.
func (s *Server) allow(c *conn) bool {
	if s.credentials.Load().rates.allow(c.peer.Addr(), time.Now()) {
		return true
	}
	s.stats.tooOften.Add(1)
	s.cfg.Metrics.Inc(refusedTotal, "too often")
	s.report.tooOften(c.peer)
	s.drop(c.net)
	return false
}

// drop resets a connection, so that the kernel keeps no state for it.
func (*Server) drop(nc *net.TCPConn) {
	_ = nc.SetLinger(0) // if this fails, the socket stays in TIME_WAIT for a minute
	nc.Close()
}

// isTimeout reports whether a read or a write exceeded its deadline.
func isTimeout(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }
