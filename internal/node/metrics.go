package node

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agentstatus"
	"testudo/internal/agents/db/reconcile"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/groups"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/daily"
	"testudo/internal/analysis/input/agentless"
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/web/httpapi"
	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/feature/haproxy"
	"testudo/internal/installation/config"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
)

var (
	nodeMetrics = new(status.MetricSet)

	nodeInfo     = nodeMetrics.Gauge("node_info", "Always 1; the labels say which node this is.", status.By("node"), status.By("role"))
	filesByState = nodeMetrics.Gauge("files", "Synchronised files at this node, by state.", status.By("state"))
	bundleCache  = nodeMetrics.Gauge("bundle_cache_bytes", "Bytes of compressed files kept for reuse.")

	// LogLines counts the lines written to the log. The caller of New increments it,
	// because the caller owns the log.
	LogLines = nodeMetrics.Counter("log_lines_total", "Lines written to the log, by level.", status.By("level"))
)

// metricsUnserved means that metrics.address can't be used.
var metricsUnserved = status.Declaration{
	Name:     "metrics-unserved",
	Severity: status.Warning,
	Title:    "Metrics aren't served",
}

// NewRegistry returns the metrics registry for one Node. It declares the metrics of all
// components up front, so that they are exported from the start, on masters and workers
// alike. A service that isn't listed here declares its metrics in its builder.
func NewRegistry(name, role string) *status.Registry {
	r := status.NewRegistry("testudo")
	r.Declare(
		nodeMetrics, session.Metrics, member.Metrics, filesync.Metrics, keysync.Metrics,
		dapi.Metrics, auth.Metrics, localsock.Metrics,
		alertwriter.Metrics, alertindex.Metrics, daily.Metrics, agentless.Metrics,
		agentdb.Metrics, wdb.Metrics, agentstatus.Metrics, reconcile.Metrics, groups.Metrics,
		registrar.Metrics, enrolport.Metrics, httpapi.Metrics,
		replica.Metrics, masterport.Metrics, haproxy.Metrics, localfile.Metrics, realip.Metrics, droppedinput.Metrics,
	)
	r.Set(nodeInfo, 1, name, role)
	return r
}

// newMetrics builds the tasks that sample the node's state, and the HTTP server for metrics and
// health checks. If its port can't be opened, the node raises a warning and runs without it.
func newMetrics(ctx context.Context, b *base, files *files, election *election, functions *apiFunctions, roles *roleSwitch, ready func() bool) *service {
	s := new(service)
	s.run("gauges", func(ctx context.Context) error { return updateGauges(ctx, b, files.states, roles) })
	s.run("descriptors", b.budget.Run)
	s.run("health of the stores", election.controller.WatchFitness)
	s.run("view of the cluster", functions.view.Run)
	s.show(snapshotOf("descriptors", b.budget.Status))
	s.show(snapshotOf("conditions", b.health.All))
	s.show(snapshotOf("", func() statusview.Vitals {
		return statusview.Vitals{Home: b.cfg.Home, Ready: ready, Identity: b.identity}
	}))
	export.SampleLocks(b.cfg.Testudo.Metrics.Profiles)
	owns := func(c *config.Config) []any { return []any{&c.Testudo.Metrics.Profiles} }
	s.applies("profiles", owns, func(_ context.Context, next *config.Config) error {
		export.SampleLocks(next.Testudo.Metrics.Profiles)
		return nil
	})
	address := b.cfg.Testudo.Metrics.Address // no check here: package config warns if this isn't a loopback address
	if address == "" {
		return s
	}
	server := &export.Server{
		Registry: b.metrics,
		Health:   b.health,
		Ready:    ready,
		Checks:   &b.balancers,
		Election: election.viewOrNil,
		Log:      b.log,
	}
	server.Profiles = func() bool { return b.current().Testudo.Metrics.Profiles }
	server.Conns = b.budget.Claim("metrics", descriptors.Medium, export.MaxConns).Limit()
	listener, err := server.Listen(ctx, address)
	if err != nil {
		b.health.Raise(metricsUnserved, err.Error(), "set metrics.address in etc/testudo.yaml to a free loopback port")
		b.log.Error("Metrics are not served: " + err.Error())
		return s
	}
	s.stage = stageFiles // Serve normally closes the port; the closer below covers a node that never runs
	s.onClose(quietly(listener))
	s.run("metrics", func(ctx context.Context) error { return server.Serve(ctx, listener) })
	return s
}

// updateGauges refreshes two gauges every ten seconds: the size of the cache of
// compressed files, and the number of files in each state.
func updateGauges(ctx context.Context, b *base, states *filestate.Store, roles *roleSwitch) error {
	for lifecycle.WaitTick(ctx, 10*time.Second) {
		var cached int64
		if m := roles.latest().master; m != nil {
			cached = m.spool.Bytes()
		}
		b.metrics.Set(bundleCache, float64(cached))
		if err := countFiles(ctx, b, states); err != nil && ctx.Err() == nil {
			b.log.Debug("Can't count the files by state", "error", err)
		}
	}
	return nil
}

func countFiles(ctx context.Context, b *base, states *filestate.Store) error {
	counts, err := states.Counts(ctx)
	if err != nil {
		return fmt.Errorf("count files by state: %w", err)
	}
	total := map[filestate.State]int{
		filestate.Synchronized: 0, filestate.Pending: 0, filestate.Failed: 0, filestate.ToBeDeleted: 0,
	}
	for _, ofNode := range counts {
		for state, count := range ofNode {
			total[state] += count
		}
	}
	for state, count := range total {
		b.metrics.Set(filesByState, float64(count), string(state))
	}
	return nil
}
