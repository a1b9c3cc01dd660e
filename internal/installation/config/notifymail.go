package config

import (
	"net"
	"regexp"
	"strings"

	"testudo/internal/installation/ossecxml"
)

var mailRuleOptions = strings.Fields("do_not_delay do_not_group email_to event_location format group level rule_id")

// mail reads the mail options of <global> and the <email_alerts> sections. Unless mail
// is turned on they aren't checked, because the default ossec.conf has placeholders.
func (d *daemonReader) mail(global *ossecxml.Element, rules []*ossecxml.Element, files alertFiles) {
	if childText(global, "email_notification") != "yes" {
		for _, rule := range rules {
			d.warnf(rule.Line, rule.Name, "has no effect, because <email_notification> in <global> isn't yes")
		}
		return
	}
	global.Name, global.Line = "global", global.Child("email_notification").Line
	r := &destinationReader{daemonReader: d, section: global, consequence: "no mail is sent"}
	m := &d.config.Notifications.Mail
	m.Server, m.IDSName, m.Helo = r.text("smtp_server"), r.text("email_idsname"), r.text("helo_server")
	m.MaxPerHour = r.number("email_maxperhour", m.MaxPerHour, 1, 1e6)
	m.From, m.To = childText(global, "email_from"), r.recipients()
	m.ReplyTo = childText(global, "email_reply_to")
	r.checkMailServer(m.Server)
	if !mailAddress.MatchString(m.From) {
		r.reject("email_from", notAnAddress, m.From)
	}
	if m.ReplyTo != "" && !mailAddress.MatchString(m.ReplyTo) {
		r.reject("email_reply_to", notAnAddress, m.ReplyTo)
	}
	// Read the alerts file that <email_log_source> selects. If the analysis doesn't write
	// that file, read the other one.
	m.FromText = files.text && (childText(global, "email_log_source") == "alerts.log" || !files.json)
	if !files.json && !files.text {
		r.reject("email_notification", needsJSON)
	}
	for _, rule := range rules {
		d.mailRule(rule)
	}
	if m.To == nil && m.Rules == nil {
		r.reject("email_to", "there is no recipient")
	}
	m.Enabled = !r.failed
}

// mailAddress matches a valid SMTP recipient: an address, or the name of a local user.
var mailAddress = regexp.MustCompile(`^[^\x00-\x20\x7f<>(),;"]{1,254}$`)

const notAnAddress = "must be one address such as ops@example.com, not %.64q"

// recipients returns the valid addresses in all <email_to> options. An invalid address
// doesn't keep the others from getting mail.
func (r *destinationReader) recipients() (addresses []string) {
	one := destinationReader{daemonReader: r.daemonReader, section: r.section, consequence: "it gets no mail", unusable: r.unusable}
	for _, option := range r.section.Children {
		switch text := strings.TrimSpace(option.Text); {
		case option.Name != "email_to":
		case mailAddress.MatchString(text):
			addresses = append(addresses, text)
		default:
			one.rejectAt(option.Line, option.Name, notAnAddress, text)
		}
	}
	return addresses
}

func (r *destinationReader) checkMailServer(server string) {
	if strings.HasPrefix(server, "/") {
		if strings.ContainsAny(server, "|&;<>$`\"'\\") {
			r.reject("smtp_server", "is run without a shell; put quotes, pipes and redirections into a script")
		}
		return
	}
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		host, port = server, "25"
	}
	if number, err := parseDigits(port); err != nil || number == 0 || number > 65535 || !isHost(host) {
		r.reject("smtp_server", "must be HOST, HOST:PORT or the absolute path of a program, not %.64q", server)
	}
}

func (d *daemonReader) mailRule(section *ossecxml.Element) {
	r := d.destination(section, mailRuleOptions)
	rule := MailRule{To: r.recipients(), AlertFilter: r.filter("event_location")}
	switch {
	case r.choice("format", "full", "default", "sms") == "sms":
		rule.Format = MailSMS
	case section.Child("do_not_group") != nil:
		rule.Format = MailNoGroup
	case section.Child("do_not_delay") != nil:
		rule.Format = MailNoDelay
	}
	if rule.To == nil {
		r.reject("email_to", "there is no recipient")
	}
	if list := &d.config.Notifications.Mail.Rules; r.accept(len(*list)) {
		*list = append(*list, rule)
	}
}
