package masterport

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a network in memory and in virtual time. A node's name is also its host name.
type world struct {
	*testing.T
	network *memnet.Network
}

func inWorld(t *testing.T, test func(w world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(world{t, memnet.New()}) })
}

type node struct {
	*Port
	lines *check.Log
	stop  func()
}

func (w world) dialer(host string) DialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		return w.network.Host(host).DialContext(ctx, "tcp", address)
	}
}

// run runs serve until the test ends or stop is called.
func (w world) run(serve func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error)
	go func() { served <- serve(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-served; err != nil {
			w.Errorf("Serve: %v", err)
		}
	})
	w.Cleanup(stop)
	return stop
}

// start starts a Port that listens on port 1516 of the named host.
func (w world) start(name string, change ...func(*Config)) node {
	w.Helper()
	l, err := w.network.Host(name).Listen("tcp", ":1516")
	check.Must(w, err)
	lines := check.NewLog()
	cfg := Config{Listener: l, Dial: w.dialer(name), Key: Key{1}, Cluster: "wazuh", Name: name, Log: lines.Logger()}
	for _, c := range change {
		c(&cfg)
	}
	p, err := New(cfg)
	check.Must(w, err)
	w.Cleanup(func() {
		if p.strangers.count != 0 || len(p.strangers.byHost) != 0 {
			w.Errorf("%s still counts %d strangers", name, p.strangers.count)
		}
	})
	return node{p, lines, w.run(p.Serve)}
}

// master runs a real master on l. It allows two connections from each address.
func (w world) master(l net.Listener, lines *check.Log) (_ *member.Master, stop func()) {
	w.Helper()
	home, err := confine.Open(w.TempDir())
	check.Must(w, err)
	w.Cleanup(func() { _ = home.Close() })
	m := member.NewMaster(member.MasterConfig{
		NodeName: "master", Cluster: "wazuh", Log: lines.Logger(),
		Limits:  member.AdmissionLimits{Connections: 100, PerAddress: 2, StrangersPerAddress: 2},
		Session: session.Config{Key: peertest.NewKey(w, peertest.Key), Home: home},
	})
	stop = w.run(func(ctx context.Context) error { return m.Serve(ctx, l) })
	synctest.Wait()
	return m, stop
}

func (w world) lead(n node, term uint64) (_ *member.Master, stop func()) {
	w.Helper()
	return w.master(n.Lead(term), n.lines)
}

func (w world) dial(from, to string) net.Conn {
	w.Helper()
	conn, err := w.dialer(from)(w.Context(), to+":1516")
	check.Must(w, err)
	w.Cleanup(func() { _ = conn.Close() })
	return conn
}

// worker connects a scripted worker that speaks the protocol of Wazuh 4.7.5.
func (w world) worker(from, to string) *peertest.Peer {
	w.Helper()
	return peertest.New(w.T, w.dial(from, to))
}

func hello(name string) string { return name + " wazuh worker 4.7.5" }

// isOpen reports whether the peer has left conn open.
func isOpen(conn net.Conn) bool {
	synctest.Wait()
	_ = conn.SetReadDeadline(time.Now().Add(time.Nanosecond))
	_, err := conn.Read(make([]byte, 1))
	return isTimeout(err)
}

// wantClosedAfter fails unless the peer closes conn, without an answer, after exactly d.
func (w world) wantClosedAfter(conn net.Conn, d time.Duration) {
	w.Helper()
	began := time.Now()
	_ = conn.SetReadDeadline(began.Add(time.Hour))
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) || time.Since(began) != d {
		w.Errorf("got %v after %v, want EOF after %v", err, time.Since(began), d)
	}
}
