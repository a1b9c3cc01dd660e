package node

import (
	"time"

	"os"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
)

// addAlertStore builds the search in this node's alerts, and the task that indexes them. Both
// only use the log files, so they also work with an external analysis engine.
func (s *apiFunctions) addAlertStore(b *base, agents alertapi.Agents, analysisTime func() time.Duration) {
	analyses, pacer := b.plan.Embeds(config.AnalysisService), &alertindex.Pacer{}
	if analyses {
		pacer.Analysis = analysisTime
	}
	s.alerts = alertapi.NewStore(alertapi.StoreConfig{
		Home: b.cfg.Home, Node: b.cfg.Cluster.NodeName, Agents: agents, Pacer: pacer,
		IsOff: func(archives bool) bool {
			a := &b.current().Analysis
			return analyses && (archives && !a.JSONArchives || !archives && !a.JSONAlerts)
		},
		RetentionDays: func(archives bool) int {
			if archives {
				return b.current().Testudo.Retention.ArchiveDays
			}
			return b.current().Testudo.Retention.AlertDays
		},
	})
	s.onClose(s.alerts.Close)
	host, _ := os.Hostname() // without it the analysis doesn't start, so no alert has it
	s.indexed = alertapi.NewIndexer(alertapi.IndexerConfig{
		Settings: func() *config.Indexer { return &b.current().Indexer }, Store: s.alerts, Cluster: b.cfg.Cluster.Name, Host: host,
	})
	s.onClose(s.indexed.Close)
	indexer := &alertindex.Indexer{Home: b.cfg.Home, Pacer: pacer, Log: b.log.With(logging.Task("Search")), Health: b.health}
	s.run("index of alerts", indexer.Run)
}
