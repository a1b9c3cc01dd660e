package enrolport

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/platform/logging"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// dial opens a TCP connection and sends nothing.
func (p *testServer) dial(t testing.TB) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", p.address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	return nc
}

// hold makes the registrar block until release is called. The returned channel is
// closed when a request reaches the registrar.
func (d *fakeRegistrar) hold(t testing.TB) (inside <-chan struct{}, release func()) {
	t.Helper()
	in, out := make(chan struct{}), make(chan struct{})
	d.setDecide(func(context.Context, enrolment.Request) error {
		close(in)
		<-out
		return nil
	})
	release = sync.OnceFunc(func() { close(out) })
	t.Cleanup(release)
	return in, release
}

// wantRefused checks that the server closes a new connection without sending anything.
// The reset may arrive so early that Dial fails.
func (p *testServer) wantRefused(t testing.TB) {
	t.Helper()
	nc, err := net.Dial("tcp", p.address())
	if err != nil {
		return
	}
	defer nc.Close()
	if said := readUntilClosed(t, nc); said != "" {
		t.Errorf("%q", said)
	}
}

// readUntilClosed returns everything that the server sends until it closes the
// connection.
func readUntilClosed(t testing.TB, nc net.Conn) string {
	t.Helper()
	said, err := io.ReadAll(nc)
	if err != nil && !errors.Is(err, syscall.ECONNRESET) {
		t.Error(err)
	}
	return string(said)
}

func TestServer_SilentPeersAreClosedWithoutAnAnswer(t *testing.T) {
	p := open(t, func(c *Config) { c.HandshakeTime, c.ReadTime = time.Second, 50*time.Millisecond }) // one handshake must succeed
	if said := readUntilClosed(t, p.dial(t)); said != "" {
		t.Errorf("before the handshake: %q", said)
	}
	slow := p.dial(t)
	slow.Write([]byte{recordHandshake, 3, 1})
	if said := readUntilClosed(t, slow); said != "" {
		t.Errorf("within the handshake: %q", said)
	}
	c := p.dialTLS(t)
	if err := c.Handshake(); err != nil {
		t.Fatal(err)
	}
	if got := records(t, c); got != nil {
		t.Errorf("after the handshake: %q", got)
	}
	p.stop()
	if s := p.Stats(); s.Silent != 3 || s.NoTLS != 0 || s.Requests != 0 || s.Open != 0 {
		t.Errorf("%+v", s)
	}
}

func TestServer_PartialRequestIsAnswered(t *testing.T) {
	p := open(t, func(c *Config) { c.ReadTime = 100 * time.Millisecond })
	c := p.dialTLS(t)
	io.WriteString(c, "OSSEC A:'web-01' G:'we")
	if got := records(t, c); len(got) != 2 || got[0] != "ERROR: Unterminated group field" {
		t.Errorf("%q", got)
	}
}

func TestServer_Garbage(t *testing.T) {
	var logged check.Log
	p := open(t, func(c *Config) { c.Log = slog.New(logging.NewHandler(&logged, slog.LevelInfo, false)) })
	const times = 200
	for i := range times {
		garbage := make([]byte, 300)
		rand.Read(garbage)
		garbage[0] = byte(i % 2 * recordHandshake)
		copy(garbage[1:], []byte{3, 1, 1, 0})
		nc := p.dial(t)
		nc.Write(garbage)
		nc.(*net.TCPConn).CloseWrite()
		readUntilClosed(t, nc)
	}
	if got := p.ask(t, "OSSEC A:'web-01'\n"); got[0] != accepted("web-01", "any") {
		t.Errorf("%q", got)
	}
	p.stop()
	if s := p.Stats(); s.NoTLS != times || s.Keys != 1 {
		t.Errorf("%+v", s)
	}
	if n := strings.Count(logged.String(), "TLS handshake failed"); n != 1 {
		t.Errorf("%d lines about garbage", n)
	}
}

// A flood of refused requests causes only a limited number of log lines.
func TestServer_FloodOfRefusals(t *testing.T) {
	var logged check.Log
	r := newReporter(slog.New(logging.NewHandler(&logged, slog.LevelInfo, false)), nil)
	for i := range 10_000 {
		r.requested(netAddr, fmt.Sprintf("agent-%d", i))
		r.refused(netAddr, "", enrolment.InvalidName(strings.Repeat("x", 1000)))
	}
	if n := strings.Count(logged.String(), "\n"); n < linesAtOnce || n > 4*linesAtOnce {
		t.Errorf("%d lines", n)
	}
	if len(logged.String()) > 4*linesAtOnce*600 {
		t.Errorf("%d bytes", len(logged.String()))
	}
}

