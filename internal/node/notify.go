package node

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/integration"
	"testudo/internal/analysis/notify/mail"
	"testudo/internal/analysis/notify/socketout"
	"testudo/internal/analysis/notify/syslogout"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/upkeep"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// notifications holds the parts that send alerts by mail, to integrations and to syslog
// servers.
type notifications struct {
	forwarders forward.Forwarders
	listeners  []*unixsock.Listener // answer the API's requests for the active configuration
	sockets    []upkeep.Socket      // the same listeners, for the upkeep
}

// addNotifications adds a task for each kind of destination that ossec.conf has. The
// tasks read the files of alerts, so they work with an external analysis too.
func (n *Node) addNotifications(o Options) error {
	if unusable := n.cfg.Notifications.Unusable; len(unusable) > 0 {
		n.board.Raise("notifications-unusable", status.Warning, "A destination of alerts isn't in use: "+unusable[0].String(),
			"Correct ossec.conf and restart the node.")
	}
	byService, err := n.destinations(o)
	if err != nil {
		return fmt.Errorf("send alerts: %w", err)
	}
	all := slices.Concat(byService[:]...)
	for _, socket := range n.cfg.Notifications.Sockets {
		all = append(all, socketout.Destination(socket, n.cfg.Home))
	}
	log := n.log.With(logging.Task("Notifications"))
	n.notify.forwarders, err = forward.New(forward.Options{
		Home: n.home, UID: o.UID, GID: o.GID, MaxAge: n.cfg.Testudo.Notifications.MaxAge, Log: log, Health: n.board,
	}, all)
	if err != nil {
		log.Warn("Can't delete old files in "+layout.NotifyPositions+"; remove them by hand.", "error", err)
	}
	rest := n.notify.forwarders
	for i, service := range notifyServices {
		if count := len(byService[i]); count > 0 {
			n.provide(service, rest[:count].Run)
			n.addConfigSocket(service, o, forward.ConfigSections(&n.cfg.Notifications, service))
			rest = rest[count:]
		}
	}
	if len(rest) > 0 {
		n.group.Add("alerts to sockets", rest.Run)
	}
	for _, s := range n.notify.forwarders.Status() {
		log.Info("Sending alerts.", "destination", s.Name)
	}
	check := &startCheck{cfg: n.cfg}
	check.notifications()
	n.logNew(nil, check.problems)
	return nil
}

var notifyServices = [...]config.Service{config.MailService, config.IntegrationService, config.SyslogOutputService}

// destinations returns the destinations of each of notifyServices.
func (n *Node) destinations(o Options) (byService [len(notifyServices)][]forward.Destination, err error) {
	set := &n.cfg.Notifications
	var mails, integrations, outputs []forward.Destination
	if set.Mail.Enabled {
		if mails, err = mail.Destinations(&set.Mail, n.cfg.Home); err != nil {
			return byService, err
		}
	}
	isDebug := func() bool { return n.log.Enabled(context.Background(), slog.LevelDebug) }
	for i := range set.Integrations {
		d, err := integration.Destination(&set.Integrations[i], integration.Options{Home: n.home, UID: o.UID, GID: o.GID, Debug: isDebug, Release: n.homeRelease()})
		if err != nil {
			return byService, err
		}
		integrations = append(integrations, d)
	}
	for i := range set.Syslog {
		host, err := os.Hostname()
		if err != nil {
			return byService, err
		}
		d, err := syslogout.Destination(&set.Syslog[i], host, n.releases.presented)
		if err != nil {
			return byService, err
		}
		outputs = append(outputs, d)
	}
	for i, destinations := range [...][]forward.Destination{mails, integrations, outputs} {
		if n.cfg.Runs(notifyServices[i]) { // not so if the node has stepped aside
			byService[i] = destinations
		}
	}
	return byService, nil
}

// addConfigSocket serves the socket at which the API asks a service for its settings.
func (n *Node) addConfigSocket(service config.Service, o Options, sections forward.Sections) {
	n.addDaemonSocket(service, o, sections.Answer)
}

// addDaemonSocket is addConfigSocket for a service that answers other requests too.
func (n *Node) addDaemonSocket(service config.Service, o Options, answer func(request string) []byte) {
	path := forward.ConfigSocket(service)
	listener, err := unixsock.Listen(filepath.Join(n.cfg.Home, path), 0o660, o.UID, o.GID)
	if err != nil {
		n.log.Warn("Can't serve a socket; the API can't show the active configuration of "+service.Daemon()+".", "error", err)
		return
	}
	n.notify.listeners = append(n.notify.listeners, listener)
	n.notify.sockets = append(n.notify.sockets, upkeep.Socket{Named: listener, Daemon: service.Daemon()})
	server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{Descriptors: n.budget, Metrics: n.metrics}, n.log)
	n.group.Add("socket "+path, func(ctx context.Context) error {
		return server.Serve(ctx, listener, func(_ context.Context, conn *unixsock.Conn, request []byte) []byte {
			conn.Hangup() // one request per connection
			return answer(string(request))
		})
	})
}

// close closes the sockets, in case the node never ran.
func (p *notifications) close() {
	for _, listener := range p.listeners {
		_ = listener.Close()
	}
}

// notifications checks that the programs which deliver alerts can be run.
func (c *startCheck) notifications() {
	set := &c.cfg.Notifications
	if set.Mail.Enabled && strings.HasPrefix(set.Mail.Server, "/") {
		if _, err := exec.LookPath(strings.Fields(set.Mail.Server)[0]); err != nil {
			c.add(config.SeverityWarning, "global.smtp_server", "", "no mail can be sent: "+err.Error())
		}
	}
	for i := range set.Integrations {
		if err := integration.Check(&set.Integrations[i], c.cfg.Home); err != nil {
			c.add(config.SeverityWarning, fmt.Sprintf("integration.%d", i+1), "", "gets no alerts: "+err.Error())
		}
	}
}
