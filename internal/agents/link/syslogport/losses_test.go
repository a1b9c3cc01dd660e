package syslogport

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"log/slog"
	"math/big"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/realip"
	"testudo/internal/testkit/need"
)

// logLines receives the lines of a log.
type logLines chan string

func newLog() (logLines, *slog.Logger) {
	lines := make(logLines, 1000)
	return lines, slog.New(slog.NewTextHandler(lines, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

// expect waits for a line that contains text.
func (l logLines) expect(t *testing.T, text string) {
	t.Helper()
	for timeout := time.After(testTimeout); ; {
		select {
		case line := <-l:
			if strings.Contains(line, text) {
				return
			}
			t.Log(line)
		case <-timeout:
			t.Fatalf("no line with %q", text)
		}
	}
}

// serverTLS creates the self-signed certificate "cert" in a new directory. It returns the
// TLS configurations for a port that uses the certificate and for a client that trusts it.
func serverTLS(t *testing.T, clientCA string) (server, client *tls.Config) {
	t.Helper()
	dir := t.TempDir()
	root, err := confine.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if _, err := certificate.Make(root, certificate.Place{Certificate: "cert", Key: "key"}, "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	if server, err = LoadTLS(dir, "cert", "key", clientCA); err != nil {
		t.Fatal(err)
	}
	client = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1", MinVersion: tls.VersionTLS12}
	client.RootCAs.AddCert(server.Certificates[0].Leaf)
	return server, client
}

func TestLosses_AreCountedAndNamed(t *testing.T) {
	secure, _ := serverTLS(t, "")
	for _, test := range []struct {
		why        Loss
		c          Config
		from, text string
		line       string
	}{
		{NotAllowed, Config{UDP: true}, "127.0.0.9", "x", "'127.0.0.9' not allowed. To accept its syslog"},
		{NotAllowed, Config{}, "127.0.0.9", "", "'127.0.0.9' not allowed. To accept its syslog"},
		{TooLong, Config{}, "127.0.0.1", strings.Repeat("x", maxLine+1), "from '127.0.0.1' after 64 KiB"},
		{BadCount, Config{}, "127.0.0.1", "4 <1>abc", "from '127.0.0.1' with a wrong octet count"},
		{Unfinished, Config{}, "127.0.0.1", "40 <1>a", "unfinished syslog message from '127.0.0.1'"},
		{WantsTLS, Config{}, "127.0.0.1", "\x16\x03\x01", "'127.0.0.1': the device speaks TLS"},
		{LacksTLS, Config{TLS: secure}, "127.0.0.1", "<1>a\n", "'127.0.0.1': the device sends plain text"},
		{Handshake, Config{TLS: secure}, "127.0.0.1", "\x16\x03\x01", "'127.0.0.1': the TLS handshake failed"},
	} {
		t.Run(test.why.String(), func(t *testing.T) {
			var lines logLines
			lines, test.c.Log = newLog()
			p, stop := start(t, test.c, make(sink, 10))
			conn := dial(t, p, test.from)
			if test.text != "" {
				write(t, conn, test.text)
			}
			conn.Close()
			lines.expect(t, test.line)
			stop()
			var want [losses]uint64
			want[test.why] = 1
			if p.Statistics().Lost != want {
				t.Errorf("counted %v, want %v", p.Statistics().Lost, want)
			}
		})
	}
}

func TestLosses_Overload(t *testing.T) {
	lines, log := newLog()
	events := make(blockedSink, 1)
	p, stop := start(t, Config{UDP: true, QueueSize: 1, StopTimeout: time.Millisecond, Log: log}, events)
	conn := dial(t, p, "127.0.0.1")
	for range 100 {
		write(t, conn, "x")
	}
	lines.expect(t, "from '127.0.0.1', because the analysis is behind")
	stop()
	if len(lines) != 2 { // expect two more lines; the line about the full queue must not be repeated
		t.Errorf("%d more lines", len(lines))
	}
	lines.expect(t, "from '127.0.0.1', because the analysis rejected it")
	lines.expect(t, " queue full, ")
}

func TestLosses_KernelDrops(t *testing.T) {
	need.Linux.Require(t)
	lines, log := newLog()
	p, err := New(Config{Address: "127.0.0.1:0", UDP: true, Allowed: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for conn := dial(t, p, "127.0.0.1"); lost(p) == 0; {
		write(t, conn, strings.Repeat("x", 60000))
	}
	p.updateHealth(time.Now())
	lines.expect(t, "The kernel dropped syslog datagrams")
}

func TestTLS_ClientCertificate(t *testing.T) {
	server, client := serverTLS(t, "")
	device := deviceCertificate(t)
	lines, log := newLog()
	events := make(sink, 10)
	send := func(p *Port, text string) {
		conn := tls.Client(dial(t, p, "127.0.0.1"), client)
		_, _ = io.WriteString(conn, text) // ignore the error: the write may succeed even if the port refuses us
		conn.Close()
	}
	open, _ := start(t, Config{TLS: server}, events)
	send(open, counted("<1>a\nb"))
	events.expect(t, "2:127.0.0.1:a\nb")

	server, client = serverTLS(t, device.file)
	closed, _ := start(t, Config{TLS: server, Log: log}, events)
	send(closed, "refused\n")
	lines.expect(t, "provide a certificate")
	client.Certificates = []tls.Certificate{device.pair}
	send(closed, "accepted\n")
	events.expect(t, "2:127.0.0.1:accepted")
}

func TestProxy(t *testing.T) {
	header := func(from string) string { return "PROXY TCP4 " + from + " 192.0.2.9 4000 514\r\n" }
	server, client := serverTLS(t, "")
	for name, c := range map[string]Config{"udp": {UDP: true}, "tcp": {}, "tls": {TLS: server}} {
		t.Run(name, func(t *testing.T) {
			var lines logLines
			lines, c.Log = newLog()
			c.Allowed = []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}
			c.Proxy = &realip.Gate{Trusted: []netip.Prefix{netip.MustParsePrefix("127.0.0.9/32")}, Log: c.Log} // the load balancer's own address isn't in Allowed
			events := make(sink, 10)
			p, _ := start(t, c, events)
			conn, text := dial(t, p, "127.0.0.9"), header("192.0.2.1")+"<1>a\n"
			if c.TLS != nil {
				write(t, conn, header("192.0.2.1"))
				conn, text = tls.Client(conn, client), "<1>a\n"
			}
			write(t, conn, text)
			events.expect(t, "2:192.0.2.1:a")
			write(t, dial(t, p, "127.0.0.9"), header("198.51.100.1")+"<1>b\n")
			lines.expect(t, "'198.51.100.1' not allowed")
			write(t, dial(t, p, "127.0.0.1"), header("192.0.2.1")+"<1>c\n")
			lines.expect(t, "PROXY protocol header from 127.0.0.1")
			if len(events) > 0 {
				t.Errorf("got %q", <-events)
			}
		})
	}
}

// If a peer that is neither a trusted load balancer nor an allowed device sends a PROXY
// header, the log mentions the header and the peer.
func TestProxy_FromRefusedPeer(t *testing.T) {
	lines, log := newLog()
	p, err := New(Config{Address: "127.0.0.1:0", Allowed: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}, Proxy: &realip.Gate{Log: log}, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	write(t, dial(t, p, "127.0.0.1"), "PROXY TCP4 192.0.2.1 192.0.2.9 4000 514\r\n") // write before the port accepts, so that the header arrives within peekTime
	p.tasks.Go(func() { p.accept(t.Context()) })
	defer p.tasks.Wait()
	defer p.Close()
	lines.expect(t, "PROXY protocol header from 127.0.0.1")
}

type device struct {
	file string // the certificate's file name
	pair tls.Certificate
}

// deviceCertificate returns a self-signed certificate for a client.
func deviceCertificate(t *testing.T) device {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "fw1"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	d := device{filepath.Join(t.TempDir(), "devices.pem"), tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}}
	if err := os.WriteFile(d.file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
	return d
}
