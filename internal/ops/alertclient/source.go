// Package alertclient searches alerts for "testudo alerts": through the HTTP API, through a node's
// local socket, or in a home's files.
package alertclient

import (
	"context"
	"errors"
	"time"

	"testudo/api/client"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/rules/advice"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/analysis/spool"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/outage"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
)

// Source answers requests about alerts. Its errors have their remedies already.
type Source struct {
	node   ctl.Target
	cfg    *config.Config      // nil until the files are first searched
	store  *alertsearch.Store  // likewise
	bucket *alertsearch.Bucket // only a node without a cluster uses it here
}

// Open returns a Source for the node's cluster. It isn't safe for concurrent use. The caller must close it.
func Open(node ctl.Target) *Source { return &Source{node: node, bucket: alertsearch.NewBucket()} }

// Close closes the files that searches have opened.
func (s *Source) Close() {
	if s.store != nil {
		_ = s.store.Close() // it has only read
		_ = s.bucket.Close()
	}
}

// Ask answers a request. It chooses the way each time, because the node may stop or start meanwhile.
func (s *Source) Ask(ctx context.Context, r searchapi.Request) (*searchapi.Answer, error) {
	const stopped = "This node isn't running, so only its files were searched. "
	const startIt = stopped + "Start it, or ask another node with --url."
	switch way, err := s.node.Way(ctx, ctl.ToAsk); {
	case err != nil:
		return nil, err
	case way == ctl.ByFiles && ctl.IsJoinedWorker(s.node.Where):
		return s.fromFiles(ctx, r, stopped+"Ask another node with --url, or run this on the master.")
	case way == ctl.ByFiles:
		return s.fromFiles(ctx, r, startIt)
	case way == ctl.ByNode && ctl.IsJoinedWorker(s.node.Where): // its master would refuse the request
		return s.fromFiles(ctx, r, "A joined worker gets them only for a user: log in with --url, or run this on the master.")
	}
	answer, err := s.node.Alerts(ctx, r)
	switch {
	case errcode.Has(err, errcode.NotRunning): // it has just stopped
		return s.fromFiles(ctx, r, startIt)
	case errors.Is(err, ctl.ErrTooOld):
		return s.fromFiles(ctx, r, "This node runs Wazuh or a Testudo before 0.3, so only its files were searched. "+
			"Ask another node with --url.")
	}
	return answer, s.node.Advise(err)
}

// fromFiles searches the home. whyAlone says why the other nodes of a cluster are missing.
func (s *Source) fromFiles(ctx context.Context, r searchapi.Request, whyAlone string) (*searchapi.Answer, error) {
	if s.store == nil {
		s.cfg, _ = localnode.LoadWithAnalysis(s.node.Where) // ignore the error: it doesn't change where the alerts are
		s.store = homeStore(s.node.Where, s.cfg, s.bucket)
	}
	cluster := &s.cfg.Cluster
	var coverage alertsearch.Coverage
	if !cluster.Present || cluster.Disabled {
		whyAlone = ""
		coverage = alertcoverage.Stored(s.node.Where)
		if err := s.bucket.Use(bucketout.SettingsOf(s.cfg)); err != nil {
			return nil, err
		}
	}
	coverage.Outages = outage.Stored(s.node.Where)
	search := searchapi.OfStore(s.store, cluster.NodeName, whyAlone, coverage).WithAdvice(s.advise)
	return search.Run(ctx, searchapi.Operator(), r)
}

// advise is the event.Adviser of a stopped node.
func (s *Source) advise(c event.Citation) (event.Advice, string) {
	set, _, _ := ruleset.Load(s.node.Where, service.RulesetSettings(&s.cfg.Analysis)) // a broken ruleset mustn't hide the alert
	return advice.For(set, c)
}

// RefusalStatus returns the HTTP status with which a source has refused a request, or else 0.
func RefusalStatus(err error) int {
	if refusal, ok := errors.AsType[*searchapi.Refusal](err); ok {
		return refusal.Status
	}
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		return refusal.Status
	}
	return 0
}

// homeStore returns a store that reads the files of a home. It writes nothing.
func homeStore(dir string, cfg *config.Config, bucket *alertsearch.Bucket) *alertsearch.Store {
	agents := &homeAgents{dir: dir}
	clock, _ := trustedtime.Load(dir) // like a node, search without the history if its file is unusable
	return alertsearch.NewStore(alertsearch.StoreConfig{
		Home: dir, Node: cfg.Cluster.NodeName, Bucket: bucket, Clock: clock,
		Agents: agents, Removed: agents, IsFormer: agents.isFormer,
		GroupNames: func() ([]string, error) { return agentadmin.GroupNames(dir), nil },
		IsOff: func(archives bool) bool {
			if archives {
				return !cfg.Analysis.JSONArchives
			}
			return !cfg.Analysis.JSONAlerts
		},
		Pending: func(_, _ time.Time, _ func(agent.ID) bool) (isBehind, isUnwritten bool) {
			return spool.IsLeftWaiting(dir), false
		},
		RetentionDays: func(archives bool) int { return retentiondelay.DaysInForce(cfg, archives) },
	})
}
