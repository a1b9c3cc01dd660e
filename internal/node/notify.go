package node

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/analysis/notify/integration"
	"testudo/internal/analysis/notify/mail"
	"testudo/internal/analysis/notify/socketout"
	"testudo/internal/analysis/notify/syslogout"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/node/preflight"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/credential"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// notifiers lists the services that send alerts, each with the builder of its destinations.
var notifiers = []struct {
	service      config.Service
	destinations func(*base, *config.Config, answers) ([]forward.Destination, error)
}{
	{config.MailService, mailDestinations},
	{config.IntegrationService, integrationDestinations},
	{config.SyslogOutputService, syslogDestinations},
}

// answers says whether the errors of destinations may quote their servers.
type answers bool

const (
	quoteAnswers answers = false
	hideAnswers  answers = true
)

// notificationsUnusable means that a destination is off because of a mistake in its settings
// (docs/notifications.md#check-that-alerts-arrive).
var notificationsUnusable = status.Declaration{
	Name:     "notifications-unusable",
	Severity: status.Warning,
	Title:    "A destination of alerts isn't in use",
	Shared:   true,
}

// notifications delivers alerts to the node's destinations.
type notifications struct {
	service
	b          *base
	pool       forward.Pool
	groups     forward.GroupFinder
	bucket     *alertsearch.Bucket
	backlog    func() time.Duration        // of the analysis
	daemons    map[config.Service]*service // the parts that answer for the notifiers with destinations
	unreadable []string                    // the errors of the credential files that the destinations lack
	warnings   []config.Problem            // already logged
}

// newNotifications builds the delivery to the destinations in ossec.conf. It reads the alert
// files, so it also works with an external analysis engine.
func newNotifications(b *base, db *database, bucket *alertsearch.Bucket, backlog func() time.Duration) (*notifications, error) {
	s := &notifications{b: b, groups: db.groupFinder(b), bucket: bucket, backlog: backlog, daemons: map[config.Service]*service{}}
	s.newParts(b, "sockets of the notifiers")
	s.run("alerts to destinations", s.pool.Run)
	s.show(snapshotOf("notifications", s.pool.Status))
	owns := func(c *config.Config) []any {
		return []any{&c.Notifications, &c.Indexer, &c.Testudo.Notifications, &c.Testudo.Mail, &c.Bucket}
	}
	s.applies("destinations of alerts", owns, func(_ context.Context, next *config.Config) error {
		if err := checkNewlyUnusable(b.current().Notifications.Unusable, next.Notifications.Unusable); err != nil {
			return err
		}
		for _, err := range unreadableCredentials(next) {
			if !slices.Contains(s.unreadable, err.Error()) {
				return err
			}
		}
		return s.use(next)
	})
	if err := s.use(b.cfg); err != nil {
		return s, fmt.Errorf("send alerts: %w", err)
	}
	return s, nil
}

// unreadableCredentials returns an error for each file of a destination that can't be read.
func unreadableCredentials(cfg *config.Config) []error {
	set := &cfg.Notifications
	var files []string
	if set.Mail.Enabled {
		files = append(files, set.Mail.CAFile, set.Mail.PasswordFile, set.Mail.OAuthRefreshTokenFile)
	}
	if cfg.UsesIndexer() {
		files = append(files, cfg.Indexer.Client.Files()...)
	}
	for i := range set.Integrations {
		files = append(files, set.Integrations[i].Files()...)
	}
	for i := range set.Syslog {
		files = append(files, set.Syslog[i].TLS.Files()...)
	}
	_, unreadable := credential.Digest(files)
	return unreadable
}

