package outage

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/pairtest"
	"testudo/internal/testkit/testlog"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

func TestMain(m *testing.M) {
	long.UseMemory()
	testlog.Compacting(m).Run()
}

// cluster runs nodes in virtual time. Its nodes share a ledger.
type cluster struct {
	t      *testing.T
	origin time.Time
	ledger ledgertest.Ledger
	names  []string

	master *Master
	resign func()

	mu     sync.Mutex
	alerts []event.Health
}

// node is a home with its own clocks.
type node struct {
	*cluster
	name, dir, boot string
	home            confine.Dir
	newestAlert     time.Time
	predecessor     string
	trusted         *trustedtime.Clock

	offset    atomic.Int64 // of the wall clock
	suspended atomic.Int64
	isStalled atomic.Bool
	isOff     atomic.Bool

	uptime *Uptime
	ends   []func() // of its tasks
}

// simulate runs a test with nodes of these names, none of which has started.
func simulate(t *testing.T, names string, test func(*cluster, map[string]*node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, origin: time.Now(), names: strings.Fields(names)}
		nodes := map[string]*node{}
		for _, name := range c.names {
			n := &node{cluster: c, name: name, dir: t.TempDir(), boot: "first"}
			check.Must(t, os.MkdirAll(filepath.Join(n.dir, layout.DatabaseDir), 0o750))
			var err error
			n.home, err = confine.Open(n.dir)
			check.Must(t, err)
			defer n.home.Close()
			defer n.stop()
			nodes[name] = n
		}
		test(c, nodes)
	})
}

// run runs a task, and returns a function that ends it.
func (c *cluster) run(task func(context.Context) error) (end func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { check.Must(c.t, task(ctx)) })
	synctest.Wait()
	return func() {
		cancel()
		running.Wait()
	}
}

func (n *node) clock() reading {
	suspended := time.Duration(n.suspended.Load())
	wall := time.Now().UTC().Add(suspended + time.Duration(n.offset.Load()))
	return reading{wall: wall, elapsed: time.Since(n.origin) + suspended}
}

func (n *node) setClock(offset time.Duration) { n.offset.Store(int64(offset)) }

func (n *node) start() *node {
	n.isOff.Store(false)
	n.uptime = openUptime(UptimeConfig{
		Home:        n.home,
		IsUp:        func() bool { return !n.isOff.Load() && !n.isStalled.Load() },
		IsStopping:  n.isOff.Load,
		NewestAlert: func(time.Time, time.Time) time.Time { return n.newestAlert },
		Log:         check.NewLog().Logger(),
	}, n.clock, n.boot)
	n.ends = append(n.ends, n.run(n.uptime.Run))
	return n
}

// lead makes the running node the master.
func (n *node) lead() {
	if n.resign != nil {
		n.resign()
	}
	var lease ledger.Lease
	if len(n.names) > 1 {
		lease = n.ledger.Elect()
	}
	n.master = OpenMaster(n.t.Context(), MasterConfig{
		Uptime:      n.uptime,
		Tables:      ledgertest.Master(n.home, lease),
		Cluster:     &fanout.Cluster{Self: n.name, Expected: func() []string { return n.names }},
		Clock:       n.trusted,
		Predecessor: func() string { return n.predecessor },
		Submit:      n.submit,
		Log:         check.NewLog().Logger(),
	})
	n.resign = n.run(n.master.Run)
	n.ends = append(n.ends, n.resign)
}

// follow connects the running node to the master.
func (n *node) follow() {
	worker := Worker{Uptime: n.uptime}
	_, _, disconnect := pairtest.Connect(n.t, n.name, false, pairtest.Of(n.master.cfg.Cluster.Offer), pairtest.Of(worker.Offer))
	n.ends = append(n.ends, disconnect)
}

func (n *node) stop() {
	n.isOff.Store(true)
	for _, end := range n.ends {
		end()
	}
	n.ends = nil
}

func (n *node) kill() {
	synctest.Wait()
	path := filepath.Join(n.dir, layout.Uptime)
	saved, err := os.ReadFile(path)
	n.stop()
	check.Must(n.t, err, os.WriteFile(path, saved, 0o640))
}

func (c *cluster) submit(_ context.Context, message []byte) error {
	var members map[string]event.Health
	err := json.Unmarshal([]byte(strings.TrimPrefix(string(message), "1:"+event.HealthSource+":")), &members)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alerts = append(c.alerts, members["cluster_health"])
	return err
}

// expect compares the outages, such as "0s-1h0m0s?b", in whole minutes since the test's start. It also
// compares the severities of the alerts since its last call.
func (c *cluster) expect(outages, alerts string) {
	c.t.Helper()
	synctest.Wait()
	found, _ := c.master.Outages(c.t.Context())
	var got []string
	for _, o := range found {
		period := fmt.Sprint(o.From.Sub(c.origin).Round(time.Minute), "-", o.Until.Sub(c.origin).Round(time.Minute))
		got = append(got, strings.Join(append([]string{period}, o.Unknown...), "?"))
	}
	if text := strings.Join(got, " "); text != outages {
		c.t.Errorf("the outages are %q, want %q", text, outages)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	got = nil
	for _, e := range c.alerts {
		if e.Condition == correctionCondition {
			e.Severity = "correction"
		}
		got = append(got, e.Severity)
	}
	if text := strings.Join(got, " "); text != alerts {
		c.t.Errorf("the alerts are %q, want %q: %+v", text, alerts, c.alerts)
	}
	c.alerts = nil
}
