// Package haproxy keeps an HAProxy backend in sync with the cluster's nodes, and balances
// the agents across them (docs/haproxy.md). It uses HAProxy's Data Plane API.
//
// helper.go runs the rounds, plan.go decides, and move.go reconnects agents. client.go and
// proxy.go talk to the API.
package haproxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// condition means that the master can't keep HAProxy in sync (docs/haproxy.md#find-a-problem).
var condition = status.Declaration{
	Name:     "haproxy-problem",
	Severity: status.Warning,
	Title:    "HAProxy may not follow the cluster",
}

// Node is a node that accepts agents.
type Node struct{ Name, Address string }

// Cluster is the helper's view of the cluster.
type Cluster interface {
	// Nodes returns the master and the connected workers.
	Nodes() []Node
	// Agents returns the ids of the active agents that can be asked to reconnect, by node.
	Agents(ctx context.Context) (map[string][]string, error)
	// Reconnect asks agents to reconnect, and returns how many got the request.
	Reconnect(ctx context.Context, ids []string) (int, error)
}

// Config configures a Helper.
type Config struct {
	Settings *config.HAProxy
	Home     string // base directory for relative paths of certificates
	Self     string // the master's name
	Cluster  Cluster
	Grace    time.Duration // time allowed for workers to connect to a new master
	// Former returns the nodes that are gone for good. Their servers are removed at once. It may be nil.
	Former func() map[string]bool

	Dial    func(ctx context.Context, network, address string) (net.Conn, error)  // may be nil
	Lookup  func(ctx context.Context, network, host string) ([]netip.Addr, error) // may be nil
	Log     *slog.Logger
	Health  *status.Board
	Metrics *status.Registry
}

// Status is the outcome of the last round.
type Status struct {
	API     string    `json:"api"`
	Backend string    `json:"backend"`
	Checked time.Time `json:"checked,omitzero"` // when Servers was read
	Servers []Server  `json:"servers,omitempty"`
	Problem string    `json:"problem,omitempty"`
}

// Helper manages HAProxy for one master.
type Helper struct {
	Config
	status   atomic.Pointer[Status]
	failures logging.Recurring

	imbalance   imbalance
	leftDrained bool   // a migration failed to set some drained servers back to ready
	lastChange  string // the edits of the last reload
	lastChanged time.Time
	suspects    []string // the servers that seemed to loop in the last round; see findLoops
}

const (
	checkAddress = "check that the Data Plane API runs, and that <haproxy_address>, <haproxy_port>, <haproxy_protocol> and the certificates fit it"
	checkProxy   = "check that HAProxy runs, and read the log of its Data Plane API"

	defaultPort = 1514
	minHardStop = 2 * time.Minute
	// repeatAfter is the minimum time between two reloads for the same edits. Each reload
	// disturbs all agents.
	repeatAfter = 10 * time.Minute
)

// problem is an error with advice for the operator.
type problem struct {
	code   errcode.Code // Wazuh's error code; 0 if there is none
	err    error
	remedy string
}

func (p problem) Unwrap() error { return p.err }

func (p problem) Error() string {
	if p.code == 0 {
		return p.err.Error()
	}
	return errcode.New(p.code, p.err.Error()).Error()
}

// New returns a helper, which does nothing before Run.
func New(c Config) *Helper {
	if c.Lookup == nil {
		c.Lookup = net.DefaultResolver.LookupNetIP
	}
	h := &Helper{Config: c}
	h.status.Store(&Status{API: apiURL(c.Settings), Backend: c.Settings.Backend})
	return h
}

// Status returns the outcome of the last round.
func (h *Helper) Status() *Status { return h.status.Load() }

// Run manages HAProxy until ctx ends. It never fails. The first round changes no
// configuration, because workers are still connecting and adding each one would cost a
// reload.
func (h *Helper) Run(ctx context.Context) error {
	h.Log.Info("Starting HAProxy Helper", "api", apiURL(h.Settings), "backend", h.Settings.Backend)
	for wait, first := h.Grace, true; ; wait, first = seconds(h.Settings.Frequency), false {
		next := *h.Status()
		err := h.round(ctx, first, &next)
		if ctx.Err() == nil {
			h.report(&next, err)
		}
		if h.leftDrained {
			wait = settleTime
		}
		if !lifecycle.Sleep(ctx, wait) {
			return nil // the role has ended
		}
	}
}

func (h *Helper) report(next *Status, err error) {
	defer h.status.Store(next)
	next.Problem = ""
	if err == nil {
		h.Metrics.Inc(rounds, "ok")
		h.Health.Clear(condition)
		h.failures.Recovered(h.Log, "HAProxy is in order again.")
		return
	}
	p, _ := errors.AsType[problem](err)
	next.Problem = err.Error()
	remedy := cmp.Or(p.remedy, "the next round tries again; if this stays, run 'testudo status'")
	h.Metrics.Inc(rounds, "failed")
	h.Health.Raise(condition, "HAProxy may not follow the cluster: "+next.Problem, remedy)
	h.failures.Fail(h.Log, slog.LevelWarn, "HAProxy may not follow the cluster; "+remedy+".", slog.String("error", next.Problem))
}