// use switches to the destinations in cfg.
func (s *notifications) use(cfg *config.Config) error {
	b, log := s.b, s.b.taskLog("Notifications")
	all, counts, err := allDestinations(b, cfg, s.backlog)
	if err != nil {
		return err
	}
	if err := s.bucket.Use(bucketout.SettingsOf(cfg)); err != nil {
		return err
	}
	s.unreadable = nil
	for _, err := range unreadableCredentials(cfg) {
		s.unreadable = append(s.unreadable, err.Error())
	}
	unusable := cfg.Notifications.Unusable
	warnOfUnusable(b.health, notificationsUnusable, "A destination of alerts isn't in use", unusable)
	isFallback := cfg == b.cfg && b.options.StartFailure != nil // the last good settings may lack newer destinations
	options := forward.Options{
		Home: b.home, MaxAge: cfg.Testudo.Notifications.MaxAge, Log: log, Health: b.health, Notifier: b.notifier,
		Clock:       b.clock,
		Groups:      s.groups,
		Author:      forward.AuthorOf(cfg),
		HasUnusable: len(unusable) > 0 || isFallback,
	}
	if err := s.pool.Use(options, all); err != nil {
		log.Warn("Can't delete old files in "+layout.NotifyPositions+"; remove them by hand.", "error", err)
	}
	for _, n := range notifiers {
		switch part := s.daemons[n.service]; {
		case part == nil && counts[n.service] > 0:
			part = &service{provides: []config.Service{n.service}}
			part.serveSettings(b, n.service, forward.ConfigSocket(n.service), func(request string) []byte {
				return forward.ConfigSections(&b.current().Notifications, n.service).Answer(request)
			})
			s.daemons[n.service] = part
			s.parts.add(part)
		case part != nil && counts[n.service] == 0:
			delete(s.daemons, n.service)
			s.parts.drop(part)
		}
	}
	s.warnings = config.LogNew(b.log, s.warnings, preflight.Notifications(cfg))
	return nil
}

// Destinations returns the destinations of alerts that a node with the configuration cfg has
// in its home. It changes nothing, so commands may call it while a node runs.
func Destinations(cfg *config.Config, home confine.Dir) ([]forward.Destination, error) {
	choice, err := wazuhversion.Choose(cfg.Home, cfg.Testudo.Version)
	if err != nil {
		return nil, err
	}
	b := newBase(Options{Config: cfg, Log: slog.New(slog.DiscardHandler)})
	b.home = home
	b.releases = releases{presented: wazuhversion.NewCurrent(choice.Presented), stored: wazuhversion.NewCurrent(choice.Stored())}
	all, _, err := allDestinations(b, cfg, nil)
	return all, err
}

// allDestinations builds every destination, those of the notifiers first, and counts them by
// service. It must neither start anything nor change the home; see Destinations.
func allDestinations(
	b *base, cfg *config.Config, backlog func() time.Duration,
) (all []forward.Destination, counts map[config.Service]int, err error) {
	counts = map[config.Service]int{}
	for _, n := range notifiers {
		destinations, err := n.destinations(b, cfg, quoteAnswers)
		if err != nil {
			return nil, nil, err
		}
		if b.plan.Embeds(n.service) { // skip a service that another process has taken over, although its settings were loaded
			all, counts[n.service] = append(all, destinations...), len(destinations)
		}
	}
	for _, socket := range cfg.Notifications.Sockets {
		all = append(all, socketout.Destination(socket, cfg.Home))
	}
	o := indexer.Options{Settings: &cfg.Indexer, Node: cfg.Cluster.NodeName, Log: b.log.With(logging.Task("Indexer")), Health: b.health}
	uploads := bucketout.Options{
		Settings: bucketout.SettingsOf(cfg),
		Home:     b.home,
		IsBusy:   b.pacer.IsBusy,
		Backlog:  backlog,
	}
	return slices.Concat(all, indexer.Destinations(o), bucketout.Destinations(uploads)), counts, nil
}

func mailDestinations(b *base, cfg *config.Config, _ answers) ([]forward.Destination, error) {
	if !cfg.Notifications.Mail.Enabled {
		return nil, nil
	}
	return mail.Destinations(&cfg.Notifications.Mail, mail.Options{Dir: cfg.Home, Advise: b.advise, Links: forward.LinksOf(cfg)})
}

func integrationDestinations(b *base, cfg *config.Config, shown answers) (all []forward.Destination, err error) {
	options := integration.Options{
		Home: b.home, Release: b.homeRelease(), Links: forward.LinksOf(cfg), Advise: b.advise, HidesAnswers: shown == hideAnswers,
		Debug: func() bool { return b.log.Enabled(context.Background(), slog.LevelDebug) },
	}
	for i := range cfg.Notifications.Integrations {
		d, err := integration.Destination(&cfg.Notifications.Integrations[i], options)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

func syslogDestinations(b *base, cfg *config.Config, _ answers) (all []forward.Destination, err error) {
	for i := range cfg.Notifications.Syslog {
		host, err := os.Hostname()
		if err != nil {
			return nil, err
		}
		d, err := syslogout.Destination(&cfg.Notifications.Syslog[i], host, b.releases.presented)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}
