package config

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"testudo/internal/platform/lowport"
)

// ConfDeclaration is a common option of ossec.conf under a plain name.
type ConfDeclaration struct {
	Declaration
	Option string // SECTION.OPTION, such as "global.logall_json"
}

// ConfDeclarations returns the options of ossec.conf that commands and forms change. Those of syslog
// stand for the options of all its <remote> sections.
func ConfDeclarations() []ConfDeclaration {
	const highestLevel, highestPort = 16, 65535
	table := []struct {
		option string
		field
	}{
		{"alerts.log_alert_level", field{path: "alerts.level", max: highestLevel, at: func(c *Config) any { return &c.Analysis.LogAlertLevel },
			doc: "Events whose rule has at least this level become alerts."}},
		{"global.logall_json", field{path: "archives.enabled", at: func(c *Config) any { return &c.Analysis.JSONArchives },
			doc: "Keep all events for searches, not only the alerts. Limit their space with the retention."}},
		{"global.agents_disconnection_time", field{path: "agents.disconnected_after", min: 1, max: 10 * year,
			at:  func(c *Config) any { return &c.Agents.DisconnectionTime },
			doc: "An agent that is silent for this long counts as disconnected."}},
		{"auth.port", field{path: "enrolment.port", min: 1, max: highestPort, at: func(c *Config) any { return &c.Auth.Port },
			doc: "The port at which agents enrol."}},
		{"auth.remote_enrollment", field{path: "enrolment.enabled", at: detached(true),
			doc: "Let agents enrol over the network. With false, only commands and the API add agents."}},

		{"remote.allowed-ips", field{path: "syslog.networks", at: func(c *Config) any { return &c.Remote.Allowed },
			doc: "The devices that may send syslog. Setting this opens the port on every node; " +
				"unsetting it closes the port, and forgets its number and protocols."}},
		{"remote.protocol", field{path: "syslog.protocol", check: oneOf("udp", "tcp", "tls"), at: detached([]string{"udp", "tcp"}),
			doc: "How devices send syslog. TLS uses port 6514, with the certificate of enrolment."}},
		{"remote.port", field{path: "syslog.port", min: 1, max: highestPort, at: detached(NewSyslogPort()),
			doc: "The port for syslog over UDP and TCP. The default is 514, or 5514 if the node may not open that."}},

		{"global.email_notification", field{path: "mail.enabled", at: func(c *Config) any { return &c.Notifications.Mail.Enabled },
			doc: "Send alerts by mail. This needs mail.server, mail.from and a recipient."}},
		{"global.smtp_server", field{path: "mail.server", check: checkMailHost, at: func(c *Config) any { return &c.Notifications.Mail.Server },
			doc: "The mail server, as HOST or HOST:PORT."}},
		{"global.email_from", field{path: "mail.from", check: checkMailAddress, at: func(c *Config) any { return &c.Notifications.Mail.From },
			doc: "The sender's address."}},
		{"global.email_to", field{path: "mail.to", check: checkMailAddress, at: func(c *Config) any { return &c.Notifications.Mail.To },
			doc: "The addresses that get every alert from mail.level on."}},
		{"alerts.email_alert_level", field{path: "mail.level", max: highestLevel, at: func(c *Config) any { return &c.Analysis.EmailAlertLevel },
			doc: "The lowest level of an alert that is sent by mail."}},
		{"global.email_maxperhour", field{path: "mail.max_per_hour", min: 1, max: 1e6, at: func(c *Config) any { return &c.Notifications.Mail.MaxPerHour },
			doc: "The most mails that an address gets in an hour. Further alerts wait for the next hour."}},
	}
	fields := make([]field, len(table))
	for i, row := range table {
		fields[i] = row.field
	}
	all := make([]ConfDeclaration, len(table))
	for i, d := range declare(fields) {
		all[i] = ConfDeclaration{d, table[i].option}
	}
	return all
}

// OpenEnrolmentDeclaration returns OpenEnrolmentOption under its plain name.
func OpenEnrolmentDeclaration() Declaration {
	return declare([]field{{path: "enrolment.open", at: func(c *Config) any { return &c.Auth.OpenConfirmed },
		doc: "Confirms that machines without a password or client certificate may choose their groups and replace agents. " +
			"It turns no password off, and setting a password withdraws it."}})[0]
}

// UnprivilegedSyslogPort replaces 514 for users who can't open ports below 1024.
const UnprivilegedSyslogPort = 5514

// NewSyslogPort returns the port for a new syslog section: the usual one, if this process may open it.
func NewSyslogPort() int {
	if lowport.IsDeniedTo(os.Getpid()) {
		return UnprivilegedSyslogPort
	}
	return syslogPort
}

// checkMailHost accepts HOST and HOST:PORT. It refuses the path of a program, which <smtp_server> takes too.
func checkMailHost(text string) error {
	if strings.HasPrefix(text, "/") {
		return errors.New("a program that sends the mails can be named only by an edit of " + ConfPath)
	}
	host, _, err := net.SplitHostPort(text)
	isValid := err == nil && host != "" && checkListen(text) == nil || plausibleHost(text)
	if !isValid {
		return errors.New("must be a host with an optional port, such as smtp.example.com:587")
	}
	return nil
}

func checkMailAddress(text string) error {
	if !mailAddress.MatchString(text) {
		return fmt.Errorf(notAnAddress, text)
	}
	return nil
}
