package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/ledgertest"
)

// changingNode is a running node whose roles the test chooses, in place of an election.
type changingNode struct {
	*instance
	site     site
	stopRole func()
}

// startChanging runs a node with all services; see runChanging.
func (s site) startChanging(name string, first config.Role, out *check.Log) *changingNode {
	c := s.home(name, first)
	c.Intervals.Worker.ConnectionRetry, c.Testudo.Enrolment.RatePerAddress = 30*time.Millisecond, 0
	return s.runChanging(c, out)
}

// runChanging runs a node until the test ends. Its log goes to out.
func (s site) runChanging(c *config.Config, out *check.Log) *changingNode {
	n, err := newInstance(s.Context(), Options{Config: c, Log: slog.New(logging.NewHandler(out, slog.LevelInfo, false))})
	s.must(err)
	changing := &changingNode{instance: n, site: s}
	n.runner.runRoles = func(ctx context.Context, _ *role) error {
		<-ctx.Done()
		return nil
	}
	s.background(func(ctx context.Context) {
		if err := n.Run(ctx); err != nil {
			s.Error(err)
		}
		n.Close()
	})
	changing.run(n.roles.latest())
	return changing
}

func (n *changingNode) run(r *role) {
	n.stopRole = n.site.background(func(ctx context.Context) {
		if err := n.runner.runRole(ctx, r); err != nil {
			n.site.Error(err)
		}
	})
}

// become stops the node's current role, starts the role in spec and waits until it serves.
func (n *changingNode) become(spec roleSpec) {
	n.stopRole()
	if lease, ok := spec.lease.(*ledgertest.Lease); ok {
		n.election.keys = keystore.Observe(lease.Feed())
	}
	r, err := n.runner.buildRole(n.site.Context(), spec)
	n.site.must(err)
	n.run(r)
	n.site.await("the role serves", func() bool { return n.roles.latest() == r })
}

// await is like eventually, but polls every 2 ms. Use it for conditions that become true
// quickly.
func (s site) await(what string, holds func() bool) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	for !holds() {
		if !lifecycle.Sleep(ctx, 2*time.Millisecond) {
			s.Fatal("timed out waiting until " + what)
		}
	}
}

// checkShows checks that every place that reports the node's role shows want.
func (n *changingNode) checkShows(want, other config.Role) {
	s, name := n.site, n.cfg.Cluster.NodeName
	s.Helper()
	if page := statusOf(s.T, n.instance); page.Role != string(want) || !page.Ready || want == config.Worker && page.Files != 0 {
		s.Errorf("/status of the %s %s: %+v", want, name, page)
	}
	metrics, info := metricValues(n.instance), `node_info{node="`+name+`",role="%s"}`
	if metrics[fmt.Sprintf(info, want)] != "1" || metrics[fmt.Sprintf(info, other)] != "" || want == config.Worker && metrics["keys"] != "0" {
		s.Errorf("/metrics of the %s %s: %v", want, name, metrics)
	}
	if section, err := localClient(s.T, n.cfg)("get_config", ""); !strings.Contains(section, `"node_type": "`+string(want)) {
		s.Errorf("get_config of the %s %s: %s, %v", want, name, section, err)
	}
	answer := n.roles.Call(s.Context(), &dapi.Request{
		Function: dapi.Callable("wazuh.cluster", "get_node_wrapper"), Type: dapi.LocalAny, Permissions: rbac.All(),
	})
	defer answer.Done()
	if text := fmt.Sprintf("%s", answer.Result); answer.Err != nil || !strings.Contains(text, `"`+string(want)+`"`) {
		s.Errorf("/cluster/local/info of the %s %s: %s, %v", want, name, text, answer.Err)
	}
}

// steadyAgent counts a fake agent's connections and the events that it has sent.
type steadyAgent struct {
	fakeagent.NopWatcher
	connections, sent atomic.Uint64
}

func (a *steadyAgent) Connected(fakeagent.Server, time.Duration) { a.connections.Add(1) }
func (a *steadyAgent) Sent(events int)                           { a.sent.Add(uint64(events)) }