// round compares HAProxy with the cluster once, and records the observed state in seen.
func (h *Helper) round(ctx context.Context, first bool, seen *Status) error {
	c, err := connect(ctx, &h.Config)
	if err != nil {
		return err
	}
	defer c.http.CloseIdleConnections()
	port := cmp.Or(h.Settings.AgentPort, defaultPort)
	p, err := c.readProxy(ctx, port)
	if err != nil {
		return err
	}
	seen.Checked, seen.Servers = time.Now(), p.servers
	for _, s := range p.servers {
		if strings.HasPrefix(s.State, "DRAIN") { // assume that a master stopped during a migration and left the server drained
			h.Log.Warn("A server was found DRAIN; making it ready. Use the state MAINT to take a server out.", "server", logging.Cut(s.Name))
			if err := c.setState(ctx, s.Name, "ready"); err != nil {
				return err
			}
		}
	}
	h.leftDrained = false
	if first {
		return nil
	}
	nodes, misnamed := h.nodes()
	nodes, looping, unserved := h.avoidSelf(ctx, p, nodes, port)
	ch := planServers(nodes, slices.DeleteFunc(slices.Clone(p.servers), func(s Server) bool { return slices.Contains(looping, s.Name) }), h.Settings)
	ch.remove = append(ch.remove, looping...)
	if h.Former != nil {
		ch.removeFormer(nodes, p.servers, h.Former())
	}
	if looping != nil {
		h.Log.Warn("Removing servers that are HAProxy itself.", "servers", logging.Cut(strings.Join(looping, " ")))
	}
	if edits := c.edits(p, ch, port); len(edits) > 0 || p.hardStop == 0 {
		err = h.reload(ctx, c, p, ch, edits, len(nodes))
	} else if !hasStray(nodes, p.servers) {
		err = h.rebalance(ctx, c, p.servers)
	}
	if err != nil && unserved != nil {
		return fmt.Errorf("%w; also: %w", unserved, err)
	}
	return cmp.Or(err, unserved, flaw(p, ch, misnamed, port))
}

// nodes returns the nodes that should have a server, and the names that HAProxy would refuse.
func (h *Helper) nodes() (nodes []Node, misnamed []string) {
	for _, n := range h.Cluster.Nodes() {
		switch {
		case slices.Contains(h.Settings.Excluded, n.Name):
		case config.IsHAProxyName(n.Name) && config.IsHAProxyName(n.Address):
			nodes = append(nodes, n)
		default:
			misnamed = append(misnamed, n.Name)
		}
	}
	return nodes, misnamed
}

// flaw returns the most serious problem in p that only the operator can fix, or nil.
func flaw(p proxy, ch change, misnamed []string, port int) error {
	for _, s := range p.servers {
		if s.State == "" && !slices.Contains(ch.remove, s.Name) {
			return problem{0, fmt.Errorf("server %q is configured, but the running HAProxy doesn't have it", logging.Cut(s.Name)), "reload HAProxy, and check reload_cmd of its Data Plane API"}
		}
	}
	switch {
	case misnamed != nil:
		return problem{0, fmt.Errorf("HAProxy can't use the name or address of node %q", misnamed[0]), "use only letters, digits and -_.: in it, or list the node in <excluded_nodes>"}
	case p.rivals != nil:
		return problem{0, fmt.Errorf("frontend %q binds port %d too", logging.Cut(p.rivals[0]), port), "remove that frontend from HAProxy's configuration"}
	}
	return nil
}

// reload sets hard-stop-after, commits the edits, and migrates the agents.
func (h *Helper) reload(ctx context.Context, c *client, p proxy, ch change, edits []edit, nodes int) error {
	summary := fmt.Sprint(edits)
	if summary == h.lastChange && time.Since(h.lastChanged) < repeatAfter {
		return problem{0, errors.New("the last change of its configuration has been undone"), "let no other program or cluster write this backend"}
	}
	agents, err := h.Cluster.Agents(ctx)
	if err != nil {
		return err
	}
	count := 0
	for _, ids := range agents {
		count += len(ids)
	}
	var hardStopErr error // a failure to set hard-stop-after doesn't hold up the edits
	if needed := hardStopAfter(count, nodes, h.Settings); needed > p.hardStop {
		// Set twice the needed time. The value takes effect only at the next reload, and
		// the cluster may have grown by then.
		if hardStopErr = c.setHardStop(ctx, max(2*needed, minHardStop)); hardStopErr != nil && len(edits) == 0 {
			return hardStopErr
		}
	}
	began := time.Now()
	if err := c.commit(ctx, edits); err != nil {
		return err
	}
	h.lastChange, h.lastChanged = summary, time.Now()
	h.Metrics.Inc(reloads)
	h.Log.Info("Changed HAProxy's configuration.", "added", fmt.Sprint(ch.add), "removed", logging.Cut(strings.Join(ch.remove, " ")))
	if !slices.ContainsFunc(p.servers, func(s Server) bool { return s.Connections > 0 }) {
		return hardStopErr
	}
	if p.hardStop > 0 { // end the migration before the old process cuts its connections, so that no server is still drained then
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, began.Add(p.hardStop-time.Second))
		defer cancel()
	}
	err = h.migrate(ctx, c, p.servers, agents)
	h.imbalance = imbalance{next: time.Now().Add(seconds(h.Settings.StabilityTime))}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		h.Log.Info("HAProxy's hard-stop-after has passed; the remaining agents reconnect by themselves.")
		return hardStopErr
	}
	return cmp.Or(err, hardStopErr)
}
