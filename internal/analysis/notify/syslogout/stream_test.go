package syslogout

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/credential"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// selfSigned returns the files of a new certificate for 127.0.0.1, which is its own CA.
func selfSigned(t *testing.T) credential.TLS {
	t.Helper()
	dir, err := confine.Open(t.TempDir())
	check.Must(t, err)
	defer dir.Close()
	_, err = certificate.Make(dir, certificate.Place{Certificate: "cert", Key: "key"}, "localhost", "127.0.0.1")
	check.Must(t, err)
	path := filepath.Join(dir.Name(), "cert")
	return credential.TLS{CAFiles: []string{path}, Certificate: path, Key: filepath.Join(dir.Name(), "key")}
}

// testServer accepts connections and leaves the rest to the test.
type testServer struct {
	t     *testing.T
	conns chan net.Conn
}

// newStream returns a stream and its server, which demands a client certificate over TLS.
func newStream(t *testing.T, protocol string) (*stream, *testServer) {
	t.Helper()
	need.Linux.Require(t)
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check.Must(t, err)
	c := &config.SyslogOutput{Server: "127.0.0.1", Protocol: protocol}
	if protocol == "tls" {
		c.TLS = selfSigned(t)
		settings, err := c.TLS.Config()
		check.Must(t, err)
		settings.ClientAuth = tls.RequireAnyClientCert
		listener = tls.NewListener(listener, settings)
	}
	s, server := &stream{c: c, address: listener.Addr().String(), ackTimeout: time.Minute, refusalTime: time.Millisecond}, &testServer{t, make(chan net.Conn, 8)}
	go func() {
		defer close(server.conns)
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			if secure, ok := conn.(*tls.Conn); ok {
				_ = secure.Handshake() // the client reports a failure
			}
			server.conns <- conn
		}
	}()
	t.Cleanup(func() {
		s.close()
		listener.Close()
		for conn := range server.conns {
			conn.Close()
		}
	})
	return s, server
}

// expect reads the start of the next connection, and returns the connection.
func (s *testServer) expect(want string) net.Conn {
	s.t.Helper()
	conn, got := <-s.conns, make([]byte, len(want))
	s.t.Cleanup(func() { conn.Close() })
	check.Must(s.t, conn.SetDeadline(time.Now().Add(time.Minute)))
	if _, err := io.ReadFull(conn, got); err != nil || string(got) != want {
		s.t.Fatalf("got %q, want %q: %v", got, want, err)
	}
	return conn
}

func TestAppendFrame(t *testing.T) {
	for framing, want := range map[string]string{"": "<ä", "line": "<ä\n", "octet-counting": "<2 ä"} {
		if got := string(appendFrame([]byte("<"), []byte("ä"), framing)); got != want {
			t.Errorf("%s: got %q, want %q", framing, got, want)
		}
	}
}

func TestStream_ServerCloses(t *testing.T) {
	for _, protocol := range []string{"tcp", "tls"} {
		t.Run(protocol+" after reading all", func(t *testing.T) {
			s, server := newStream(t, protocol)
			check.Must(t, s.write(t.Context(), []byte("one")), server.expect("one").Close())
			<-s.link.ended
			want := "two"
			if s.link.readErr != nil && protocol == "tls" { // under load, the end of TCP came too long after that of TLS
				want = "onetwo"
			}
			check.Must(t, s.write(t.Context(), []byte("two")))
			server.expect(want)
			if s.unconfirmed() {
				t.Error("messages wait to be repeated")
			}
		})
		t.Run(protocol+" with unread messages", func(t *testing.T) {
			s, server := newStream(t, protocol)
			check.Must(t, s.write(t.Context(), []byte("one")))
			conn := server.expect("one")
			check.Must(t, s.write(t.Context(), []byte("two")), conn.Close())
			check.Eventually(t, "the reset is noticed", s.unconfirmed)
			check.Must(t, s.write(t.Context(), nil))
			server.expect("onetwo")
			if s.unconfirmed() {
				t.Error("messages still wait to be repeated")
			}
		})
	}
}

// A load balancer without a server closes each connection in order.
func TestStream_ServerRefuses(t *testing.T) {
	s, server := newStream(t, "tcp")
	s.kept, s.refusalTime = []batch{{messages: []byte("one")}}, time.Minute
	result := make(chan error, 1)
	go func() { result <- s.write(t.Context(), []byte("two")) }()
	check.Must(t, server.expect("").Close())
	if err := <-result; err == nil || !s.unconfirmed() {
		t.Errorf("error is %v, and %d batches are kept", err, len(s.kept))
	}
}

func TestStream_KeepsOnlyTheLatestMessages(t *testing.T) {
	s, half := stream{link: new(link)}, make([]byte, keepBytes/2)
	future := time.Now().Add(time.Hour)
	for name, kept := range map[string][]batch{
		"too old":  {{nil, time.Now().Add(-2 * keepTime)}, {half, future}},
		"too many": {{half, future}, {[]byte("x"), future}, {half, future}},
	} {
		s.kept = kept
		s.review()
		if len(s.kept) != len(kept)-1 {
			t.Errorf("%s: %d of %d are kept", name, len(s.kept), len(kept))
		}
	}
}

func TestStream_ServerDoesNotRead(t *testing.T) {
	flood := make([]byte, 2*keepBytes)
	t.Run("timeout", func(t *testing.T) {
		s, _ := newStream(t, "tcp")
		s.ackTimeout = time.Millisecond
		if err := s.write(t.Context(), flood); err == nil || !strings.Contains(err.Error(), "doesn't read") {
			t.Errorf("error is %v", err)
		}
	})
	t.Run("stop", func(t *testing.T) {
		s, server := newStream(t, "tls")
		ctx, cancel := context.WithCancel(t.Context())
		result := make(chan error, 1)
		go func() { result <- s.write(ctx, flood) }()
		server.expect("\x00")
		cancel()
		if <-result == nil {
			t.Error("unread messages count as delivered")
		}
	})
}

func TestStream_TLSAtAPlainPort(t *testing.T) {
	s, server := newStream(t, "tcp")
	s.c.Protocol = "tls"
	result := make(chan error, 1)
	go func() { result <- s.write(t.Context(), []byte("x")) }()
	conn := <-server.conns
	_, _ = conn.Read(make([]byte, 1)) // the handshake has begun
	conn.Close()
	if err := <-result; err == nil || !strings.Contains(err.Error(), "set <protocol> to tcp") {
		t.Errorf("error is %v", err)
	}
}

func TestStream_Certificates(t *testing.T) {
	for want, change := range map[string]func(*credential.TLS){
		"name its CA in <ca_file>": func(c *credential.TLS) { c.CAFiles = selfSigned(t).CAFiles },
		"read the CA certificate":  func(c *credential.TLS) { c.CAFiles = []string{c.Key} },
		"certificate required":     func(c *credential.TLS) { c.Certificate, c.Key = "", "" },
	} {
		t.Run(want, func(t *testing.T) {
			s, _ := newStream(t, "tls")
			change(&s.c.TLS)
			// The server never reads, so this write lasts until its refusal has arrived.
			if err := s.write(t.Context(), make([]byte, 2*keepBytes)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error is %v", err)
			}
		})
	}
}
