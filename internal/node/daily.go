package node

import (
	"context"

	"testudo/internal/analysis/daily"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
)

// addDaily adds the daily work on old logs. It looks only at files, so it works with an
// external analysis too.
func (n *Node) addDaily(o Options) {
	if !n.cfg.Runs(config.MonitorService) {
		return
	}
	options := daily.Options{
		Home: n.cfg.Home, Settings: n.cfg.Daily, Retention: n.cfg.Testudo.Retention, UID: o.UID, GID: o.GID,
		Log: n.log.With(logging.Task("Old logs")), Health: n.board, Metrics: n.metrics,
	}
	if n.cfg.AnalysisEmbedded() && !n.cfg.Analysis.JSONAlerts {
		options.Unused = append(options.Unused, "alerts.json")
	}
	if n.cfg.AnalysisEmbedded() && !n.cfg.Analysis.JSONArchives {
		options.Unused = append(options.Unused, "archives.json")
	}
	n.provide(config.MonitorService, func(ctx context.Context) error { return daily.Run(ctx, options) })
}
