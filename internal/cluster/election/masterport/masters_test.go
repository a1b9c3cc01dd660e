package masterport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/identity"
	"testudo/internal/testkit/check"
)

// pair returns both ends of a connection from n to the listener l of node "a".
func (w world) pair(n node, l net.Listener, protocol string) (client, server net.Conn) {
	w.Helper()
	client, err := n.Dial(w.Context(), "a:1516", protocol)
	check.Must(w, err)
	server, err = l.Accept()
	check.Must(w, err)
	w.Cleanup(func() { _, _ = client.Close(), server.Close() })
	return client, server
}

func TestEachProtocolHasItsListener(t *testing.T) {
	inWorld(t, func(w world) {
		a, b := w.start("a"), w.start("b")
		for protocol, l := range map[string]net.Listener{"raft": a.Listen("raft"), "contents": a.Listen("contents")} {
			client, server := w.pair(b, l, protocol)
			time.Sleep(time.Hour) // the port's timeouts must not apply after Accept
			_, err := io.WriteString(client, protocol)
			check.Must(w, errors.Join(err, client.Close()))
			if got, err := io.ReadAll(server); err != nil || string(got) != protocol {
				w.Errorf("the listener of %s got %q, %v", protocol, got, err)
			}
		}
		conn, err := b.Dial(w.Context(), "a:1516", "unknown")
		check.Must(w, err)
		w.wantClosedAfter(conn, 0)
	})
}

func TestListenReplacesTheListener(t *testing.T) {
	inWorld(t, func(w world) {
		a, b := w.start("a"), w.start("b")
		old, current := a.Listen("raft"), a.Listen("raft")
		if _, err := old.Accept(); !errors.Is(err, net.ErrClosed) {
			w.Errorf("the old listener: %v", err)
		}
		check.Must(w, old.Close())
		w.pair(b, current, "raft")
		a.stop()
		for _, l := range []net.Listener{current, a.Listen("raft"), a.Lead(1)} {
			if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
				w.Errorf("after Serve: %v", err)
			}
		}
	})
}

func TestOnlyHoldersOfTheKeyConnect(t *testing.T) {
	for name, change := range map[string]func(*Config){
		"another key":     func(c *Config) { c.Key = Key{2} },
		"another cluster": func(c *Config) { c.Cluster = "other" },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				a, b := w.start("a"), w.start("b", change)
				a.Listen("raft")
				if _, err := b.Dial(w.Context(), "a:1516", "raft"); !errors.Is(err, ErrWrongKey) {
					w.Errorf("Dial: %v", err)
				}
				// The server must refuse a wrong or missing certificate, even if the client
				// skips its own check.
				for _, certificates := range [][]tls.Certificate{{b.credentials.derived}, nil} {
					careless := identity.TLS(tls.Certificate{}, "raft")
					careless.VerifyConnection, careless.Certificates = nil, certificates
					_, err := tls.Client(w.dial("b", "a"), careless).Read(make([]byte, 1))
					if alert, ok := errors.AsType[*net.OpError](err); !ok || alert.Op != "remote error" {
						w.Errorf("a client with %d certificates got %v, want an alert", len(certificates), err)
					}
				}
				synctest.Wait()
				if a.lines.Count("Refused a node that connects as a master") != 1 {
					w.Errorf("want one refusal in the log:\n%s", a.lines)
				}
			})
		})
	}
}

func TestClocksDoNotMatter(t *testing.T) {
	inWorld(t, func(w world) {
		a, b := w.start("a"), w.start("b")
		clientConn, serverConn := net.Pipe()
		client, server := a.credentials.settings(nil, false), b.credentials.settings(nil, true)
		client.Time = func() time.Time { return time.Unix(-1e9, 0) }
		server.Time = func() time.Time { return time.Unix(1e12, 0) }
		served := make(chan error)
		go func() { served <- tls.Server(serverConn, server).HandshakeContext(w.Context()) }()
		check.Must(w, errors.Join(tls.Client(clientConn, client).HandshakeContext(w.Context()), <-served))
	})
}

func TestMastersHaveAQuota(t *testing.T) {
	inWorld(t, func(w world) {
		a, b := w.start("a"), w.start("b")
		l := a.Listen("raft")
		check.Must(w, a.masters.Acquire(w.Context(), maxMasters-1))
		_, last := w.pair(b, l, "raft")
		refused, err := b.Dial(w.Context(), "a:1516", "raft")
		check.Must(w, err)
		w.wantClosedAfter(refused, 0)
		check.Must(w, last.Close())
		w.pair(b, l, "raft")
	})
}

func TestCloseDoesNotWaitForAFrozenPeer(t *testing.T) {
	inWorld(t, func(w world) {
		a, b := w.start("a"), w.start("b")
		client, _ := w.pair(b, a.Listen("raft"), "raft")
		check.Must(w, client.SetWriteDeadline(time.Now().Add(time.Second)))
		if _, err := client.Write(make([]byte, 1<<20)); !isTimeout(err) {
			w.Fatalf("the buffer isn't full: %v", err)
		}
		began := time.Now()
		if err := client.Close(); err != nil || time.Since(began) > 0 {
			w.Errorf("Close took %v: %v", time.Since(began), err)
		}
	})
}

func TestSilentConnectionsEnd(t *testing.T) {
	for name, c := range map[string]struct {
		sent  string
		after time.Duration
	}{
		"no byte":            {"", 30 * time.Second},
		"half a header":      {"0123456789", 30 * time.Second},
		"half a ClientHello": {"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03and not much more", handshakeTime},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				w.start("a")
				conn := w.dial("stranger", "a")
				_, err := io.WriteString(conn, c.sent)
				check.Must(w, err)
				w.wantClosedAfter(conn, c.after)
			})
		})
	}
}

func TestSilentConnectionsLockNobodyOut(t *testing.T) {
	for name, c := range map[string]struct {
		host       func(i int) string
		slowIsKept bool
	}{
		"from one host":   {func(int) string { return "flood" }, true},
		"from many hosts": {func(i int) string { return fmt.Sprint("flood", i) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				a, b := w.start("a"), w.start("b")
				w.lead(a, 1)
				slow := w.dial("w1", "a")
				flood := make([]net.Conn, maxStrangers+50)
				for i := range flood {
					flood[i] = w.dial(c.host(i), "a")
				}
				if isOpen(slow) != c.slowIsKept || isOpen(flood[49]) || !isOpen(flood[51]) {
					w.Errorf("the wrong connections were evicted")
				}
				w.pair(b, a.Listen("raft"), "raft")
				w.worker("w2", "a").OK("hello", hello("w2"))
				if n := a.lines.Count("Closed a waiting connection"); n != 1 {
					w.Errorf("%d lines about evictions", n)
				}
			})
		})
	}
}
