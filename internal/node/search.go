package node

import (
	"context"
	"os"
	"strconv"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/rules/ruleset"
	analyser "testudo/internal/analysis/service"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/throttle"
)

// descriptionOf returns a rule's description as it is written, or "". set may be nil.
func descriptionOf(set *ruleset.Ruleset, id int) string {
	if set == nil {
		return ""
	}
	for _, r := range set.Rules.All {
		if r.ID == id {
			return r.Description
		}
	}
	if r := set.Sigma.Find(strconv.Itoa(id)); r != nil {
		return r.Description
	}
	return ""
}

// paceBy makes all paced work leave processor time to the analysis.
func (b *base) paceBy(analysis func() *analyser.Service) {
	worked := func() time.Duration { return analysis().Worked() }
	delay := func() time.Duration { return analysis().Delay() }
	b.pacer = throttle.Pacer{Priority: throttle.Background, Analysis: worked}
	b.upkeepPacer = throttle.Pacer{Priority: throttle.Upkeep, Analysis: worked}
	b.userPacer = throttle.Pacer{Priority: throttle.Interactive, Analysis: worked, Delay: delay}
}

// addAlertStore builds the search in this node's alerts, and the task that indexes them. Both
// only use the log files, so they also work with an external analysis engine.
func (s *apiFunctions) addAlertStore(b *base, db *database, agents alertsearch.Agents, analysis func() *analyser.Service) {
	analyses := b.plan.Embeds(config.AnalysisService)
	if analyses {
		b.paceBy(analysis)
	}
	s.bucket = alertsearch.NewBucket()
	s.onClose(s.bucket.Close)
	s.alerts = alertsearch.NewStore(alertsearch.StoreConfig{
		Home:       b.cfg.Home,
		Node:       b.cfg.Cluster.NodeName,
		Agents:     agents,
		Pacer:      &b.userPacer,
		Bucket:     s.bucket,
		Clock:      b.clock,
		IsFormer:   db.resolver(b).IsFormer,
		Removed:    db.resolver(b),
		GroupNames: func() ([]string, error) { return groups.List(b.home) },
		IsOff: func(archives bool) bool {
			a := &b.current().Analysis
			return analyses && (archives && !a.JSONArchives || !archives && !a.JSONAlerts)
		},
		Description: func(rule int) string {
			if !analyses {
				return ""
			}
			return descriptionOf(analysis().Rules(), rule)
		},
		Pending: func(since, until time.Time, visible func(agent.ID) bool) (isBehind, isUnwritten bool) {
			if b.disks.IsHung() {
				return false, true
			}
			if !analyses {
				return false, false
			}
			return analysis().Pending(since, until, visible)
		},
		RetentionDays: func(archives bool) int { return retentiondelay.DaysInForce(b.current(), archives) },
	})
	s.onClose(s.alerts.Close)

	alertDays := func() int { return retentiondelay.DaysInForce(b.current(), false) }
	s.catalogue = alertcoverage.NewCatalogue(b.cfg.Home, b.cfg.Cluster.NodeName, alertDays)
	s.catalogue.Clock = b.clock
	s.catalogue.UseNotifier(b.notifier)
	s.catalogue.Spool = func() (backlog time.Duration, lost eventloss.Period) {
		if analyses {
			backlog = analysis().Backlog()
		}
		return backlog, b.losses.Latest()
	}

	host, _ := os.Hostname() // without it the analysis doesn't start, so no alert has it
	s.indexed = alertsearch.NewIndexer(alertsearch.IndexerConfig{
		Settings: func() *config.Indexer { return &b.current().Indexer }, Store: s.alerts, Cluster: b.cfg.Cluster.Name, Host: host,
	})
	s.onClose(s.indexed.Close)

	b.alertIndex = &alertindex.Indexer{
		Home:    b.cfg.Home,
		Pacer:   &b.upkeepPacer,
		Metrics: b.metrics,
		Log:     b.log.With(logging.Task("Search")),
		Health:  b.health,
	}
	s.run("index of alerts", b.alertIndex.Run)
}

// masterSearch builds the search in all nodes' alerts, and the record of which node holds which.
func (s *roleRunner) masterSearch(ctx context.Context, r *role) (rolePart, error) {
	m := r.master
	s.functions.bucket.Recheck()
	m.coverage = alertcoverage.OpenMaster(ctx, alertcoverage.MasterConfig{
		Catalogue: s.functions.catalogue, Bucket: s.functions.bucket, Home: s.home, Tables: r.tables,
		Cluster: m.cluster, Members: m.members, Absent: m.absent, Outages: m.outages, Health: r.health, Log: s.taskLog("Search"),
	})
	if len(m.coverage.Inherited()) > 0 {
		if err := r.tables.NotePromotion(ctx); err != nil {
			s.log.Warn("Can't record this worker's promotion, so answers may not say which changes it has cost.", "error", err)
		}
	}
	search := alertsearch.Functions{
		Store:    s.functions.alerts,
		Nodes:    func() []alertsearch.Node { return alertNodes(m.cluster) },
		Coverage: m.coverage.Coverage,
		Saved:    m.coverage.Saved,
	}
	return rolePart{
		exchanges: []member.Exchange{m.coverage},
		lateTasks: []task{{"record of alerts", m.coverage.Run}},
		commands:  []command{answered(alertcoverage.Command, m.coverage.Handle)},
		functions: []functions.Part{search},
	}, nil
}

func (s *roleRunner) workerSearch(_ context.Context, r *role) (rolePart, error) {
	r.worker.coverage = &alertcoverage.Worker{Catalogue: s.functions.catalogue, Home: s.home, Bucket: s.functions.bucket}
	return rolePart{
		exchanges: []member.Exchange{r.worker.coverage},
		commands:  []command{leftToMaster(alertcoverage.Command)},
		functions: []functions.Part{alertsearch.Functions{Store: s.functions.alerts}},
	}, nil
}

// alertNodes returns the nodes that a search for alerts must cover.
func alertNodes(c *fanout.Cluster) []alertsearch.Node {
	names := c.Names()
	nodes := make([]alertsearch.Node, 0, len(names))
	nodes = append(nodes, alertsearch.Node{Name: c.Self, Connected: true, Testudo: true})
	for _, name := range names[1:] {
		s := c.Session(name)
		n := alertsearch.Node{Name: name, Connected: s != nil, Testudo: s != nil && s.PeerIsTestudo()}
		n.NeedsAllNames = n.Testudo && !s.PeerHas(alertsearch.FeatureOtherNodes)
		nodes = append(nodes, n)
	}
	return nodes
}
