package findmaster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/faultnet"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var three = []Master{{Name: "a", Address: "a:1516"}, {Name: "b", Address: "b:1516"}, {Name: "c", Address: "c:1516", Witness: true}}

// world is a simulated cluster in memory and in virtual time: the nodes a, b and c, and a
// worker's home. No real election runs; the test chooses the master.
type world struct {
	*testing.T
	network *memnet.Network
	nodes   map[string]*node
	home    confine.Dir
	dials   atomic.Int64 // connections that the worker has opened
}

type node struct {
	*Announcer
	path   *faultnet.Control // the network between the worker and this node
	port   *masterport.Port
	master *member.Master
	lines  *check.Log

	closePort, resign func()
}

func inWorld(t *testing.T, test func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, network: memnet.New(), nodes: make(map[string]*node)}
		w.home = w.newHome()
		for _, m := range three {
			n := &node{path: faultnet.New(), lines: check.NewLog(), closePort: func() {}, resign: func() {}}
			t.Cleanup(n.path.Close)
			w.nodes[m.Name] = n
		}
		test(w)
	})
}

func (w *world) newHome() confine.Dir {
	dir := w.TempDir()
	check.Must(w, os.MkdirAll(filepath.Join(dir, "queue/db"), 0o750))
	home, err := confine.Open(dir)
	check.Must(w, err)
	w.Cleanup(func() { _ = home.Close() })
	return home
}

// run runs task until the test ends or stop is called.
func (w *world) run(task func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- task(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			w.Error(err)
		}
	})
	w.Cleanup(stop)
	return stop
}

func (w *world) listen(name string) net.Listener {
	l, err := w.network.Listen(name + ":1516")
	check.Must(w, err)
	return l
}

// open starts the ports of master-eligible nodes.
func (w *world) open(names ...string) {
	for _, name := range names {
		port, err := masterport.New(masterport.Config{
			Listener: w.listen(name), Dial: w.network.Dial, Key: masterport.Key{1}, Cluster: "wazuh", Name: name,
		})
		check.Must(w, err)
		w.nodes[name].port, w.nodes[name].closePort = port, w.run(port.Serve)
	}
}

// serve runs a master on l. With a nil announcer, it acts as a Wazuh master that sends no
// list of masters.
func (w *world) serve(name string, l net.Listener, announcer *Announcer) *node {
	n := w.nodes[name]
	var exchanges []member.Exchange
	n.Announcer = announcer
	if announcer != nil {
		exchanges = append(exchanges, announcer)
	}
	master := member.NewMaster(member.MasterConfig{
		NodeName: name, Cluster: "wazuh", Log: n.lines.Logger(),
		Limits:  member.AdmissionLimits{Connections: 10, PerAddress: 10, StrangersPerAddress: 10},
		Session: session.Config{Key: peertest.NewKey(w, peertest.Key), Home: w.newHome()},
	}, exchanges...)
	n.master, n.resign = master, w.run(func(ctx context.Context) error { return master.Serve(ctx, l) })
	return n
}

// elect makes a node the master of a term, and the others its standbys.
func (w *world) elect(term uint64, name string, standbys ...string) *node {
	announcer := NewAnnouncer()
	announcer.Set(three)
	w.announce(term, name, standbys...)
	return w.serve(name, w.nodes[name].port.Lead(term), announcer)
}

func (w *world) announce(term uint64, master string, standbys ...string) {
	for _, name := range standbys {
		w.nodes[name].port.Follow(term, master+":1516")
	}
}

// kill ends a node's process, which closes its connections.
func (w *world) kill(name string) {
	w.nodes[name].resign()
	w.nodes[name].closePort()
}

func (w *world) dial(ctx context.Context, address string) (net.Conn, error) {
	w.dials.Add(1)
	host, _, _ := net.SplitHostPort(address)
	n := w.nodes[host]
	if n == nil {
		return nil, errors.New("no such host")
	}
	return n.path.Dialer(w.network.Host("w1").DialContext)(ctx, "tcp", address)
}

type worker struct {
	*member.Worker
	finder *Worker
	lines  *check.Log
	stop   func()
}

// startWorker runs the worker w1, which is configured to connect to a.
func (w *world) startWorker(change ...func(*WorkerConfig)) worker {
	lines := check.NewLog()
	lines.SetLevel(slog.LevelInfo)
	cfg := WorkerConfig{Home: w.home, Cluster: "wazuh", Name: "w1", Dial: w.dial, Log: lines.Logger()}
	for _, c := range change {
		c(&cfg)
	}
	finder := NewWorker(cfg)
	m := member.NewWorker(member.WorkerConfig{
		Hello:  session.Hello{Name: "w1", Cluster: "wazuh", Type: "worker", Version: "4.7.5"},
		Master: "a", Port: 1516, Finder: finder, Dial: w.dial, Log: lines.Logger(),
		Session: session.Config{Key: peertest.NewKey(w, peertest.Key), Home: w.home},
	}, finder)
	return worker{m, finder, lines, w.run(m.Run)}
}

func seeded(cfg *WorkerConfig) { cfg.Seeds = three }

// startCluster starts all nodes with a as the master, and waits until the worker has the list.
func (w *world) startCluster() worker {
	w.Helper()
	w.open("a", "b", "c")
	w.elect(1, "a", "b", "c")
	worker := w.startWorker()
	w.wantRoute(worker, 0, member.Route{Address: "a:1516", Term: 1})
	return worker
}

// wantRoute fails the test unless the worker connects through the route want within limit.
func (w *world) wantRoute(worker worker, limit time.Duration, want member.Route) {
	w.Helper()
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		synctest.Wait()
		if worker.Route() == want && !worker.Connected().IsZero() {
			return
		}
		if time.Since(began) >= limit {
			w.Fatalf("after %v the route is %+v, connected since %v; want %+v\n%s", limit, worker.Route(), worker.Connected(), want, worker.lines)
		}
	}
}

// wantSessions waits a minute, and fails the test unless the worker has had exactly n
// sessions.
func (w *world) wantSessions(worker worker, n int) {
	w.Helper()
	time.Sleep(time.Minute)
	if got := worker.lines.Count("Successfully connected"); got != n {
		w.Errorf("%d sessions, want %d:\n%s", got, n, worker.lines)
	}
}
