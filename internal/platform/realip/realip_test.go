package realip

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pires/go-proxyproto"
)

const (
	v1       = "PROXY TCP4 192.0.2.5 192.0.2.1 40000 1514\r\n"
	v2Start  = "\r\n\r\n\x00\r\nQUIT\n"
	v2       = v2Start + "\x21\x11\x00\x0c\xc0\x00\x02\x05\xc0\x00\x02\x01\x9c\x40\x05\xea"
	v2Client = "192.0.2.5:40000"
)

func newGate(trusted ...string) (*Gate, *bytes.Buffer) {
	log := new(bytes.Buffer)
	g := &Gate{Port: "test", Log: slog.New(slog.NewTextHandler(log, nil))}
	for _, network := range trusted {
		g.Trusted = append(g.Trusted, netip.MustParsePrefix(network))
	}
	return g, log
}

func connect(t *testing.T) (client, server *net.TCPConn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)); err == nil {
		server, err = l.AcceptTCP()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); server.Close() })
	return client, server
}

func longHeader(t *testing.T) string {
	t.Helper()
	h := proxyproto.HeaderProxyFromAddrs(2, net.TCPAddrFromAddrPort(netip.MustParseAddrPort("[2001:db8::5]:7")), &net.TCPAddr{IP: net.IPv6loopback})
	if err := h.SetTLVs([]proxyproto.TLV{{Type: proxyproto.PP2_TYPE_NOOP, Value: make([]byte, 3000)}}); err != nil {
		t.Fatal(err)
	}
	header, err := h.Format()
	if err != nil {
		t.Fatal(err)
	}
	return string(header)
}

func TestClient_ConsumesOnlyTheHeader(t *testing.T) {
	for name, c := range map[string]struct{ header, rest, want string }{
		"version 1":         {v1, "data", v2Client},
		"version 1, IPv6":   {"PROXY TCP6 2001:db8::5 ::1 7 1514\r\n", "data", "[2001:db8::5]:7"},
		"version 1, mapped": {"PROXY TCP6 ::ffff:192.0.2.5 ::1 40000 1514\r\n", "", v2Client},
		"unknown":           {"PROXY UNKNOWN\r\n", "data", ""},
		"version 2":         {v2, "data", v2Client},
		"extensions":        {longHeader(t), "data", "[2001:db8::5]:7"},
		"health check":      {v2Start + "\x20\x00\x00\x00", "", ""},
		"local, addresses":  {strings.Replace(v2, "\x21", "\x20", 1), "data", ""},
		"second header":     {v1, "PROXY TCP4 192.0.2.9 192.0.2.1 1 2\r\n", v2Client},
		"no header":         {"", "POST / HTTP/1.1\r\n", ""},
		"only the word":     {"", "PROXY server is down\n", ""},
	} {
		for _, piece := range []int{1 << 20, 1} {
			g, log := newGate("127.0.0.0/8")
			client, server := connect(t)
			go func() {
				for data := c.header + c.rest; data != ""; data = data[min(piece, len(data)):] {
					_, _ = io.WriteString(client, data[:min(piece, len(data))])
				}
				_ = client.CloseWrite()
			}()
			want := c.want
			if want == "" {
				want = client.LocalAddr().String()
			}
			got, err := g.Client(server)
			rest, _ := io.ReadAll(server)
			if err != nil || got.String() != want || string(rest) != c.rest || log.Len() > 0 {
				t.Errorf("%s in pieces of %d: got %v, %v, then %q; want %s. Log: %s", name, piece, got, err, rest, want, log)
			}
		}
	}
}

func TestClient_NamesWhatItRefuses(t *testing.T) {
	for _, c := range []struct{ trusted, header, want string }{
		{"192.0.2.0/24", v1, "PROXY protocol header from 127.0.0.1. If that is your load balancer, add it to trusted_proxies"},
		{"192.0.2.0/24", longHeader(t), "trusted_proxies"},
		{"127.0.0.1/32", "PROXY TCP4 nonsense\r\n", "malformed PROXY protocol header from 127.0.0.1"},
		{"127.0.0.1/32", "PROXY TCP4 " + strings.Repeat("1", 200), "malformed"},
		{"127.0.0.1/32", v2Start + "\x21\x11\xff\xff", "malformed"},
	} {
		g, log := newGate(c.trusted)
		client, server := connect(t)
		_, _ = io.WriteString(client, c.header)
		if got, err := g.Client(server); !errors.Is(err, ErrRefused) || got != Peer(server) || !strings.Contains(log.String(), c.want) {
			t.Errorf("%.40q: got %v, %v. Log: %s", c.header, got, err, log)
		}
	}
}

func TestClient_ObservesTheDeadline(t *testing.T) {
	for _, sent := range []string{"", "PRO", v1[:20], v2[:20]} {
		g, _ := newGate("127.0.0.1/32")
		client, server := connect(t)
		_, _ = io.WriteString(client, sent)
		_ = server.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
		if _, err := g.Client(server); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%q: got %v", sent, err)
		}
	}
}

func TestForwarded(t *testing.T) {
	g, _ := newGate("10.0.0.0/24")
	for _, c := range []struct{ peer, lines, want string }{
		{"192.0.2.1", "198.51.100.1", "192.0.2.1"},
		{"10.0.0.1", "", "10.0.0.1"},
		{"10.0.0.1", "198.51.100.1", "198.51.100.1"},
		{"10.0.0.1", "203.0.113.9, 198.51.100.1", "198.51.100.1"},
		{"10.0.0.1", "203.0.113.9\n198.51.100.1, 10.0.0.2", "198.51.100.1"},
		{"10.0.0.1", "198.51.100.1:4711", "198.51.100.1"},
		{"10.0.0.1", "[2001:db8::1]", "2001:db8::1"},
		{"10.0.0.1", "::ffff:198.51.100.1", "198.51.100.1"},
		{"10.0.0.1", "198.51.100.1, unknown", "10.0.0.1"},
	} {
		if got := g.Forwarded(netip.MustParseAddr(c.peer), strings.Split(c.lines, "\n")); got.String() != c.want {
			t.Errorf("%q from %s: got %s, want %s", c.lines, c.peer, got, c.want)
		}
	}
}

// FuzzDatagram checks that only a listed peer can name another address, and that data
// without a header is passed on unchanged.
func FuzzDatagram(f *testing.F) {
	for _, seed := range []string{v1 + "data", v2 + "data", v2[:20], "<13>text", ""} {
		f.Add([]byte(seed))
	}
	listed, other := netip.MustParseAddrPort("10.0.0.1:1"), netip.MustParseAddrPort("192.0.2.9:1")
	f.Fuzz(func(t *testing.T, data []byte) {
		g, _ := newGate("10.0.0.1/32")
		if got, rest, err := g.Datagram(other, data); got != other || err == nil && !bytes.Equal(rest, data) {
			t.Errorf("from another peer: got %v, %q", got, rest)
		}
		got, rest, err := g.Datagram(listed, data)
		if !got.IsValid() || !bytes.HasSuffix(data, rest) || bytes.HasPrefix(data, []byte(v2)) && (err != nil || got.String() != v2Client) {
			t.Errorf("got %v, %q, %v", got, rest, err)
		}
	})
}