func TestServer_EvictsIdlestConnection(t *testing.T) {
	p := open(t, func(c *Config) { c.Connections = 3 })
	inside, release := p.registrar.hold(t)
	asking := p.dialTLS(t)
	io.WriteString(asking, "OSSEC A:'web-01'\n")
	<-inside // the oldest connection is now busy, so it can't be evicted
	silent := p.dial(t)
	spoke := p.dialTLS(t)
	if err := spoke.Handshake(); err != nil {
		t.Fatal(err)
	}
	late := p.dialTLS(t)
	if err := late.Handshake(); err != nil {
		t.Fatal(err)
	}
	readUntilClosed(t, silent)
	if s := p.Stats(); s.Evicted != 1 || s.Open != 3 {
		t.Errorf("%+v", s)
	}
	release()
	if got := records(t, asking); got[0] != accepted("web-01", "any") {
		t.Errorf("%q", got)
	}
	asking.Close()
	p.registrar.wait(t, "delivered web-01")
}

func TestServer_BusyConnectionIsNotEvicted(t *testing.T) {
	p := open(t, func(c *Config) { c.Connections = 1 })
	inside, release := p.registrar.hold(t)
	asking := p.dialTLS(t)
	io.WriteString(asking, "OSSEC A:'web-01'\n")
	<-inside
	p.wantRefused(t)
	release()
	if got := records(t, asking); got[0] != accepted("web-01", "any") {
		t.Errorf("%q", got)
	}
}

func TestServer_RateLimit(t *testing.T) {
	p := open(t, func(c *Config) { c.Rate, c.Burst = 1e-9, 2 })
	for range 2 {
		if got := p.ask(t, "OSSEC A:'web-01'\n"); got[0] != accepted("web-01", "any") {
			t.Errorf("%q", got)
		}
	}
	p.wantRefused(t)
	if s := p.Stats(); s.TooOften != 1 || s.Accepted != 2 {
		t.Errorf("%+v", s)
	}
}

// If an agent resets the connection before its key is sent, the registrar is told that
// the key is lost.
func TestServer_ResetBeforeKeyIsLost(t *testing.T) {
	p := open(t)
	inside, release := p.registrar.hold(t)
	c := p.dialTLS(t)
	io.WriteString(c, "OSSEC A:'web-01'\n")
	<-inside
	c.NetConn().(*net.TCPConn).SetLinger(0)
	c.NetConn().Close() // with linger 0, this sends a reset
	release()
	p.registrar.wait(t, "lost web-01")
	p.stop()
	if s := p.Stats(); s.Lost != 1 || s.Keys != 0 {
		t.Errorf("%+v", s)
	}
}

// If an agent closes before its key is sent, its kernel rejects the answer. The key
// must not count as delivered.
func TestServer_AgentThatClosedIsNotDelivered(t *testing.T) {
	need.Linux.Require(t)
	p := open(t)
	inside, release := p.registrar.hold(t)
	c := p.dialTLS(t)
	io.WriteString(c, "OSSEC A:'web-01'\n")
	<-inside
	c.NetConn().Close()
	release()
	p.stop()
	if s := p.Stats(); s.Unknown != 1 || s.Keys != 0 || s.Lost != 0 {
		t.Errorf("%+v", s)
	}
	select {
	case e := <-p.registrar.events:
		t.Error(e)
	default:
	}
}

// Agents close as soon as they have read the key. The unread TLS close alert then makes
// their kernel reset the connection. The key still counts as delivered.
func TestServer_AgentThatResetsAfterTheKeyHasIt(t *testing.T) {
	p := open(t)
	for i := range 40 {
		c := p.dialTLS(t)
		io.WriteString(c, "OSSEC A:'web-01'\n")
		b := make([]byte, 1000)
		if n, err := c.Read(b); err != nil || string(b[:n]) != accepted("web-01", "any") {
			t.Fatal(string(b[:n]), err)
		}
		if i%2 == 0 {
			c.NetConn().(*net.TCPConn).SetLinger(0)
		}
		c.NetConn().Close()
		p.registrar.wait(t, "delivered web-01")
	}
}

// A client that sends more data after its request still receives the answer.
func TestServer_DataAfterRequest(t *testing.T) {
	p := open(t)
	c := p.dialTLS(t)
	io.WriteString(c, "OSSEC A:'x'\n")
	io.WriteString(c, strings.Repeat("more ", 1000))
	if got := records(t, c); len(got) != 2 || got[1] != "ERROR: Unable to add agent" {
		t.Errorf("%q", got)
	}
}

