package node

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/analysis/notify/integration"
	"testudo/internal/analysis/notify/mail"
	"testudo/internal/analysis/notify/socketout"
	"testudo/internal/analysis/notify/syslogout"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
	"testudo/internal/node/preflight"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// notifiers lists the services that send alerts, each with the builder of its destinations.
var notifiers = []struct {
	service      config.Service
	destinations func(*base) ([]forward.Destination, error)
}{
	{config.MailService, mailDestinations},
	{config.IntegrationService, integrationDestinations},
	{config.SyslogOutputService, syslogDestinations},
}

// notifications delivers alerts to the node's destinations.
type notifications struct {
	service
	forwarders forward.Forwarders
	deliveries forward.Forwarders // for retention: also the destinations that are off by mistake
}

// newNotifications builds a task for each kind of destination configured in ossec.conf. The
// tasks read the alert files, so they also work with an external analysis engine.
func newNotifications(b *base) (*notifications, error) {
	s, set := new(notifications), &b.cfg.Notifications
	b.warnOfUnusable("notifications-unusable", "A destination of alerts isn't in use", set.Unusable)
	all, counts, err := allDestinations(b)
	if err != nil {
		return s, fmt.Errorf("send alerts: %w", err)
	}
	log := b.log.With(logging.Task("Notifications"))
	options := forward.Options{
		Home: b.home, UID: b.uid, GID: b.gid, MaxAge: b.cfg.Testudo.Notifications.MaxAge, Log: log, Health: b.health,
		HasUnusable: len(set.Unusable) > 0,
	}
	forwarders, err := forward.New(options, all)
	if err != nil {
		log.Warn("Can't delete old files in "+layout.NotifyPositions+"; remove them by hand.", "error", err)
	}
	rest := forwarders // in the same order as the destinations
	for _, n := range notifiers {
		if count := counts[n.service]; count > 0 {
			s.provide(n.service, rest[:count].Run)
			s.serveSettings(b, n.service, forward.ConfigSocket(n.service), forward.ConfigSections(set, n.service).Answer)
			rest = rest[count:]
		}
	}
	if len(rest) > 0 {
		s.run("alerts to sockets and the indexer", rest.Run)
	}
	s.forwarders, s.deliveries = forwarders, forwarders.WithUnusable(options)
	s.show(snapshotOf("notifications", forwarders.Status))
	for _, destination := range forwarders.Status() {
		log.Info("Sending alerts.", "destination", destination.Name)
	}
	config.LogNew(b.log, nil, preflight.Notifications(b.cfg))
	return s, nil
}

// Destinations returns the destinations of alerts that a node with the configuration cfg has
// in its home. It changes nothing, so commands may call it while a node runs.
func Destinations(cfg *config.Config, home confine.Dir) ([]forward.Destination, error) {
	choice, err := release.Choose(cfg.Home, cfg.Testudo.Version)
	if err != nil {
		return nil, err
	}
	b := newBase(Options{Config: cfg, Log: slog.New(slog.DiscardHandler), UID: -1, GID: -1})
	b.home, b.releases = home, releases{presented: release.NewCurrent(choice.Presented), stored: release.NewCurrent(choice.Stored())}
	all, _, err := allDestinations(b)
	return all, err
}

// allDestinations builds every destination, those of the notifiers first, and counts them by
// service. It must neither start anything nor change the home; see Destinations.
func allDestinations(b *base) (all []forward.Destination, counts map[config.Service]int, err error) {
	counts = map[config.Service]int{}
	for _, n := range notifiers {
		destinations, err := n.destinations(b)
		if err != nil {
			return nil, nil, err
		}
		if b.plan.Embeds(n.service) { // skip a service that another process has taken over, although its settings were loaded
			all, counts[n.service] = append(all, destinations...), len(destinations)
		}
	}
	for _, socket := range b.cfg.Notifications.Sockets {
		all = append(all, socketout.Destination(socket, b.cfg.Home))
	}
	o := indexer.Options{Settings: &b.cfg.Indexer, Node: b.cfg.Cluster.NodeName, Log: b.log.With(logging.Task("Indexer")), Health: b.health}
	return append(all, indexer.Destinations(o)...), counts, nil
}

func mailDestinations(b *base) ([]forward.Destination, error) {
	if !b.cfg.Notifications.Mail.Enabled {
		return nil, nil
	}
	return mail.Destinations(&b.cfg.Notifications.Mail, b.cfg.Home)
}

func integrationDestinations(b *base) (all []forward.Destination, err error) {
	options := integration.Options{
		Home: b.home, UID: b.uid, GID: b.gid, Release: b.homeRelease(), Node: b.cfg.Cluster.NodeName, PageURL: b.cfg.PageURL(),
		Debug: func() bool { return b.log.Enabled(context.Background(), slog.LevelDebug) },
	}
	for i := range b.cfg.Notifications.Integrations {
		d, err := integration.Destination(&b.cfg.Notifications.Integrations[i], options)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

func syslogDestinations(b *base) (all []forward.Destination, err error) {
	for i := range b.cfg.Notifications.Syslog {
		host, err := os.Hostname()
		if err != nil {
			return nil, err
		}
		d, err := syslogout.Destination(&b.cfg.Notifications.Syslog[i], host, b.releases.presented)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}
