package node

import (
	"context"

	"testudo/internal/analysis/daily"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/mail"
	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// reportsUnusable means that a daily report isn't sent, because its section has a mistake
// (docs/reference/alerts.md#daily-reports).
var reportsUnusable = status.Declaration{
	Name:     "reports-unusable",
	Severity: status.Warning,
	Title:    "The settings of a daily report have a mistake",
	Shared:   true,
}

// newDaily builds the service that runs the daily maintenance of old logs. The service only
// uses the log files, so it also works with an external analysis engine.
func newDaily(b *base, deliveries daily.Deliveries) *service {
	return rebuildable{
		name:     "daily work",
		owns:     func(c *config.Config) []any { return []any{&c.Reports, &c.Daily, &c.Testudo.Retention} },
		reads:    func(c *config.Config) []any { return []any{&c.Analysis.JSONAlerts, &c.Analysis.JSONArchives} },
		unusable: func(c *config.Config) []config.Problem { return c.Reports.Unusable },
		build: func(s *service, cfg *config.Config, health *status.Board) {
			if b.plan.Embeds(config.MonitorService) {
				s.addDailyWork(b, cfg, health, deliveries)
			}
		},
	}.service(b)
}

func (s *service) addDailyWork(b *base, cfg *config.Config, health *status.Board, deliveries daily.Deliveries) {
	warnOfUnusable(health, reportsUnusable, "A daily report isn't sent", cfg.Reports.Unusable)
	options := daily.Options{
		Home: cfg.Home, Settings: cfg.Daily, Retention: cfg.Testudo.Retention,
		Log: b.log.With(logging.Task("Old logs")), Health: health, Metrics: b.metrics,
		Deliveries: deliveries, Reports: cfg.Reports.List,
		Mail: func(ctx context.Context, to, subject, body string) error {
			return mail.Send(ctx, &cfg.Reports.Mail, cfg.Home, to, subject, body)
		},
	}
	analyses := b.plan.Embeds(config.AnalysisService)
	if analyses && !cfg.Analysis.JSONAlerts {
		options.Unused = append(options.Unused, "alerts.json")
	}
	if analyses && !cfg.Analysis.JSONArchives {
		options.Unused = append(options.Unused, "archives.json")
	}
	s.provide(config.MonitorService, func(ctx context.Context) error { return daily.Run(ctx, options) })
	sections := forward.Sections(func(name string) *jsontext.Object {
		withRole := *cfg
		withRole.Cluster.Role = b.roleName()
		return daily.ConfigSection(&withRole, name)
	})
	s.serveSettings(b, config.MonitorService, forward.ConfigSocket(config.MonitorService), sections.Answer)
}