func TestServer_GracefulShutdown(t *testing.T) {
	p := open(t, func(c *Config) { c.HandshakeTime, c.ReadTime, c.Grace = time.Hour, time.Hour, time.Hour })
	inside, release := p.registrar.hold(t)
	silent := p.dial(t)
	shaken := p.dialTLS(t)
	if err := shaken.Handshake(); err != nil {
		t.Fatal(err)
	}
	asking := p.dialTLS(t)
	io.WriteString(asking, "OSSEC A:'web-01'\n")
	<-inside
	stopped := make(chan struct{})
	go func() {
		p.stop()
		close(stopped)
	}()
	readUntilClosed(t, silent)
	if _, err := io.ReadAll(shaken); err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, syscall.ECONNRESET) {
		t.Error(err)
	}
	release()
	b := make([]byte, 1000)
	if n, err := asking.Read(b); err != nil || string(b[:n]) != accepted("web-01", "any") {
		t.Error(string(b[:n]), err)
	}
	<-stopped
	if _, err := net.Dial("tcp", p.address()); err == nil {
		t.Error("the port is still open")
	}
}

func TestServer_GraceEnds(t *testing.T) {
	p := open(t, func(c *Config) { c.Grace = time.Millisecond })
	inside := make(chan struct{})
	p.registrar.setDecide(func(ctx context.Context, _ enrolment.Request) error {
		close(inside)
		<-ctx.Done()
		return ctx.Err()
	})
	c := p.dialTLS(t)
	io.WriteString(c, "OSSEC A:'web-01'\n")
	<-inside
	p.stop() // must not hang
}

func TestServer_RegistrarThatPanics(t *testing.T) {
	var logged check.Log
	p := open(t, func(c *Config) { c.Log = slog.New(logging.NewHandler(&logged, slog.LevelInfo, false)) })
	p.registrar.setDecide(func(context.Context, enrolment.Request) error { panic("a mistake") })
	c := p.dialTLS(t)
	io.WriteString(c, "OSSEC A:'web-01'\n")
	io.ReadAll(c)
	p.registrar.setDecide(nil)
	if got := p.ask(t, "OSSEC A:'web-01'\n"); got[0] != accepted("web-01", "any") {
		t.Errorf("%q", got)
	}
	if !strings.Contains(logged.String(), "an enrolment connection. err=\"a mistake\" stack=") {
		t.Error(logged.String())
	}
}

// Thousands of silent connections use little memory and don't block other agents.
func TestServer_IdleConnections(t *testing.T) {
	n := 2000
	if testing.Short() {
		n = 300
	}
	p := open(t, func(c *Config) { c.HandshakeTime, c.ReadTime = time.Hour, time.Hour })
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for range n {
		p.dial(t)
	}
	for range 10 {
		if got := p.ask(t, "OSSEC A:'web-01'\n"); got[0] != accepted("web-01", "any") {
			t.Errorf("%q", got)
		}
		p.registrar.wait(t, "delivered web-01")
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if each := (int64(after.HeapInuse+after.StackInuse) - int64(before.HeapInuse+before.StackInuse)) / int64(n); each > 16<<10 {
		t.Errorf("a silent connection costs %d bytes, both ends together", each)
	}
	if s := p.Stats(); s.Open < int64(n) {
		t.Errorf("%+v", s)
	}
}

func TestServer_ClientCertificates(t *testing.T) {
	a, stranger := newAuthority(t), newAuthority(t)
	here := func(c *tls.Certificate) func(*tls.Config) {
		return func(cfg *tls.Config) {
			if c != nil {
				cfg.Certificates = []tls.Certificate{*c}
			}
		}
	}
	refused, wantRefused := refusals.NewTable(nil, nil, nil), 0
	p := open(t, func(c *Config) { c.ClientCA, c.Refusals = a.file, refused })
	strict := open(t, func(c *Config) { c.ClientCA, c.VerifyHost, c.Refusals = a.file, true, refused })
	for _, tt := range clientCertificates() {
		from := a
		if tt.untrusted {
			from = stranger
		}
		var shown *tls.Certificate
		if tt.template != nil {
			certFile, keyFile := from.issue(t, tt.name, tt.template)
			pair, err := tls.LoadX509KeyPair(certFile, keyFile)
			if err != nil {
				t.Fatal(err)
			}
			shown = &pair
		}
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			for at, want := range map[*testServer]bool{p: tt.ok, strict: tt.strict} {
				c := at.dialTLS(t, here(shown), func(c *tls.Config) { c.MaxVersion = version })
				io.WriteString(c, "OSSEC A:'web-01'\n")
				said, _ := io.ReadAll(c)
				if (string(said) == accepted("web-01", "any")) != want || !want && len(said) > 0 {
					t.Errorf("%s, %s, host check %t: %q", tt.name, tls.VersionName(version), at == strict, said)
				}
				if !want {
					wantRefused++
				}
				c.Close()
			}
		}
	}
	check.Eventually(t, "each refusal is counted", func() bool {
		entries := refused.Report().Entries
		return len(entries) == 1 && entries[0].Machine.Reason == refusals.BadCertificate && entries[0].Tries == wantRefused
	})
}