// Two nodes swap their roles repeatedly, while one of them serves an agent that sends
// events and clients that keep sending requests.
func TestRoles_ChangeWhileTheNodeRuns(t *testing.T) {
	const swaps = 12
	s, log := site{T: t, port: freeport.New(t)}, check.NewLog()
	a, b := s.startChanging("a", config.Master, log), s.startChanging("b", config.Worker, log)
	awaitReady(t, a.instance)
	var ledger ledgertest.Ledger
	a.become(roleSpec{master: true, lease: ledger.Elect()})
	key, err := enrol(t, a.instance, enrolment.Request{Name: "steady"})
	s.must(err)
	s.await("the worker has the key", func() bool { return b.ready() && hasKey(t, b.cfg, key) })
	watcher := new(steadyAgent)
	line, err := fakeagent.New(fakeagent.Config{
		Key: key, Servers: []fakeagent.Server{{Address: a.listen.listener.Addr().String()}}, NotifyTime: 50 * time.Millisecond, Watcher: watcher,
	})
	s.must(err)
	s.background(line.Run)
	s.await("the agent is connected", func() bool { return watcher.connections.Load() > 0 })

	var goroutines, files []int
	work := s.startClients(a.instance)
	master, worker := a, b
	for i := range swaps {
		line.Offer(fmt.Appendf(nil, "1:/var/log/app:swap %d", i))
		master, worker = worker, master
		lease := ledger.Elect() // revokes the old master's lease while it is still serving
		worker.become(roleSpec{})
		master.become(roleSpec{master: true, lease: lease})
		s.await("the worker has its master", func() bool { return len(statusOf(t, master.instance).Workers) == 1 })
		master.checkShows(config.Master, config.Worker)
		worker.checkShows(config.Worker, config.Master)
		work.awaitAnswers()
		s.must(work.enrol(t.Context(), fmt.Sprint("swap", i)))
		open, _ := os.ReadDir("/dev/fd")
		goroutines, files = append(goroutines, runtime.NumGoroutine()), append(files, len(open))
	}
	work.stop()

	for _, key := range work.keys {
		if !hasKey(t, master.cfg, key) {
			t.Errorf("the key of %s is lost", key.Name)
		}
	}
	if got := watcher.connections.Load(); got != 1 {
		t.Errorf("the agent has connected %d times", got)
	}
	s.await("the agent's events are analysed", func() bool {
		return watcher.sent.Load() == swaps && a.analysis.analyser.Statistics().Analysed >= swaps
	})
	for _, want := range []string{"[Master] [Main] Serving on", "[Worker a] [Main] Successfully connected", "[Worker b] [Main] Successfully connected"} {
		if got := log.Count(want); got < swaps/2 {
			t.Errorf("the log has %q %d times, want it for each change", want, got)
		}
	}
	// Check for leaks. Running requests make the counts fluctuate, so compare the minimum
	// of the last four swaps with the maximum of the first four.
	for what, counts := range map[string][]int{"goroutines": goroutines, "open files": files} {
		if slices.Min(counts[swaps-4:]) > slices.Max(counts[:4])+4 {
			t.Errorf("%s after each swap: %v", what, counts)
		}
	}
}

// A role releases all its resources when it ends, and also when building it fails.
func TestRoles_CleanUp(t *testing.T) {
	t.Parallel()
	s := site{T: t, port: freeport.New(t)}
	n := s.runChanging(homeOf(t, "a", config.Master, s.port), check.NewLog())
	awaitReady(t, n.instance)
	old := n.roles.latest()
	old.health.Raise(status.Declaration{Name: "of-the-role", Severity: status.Critical}, "", "")
	n.health.Raise(status.Declaration{Name: "of-the-node", Severity: status.Warning}, "", "")
	n.stopRole()
	if left := fmt.Sprint(n.health.All()); strings.Contains(left, "of-the-role") || !strings.Contains(left, "of-the-node") {
		t.Errorf("conditions after the role: %s", left)
	}

	// Building a master fails while its port is taken, but succeeds if the spec supplies a
	// listener.
	taken, err := net.Listen("tcp", old.master.listener.Addr().String())
	s.must(err)
	if _, err := n.runner.buildRole(t.Context(), roleSpec{master: true}); err == nil {
		t.Fatal("built a master although its port is taken")
	}
	n.become(roleSpec{master: true, workers: taken})
	n.checkShows(config.Master, config.Worker)
	n.stopRole()
	if _, err := taken.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the role's listener after its end: %v", err)
	}
}

// noticeRequest returns a channel that is closed when the role gets a local program's API
// request. The test must send only one such request.
func (n *changingNode) noticeRequest() <-chan struct{} {
	entered, r := make(chan struct{}), n.roles.latest()
	inner := r.commands
	r.commands.DAPI = func(ctx context.Context, client string, request []byte, send sendAnswer) error {
		close(entered)
		return inner.DAPI(ctx, client, request, send)
	}
	r.commands.Forward = func(ctx context.Context, client, node string, request []byte, send sendAnswer) error {
		close(entered)
		return inner.Forward(ctx, client, node, request, send)
	}
	n.roles.publish(r) // publish takes the switch's lock, which makes the writes above visible to the next call
	return entered
}

// stalledListener accepts connections that stop carrying data once stalled is set, like
// those of a machine that has died.
type stalledListener struct {
	net.Listener
	stalled *atomic.Bool
}

func (l stalledListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return stalledConn{conn, l.stalled}, nil
}

type stalledConn struct {
	net.Conn
	stalled *atomic.Bool
}

func (c stalledConn) Write(p []byte) (int, error) {
	if c.stalled.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// Both roles stop while a request waits for a peer that never answers. The client is told
// to repeat its request.
func TestRoles_StopWithADeadPeer(t *testing.T) {
	t.Parallel()
	for _, asker := range []config.Role{config.Master, config.Worker} {
		t.Run(string(asker), func(t *testing.T) {
			s := site{T: t, port: freeport.New(t)}
			m := s.runChanging(homeOf(t, "m", config.Master, s.port), check.NewLog())
			m.stopRole()
			ln, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", s.port))
			s.must(err)
			var stalled atomic.Bool
			m.become(roleSpec{master: true, workers: stalledListener{ln, &stalled}})
			w := s.runChanging(homeOf(t, "w", config.Worker, s.port), check.NewLog())
			s.await("the worker has the files", w.roles.latest().hasFiles)
			stalled.Store(true)

			request := apiRequest("get_agents_summary_status", "local_master", "{}")
			n, command := w, "dapi"
			if asker == config.Master {
				n, command, request = m, "dapi_fwd", "w "+request
			}
			entered, failed := n.noticeRequest(), make(chan error, 1)
			go func() {
				_, err := localClient(t, n.cfg)(command, request)
				failed <- err
			}()
			<-entered
			n.stopRole()
			if err := <-failed; !errcode.Has(err, errcode.MasterChanged) {
				t.Errorf("the request under way: %v", err)
			}
		})
	}
}
