// Package realip finds the real address of a client behind a load balancer. It reads the
// PROXY protocol, versions 1 and 2, and X-Forwarded-For. It trusts only the balancers that
// the operator has listed (docs/haproxy.md#pass-on-the-real-addresses).
//
// The package consumes the header and nothing else, so a server goes on reading from its
// own *net.TCPConn.
package realip

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pires/go-proxyproto"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/rawsock"
	"testudo/internal/platform/status"
)

// ErrRefused is returned for a PROXY header that is malformed, or whose sender isn't
// listed. The refusal has been counted and logged.
var ErrRefused = errors.New("PROXY header refused")

var (
	// Metrics holds the metrics of this package.
	Metrics = new(status.MetricSet)

	headersTotal = Metrics.Counter("proxy_headers_total", "PROXY headers, by port and result: accepted, unlisted or malformed.",
		status.By("port"), status.By("result"))
)

const (
	maxV1    = 107       // maximum size of a version 1 header
	fixedV2  = 16        // size of a version 2 header, up to and including its length field
	maxV2    = 16 + 4096 // the parser refuses longer headers
	restTime = 5 * time.Second
	restPoll = 10 * time.Millisecond
)

// signatures are the prefixes that identify a PROXY protocol header. A syslog line that
// merely starts with the word PROXY doesn't match any of them.
var signatures = [][]byte{proxyproto.SIGV2, []byte("PROXY TCP4 "), []byte("PROXY TCP6 "), []byte("PROXY UNKNOWN")}

// Gate reads the PROXY protocol headers that arrive at one port. It is safe for concurrent
// use. A nil *Gate reads nothing, and treats each peer as the client.
type Gate struct {
	Port    string         // names the port in metrics and in the log, such as "syslog"
	Trusted []netip.Prefix // the load balancers
	Metrics *status.Registry
	Log     *slog.Logger

	unlisted, malformed logging.Refusals
}

// Trusts reports whether an address is that of a listed load balancer.
func (g *Gate) Trusts(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	return g != nil && slices.ContainsFunc(g.Trusted, func(p netip.Prefix) bool { return p.Contains(a) })
}

// Peer returns the address of the other end of conn. It never returns an IPv4-mapped IPv6
// address.
func Peer(conn *net.TCPConn) netip.AddrPort {
	return unmap(conn.RemoteAddr().(*net.TCPAddr).AddrPort())
}

func unmap(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }

// Client consumes the PROXY header of a new connection, and returns the address in it. It
// returns the peer's address if there is no header, if the header names no client, or on
// error. After an error the caller must close conn; it needn't log.
//
// Client waits for the first byte like Read, so call it on the connection's own goroutine.
// It observes conn's deadline and leaves it alone.
func (g *Gate) Client(conn *net.TCPConn) (netip.AddrPort, error) {
	peer := Peer(conn)
	if g == nil {
		return peer, nil
	}
	raw, _ := conn.SyscallConn() // it fails only for a nil connection
	buffer := make([]byte, maxV1)
	var until time.Time
	for {
		n, err := rawsock.AwaitPeek(raw, buffer)
		if err != nil {
			return peer, err
		}
		if until.IsZero() {
			until = time.Now().Add(restTime)
		}
		size, found := headerSize(buffer[:n])
		mayWait := g.Trusts(peer.Addr()) && size <= maxV2 && time.Now().Before(until)
		switch {
		case size > len(buffer) && mayWait:
			buffer = make([]byte, size)
		case size > n && mayWait:
			time.Sleep(restPoll) // poll for the rest of the header: the peeked bytes keep the socket readable, so we can't wait for an event
		case !found:
			return peer, nil
		default:
			header := buffer[:min(size, n)]
			if _, err := io.ReadFull(conn, header); err != nil {
				return peer, err
			}
			return g.parse(peer, header)
		}
	}
}

// Datagram is like Client for UDP. It also returns the data after the header.
func (g *Gate) Datagram(peer netip.AddrPort, data []byte) (client netip.AddrPort, rest []byte, err error) {
	size, found := headerSize(data)
	if g == nil || !found {
		return peer, data, nil
	}
	size = min(size, len(data))
	client, err = g.parse(peer, data[:size])
	return client, data[size:], err
}

// headerSize reports whether data begins with a signature, and returns the header's size.
// A size beyond len(data) means that more data is needed to tell.
func headerSize(data []byte) (size int, found bool) {
	i := slices.IndexFunc(signatures, func(s []byte) bool { return bytes.HasPrefix(data, s) || bytes.HasPrefix(s, data) })
	switch {
	case i < 0:
		return 0, false
	case len(data) < len(signatures[i]):
		return len(data) + 1, false
	case i == 0 && len(data) < fixedV2:
		return fixedV2, true
	case i == 0:
		return fixedV2 + int(binary.BigEndian.Uint16(data[fixedV2-2:])), true
	}
	if end := bytes.IndexByte(data[:min(len(data), maxV1)], '\n'); end >= 0 {
		return end + 1, true
	}
	return min(len(data)+1, maxV1), true
}

// parse parses a PROXY header that peer has sent, and returns the client's address in it.
func (g *Gate) parse(peer netip.AddrPort, header []byte) (netip.AddrPort, error) {
	if !g.Trusts(peer.Addr()) {
		g.Metrics.Inc(headersTotal, g.Port, "unlisted")
		g.unlisted.Log(g.Log, slog.LevelWarn, "Refused a PROXY protocol header from "+peer.Addr().String()+
			". If that is your load balancer, add it to trusted_proxies in etc/testudo.yaml.", slog.String("port", g.Port))
		return peer, ErrRefused
	}
	h, err := proxyproto.Read(bufio.NewReaderSize(bytes.NewReader(header), len(header)))
	if err != nil {
		g.Metrics.Inc(headersTotal, g.Port, "malformed")
		g.malformed.Log(g.Log, slog.LevelWarn, "Refused a malformed PROXY protocol header from "+peer.Addr().String()+
			". Check the configuration of this load balancer.", slog.String("port", g.Port), slog.String("error", logging.Cut(err.Error())))
		return peer, ErrRefused
	}
	g.Metrics.Inc(headersTotal, g.Port, "accepted")
	if source, ok := h.SourceAddr.(interface{ AddrPort() netip.AddrPort }); ok && h.Command.IsProxy() {
		return unmap(source.AddrPort()), nil
	}
	return peer, nil // the header has no client IP address: it is from a health check or a Unix socket
}

// Forwarded returns the client of an HTTP request from peer, given its X-Forwarded-For
// lines. It walks the entries from right to left and trusts only those added by a listed
// load balancer, because the client itself may have written the earlier ones.
func (g *Gate) Forwarded(peer netip.Addr, lines []string) netip.Addr {
	if !g.Trusts(peer) {
		return peer
	}
	for _, entry := range slices.Backward(strings.Split(strings.Join(lines, ","), ",")) {
		entry = strings.TrimSpace(entry)
		next, err := netip.ParseAddr(strings.Trim(entry, "[]"))
		if withPort, portErr := netip.ParseAddrPort(entry); portErr == nil {
			next, err = withPort.Addr(), nil
		}
		if err != nil || !g.Trusts(peer) {
			break
		}
		peer = next.Unmap().WithZone("")
	}
	return peer
}
