package node

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/census"
	"testudo/internal/agents/db/reconcile"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/groups"
	"testudo/internal/analysis/alerts/journal"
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
	"testudo/internal/cluster/exchange/integrity"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/node/haproxy"
	"testudo/internal/platform/dropped"
	"testudo/internal/platform/proxy"
	"testudo/internal/platform/status"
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

// NewRegistry returns the metrics registry for one Node. It declares the metrics of all
// components up front, so that they are exported from the start, on masters and workers
// alike.
func NewRegistry(name, role string) *status.Registry {
	r := status.NewRegistry("testudo")
	r.Declare(nodeMetrics, session.Metrics, member.Metrics, integrity.Metrics, dapi.Metrics, auth.Metrics, localsock.Metrics, journal.Metrics, daily.Metrics, agentless.Metrics,
		agentdb.Metrics, wdb.Metrics, census.Metrics, reconcile.Metrics, groups.Metrics, registrar.Metrics, enrolport.Metrics, httpapi.Metrics,
		replica.Metrics, masterport.Metrics, haproxy.Metrics, localfile.Metrics, proxy.Metrics, dropped.Metrics)
	r.Set(nodeInfo, 1, name, role)
	return r
}

// updateGauges refreshes two gauges every ten seconds: the size of the cache of
// compressed files, and the number of files in each state.
func (n *Node) updateGauges(ctx context.Context) error {
	tick := time.NewTicker(10 * time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		var cached int64
		if m := n.roles.latest().master; m != nil {
			cached = m.spool.Bytes()
		}
		n.metrics.Set(bundleCache, float64(cached))
		if err := n.countFiles(ctx); err != nil && ctx.Err() == nil {
			n.log.Debug("Can't count the files by state", "error", err)
		}
	}
}

func (n *Node) countFiles(ctx context.Context) error {
	counts, err := n.states.Counts(ctx)
	if err != nil {
		return fmt.Errorf("count files by state: %w", err)
	}
	total := map[filestate.State]int{
		filestate.Synchronized: 0, filestate.Pending: 0, filestate.Failed: 0, filestate.ToBeDeleted: 0,
	}
	for _, states := range counts {
		for state, count := range states {
			total[state] += count
		}
	}
	for state, count := range total {
		n.metrics.Set(filesByState, float64(count), string(state))
	}
	return nil
}
