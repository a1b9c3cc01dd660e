package node

import (
	"context"

	"testudo/internal/analysis/daily"
	"testudo/internal/analysis/notify/mail"
	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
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
		Reports: n.cfg.Reports.List,
		Mail: func(ctx context.Context, to, subject, body string) error {
			return mail.Send(ctx, &n.cfg.Reports.Mail, n.cfg.Home, to, subject, body)
		},
	}
	if unusable := n.cfg.Reports.Unusable; len(unusable) > 0 {
		n.board.Raise("reports-unusable", status.Warning, "A daily report isn't sent: "+unusable[0].String(), "Correct ossec.conf and restart the node.")
	}
	if n.cfg.AnalysisEmbedded() && !n.cfg.Analysis.JSONAlerts {
		options.Unused = append(options.Unused, "alerts.json")
	}
	if n.cfg.AnalysisEmbedded() && !n.cfg.Analysis.JSONArchives {
		options.Unused = append(options.Unused, "archives.json")
	}
	n.provide(config.MonitorService, func(ctx context.Context) error { return daily.Run(ctx, options) })
	n.addConfigSocket(config.MonitorService, o, func(section string) *jsontext.Object {
		cfg := *n.cfg
		cfg.Cluster.Role = n.roleName()
		return daily.ConfigSection(&cfg, section)
	})
}
