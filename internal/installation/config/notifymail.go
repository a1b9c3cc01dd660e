package config

import (
	"errors"
	"net"
	"net/url"
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/distinct"
	"testudo/internal/platform/lazyregexp"
)

// MailSettings is the "mail" section of testudo.yaml.
type MailSettings struct {
	TLS, CAFile            string
	Username, PasswordFile string

	// With OAuthTokenURL, the node logs in with XOAUTH2, and the password is the client's secret.
	OAuthTokenURL, OAuthClientID, OAuthScope, OAuthRefreshTokenFile string
}

// Values of mail.tls.
const (
	MailStartTLS         = "starttls"      // required and verified
	MailImplicitTLS      = "implicit"      // verified, from the first byte
	MailOpportunisticTLS = "opportunistic" // STARTTLS if it works, without verification
)

// MailPasswordVariable names the environment variable that replaces mail.password_file.
const MailPasswordVariable = "TESTUDO_MAIL_PASSWORD" //nolint:gosec // only the name

func mailFields() []field {
	checkTLS := oneOf(Auto, MailStartTLS, MailImplicitTLS, MailOpportunisticTLS)
	return []field{
		{path: "mail.tls", check: checkTLS, at: func(c *Config) any { return &c.Testudo.Mail.TLS },
			doc: "Encryption towards the mail server. With auto, verified TLS is required unless the server is on this machine; " +
				"starttls and implicit always require it. With opportunistic, only a login, mail.ca_file or port 465 turns verification on. " +
				"'testudo init' writes auto.",
			see: "docs/reference/notifications.md#encryption-and-login"},
		{path: "mail.ca_file", check: anyText, at: func(c *Config) any { return &c.Testudo.Mail.CAFile },
			doc: "A PEM file with the certificate authority of the mail server, or with the server's own certificate; " +
				"\"\" uses the system's authorities."},
		{path: "mail.username", check: anyText, at: func(c *Config) any { return &c.Testudo.Mail.Username },
			doc: "Log in to the mail server as this user.",
			see: "docs/notifications.md#log-in-to-a-mail-provider"},
		{path: "mail.password_file", check: anyText, at: func(c *Config) any { return &c.Testudo.Mail.PasswordFile },
			doc: "A file whose first line is the password of mail.username; \"\" uses $" + MailPasswordVariable + "."},
		{path: "mail.oauth_token_url", check: checkTokenURL, at: func(c *Config) any { return &c.Testudo.Mail.OAuthTokenURL },
			doc: "Log in with XOAUTH2, with tokens from this HTTPS URL. The password is then the client secret.",
			see: "docs/notifications.md#log-in-to-microsoft-365-or-gmail-with-oauth"},
		{path: "mail.oauth_client_id", check: anyText, at: func(c *Config) any { return &c.Testudo.Mail.OAuthClientID },
			doc: "The id of the application that is registered with the provider."},
		{path: "mail.oauth_scope", check: anyText, at: func(c *Config) any { return &c.Testudo.Mail.OAuthScope },
			doc: "The scopes to ask for, separated by spaces, such as https://outlook.office365.com/.default."},
		{path: "mail.oauth_refresh_token_file", check: anyText, at: func(c *Config) any { return &c.Testudo.Mail.OAuthRefreshTokenFile },
			doc: "A file whose first line is the user's refresh token, as for Gmail; \"\" logs in as the application."},
	}
}

// checkTokenURL keeps the client secret from leaving the machine without TLS.
func checkTokenURL(text string) error {
	if text == "" {
		return nil
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil {
		return errors.New("must be a URL without a login, such as https://oauth2.googleapis.com/token")
	}
	isLocal := u.Scheme == "http" && net.ParseIP(u.Hostname()).IsLoopback()
	if u.Scheme != "https" && !isLocal {
		return errors.New("must begin with https://, because the client secret is sent there")
	}
	return nil
}

func (c *Config) mailSettings() MailSettings {
	s := c.Testudo.Mail
	s.CAFile, s.PasswordFile = c.Abs(s.CAFile), c.Abs(s.PasswordFile)
	s.OAuthRefreshTokenFile = c.Abs(s.OAuthRefreshTokenFile)
	return s
}

// IsProgram reports whether Server is a command line.
func (m *Mail) IsProgram() bool { return strings.HasPrefix(m.Server, "/") }

// HostPort splits Server. The default port is 25.
func (m *Mail) HostPort() (host, port string) {
	host, port, err := net.SplitHostPort(m.Server)
	if err != nil {
		return m.Server, "25"
	}
	return host, port
}

// IsLocal reports whether Server names this machine.
func (m *Mail) IsLocal() bool {
	host, _ := m.HostPort()
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// TLSMode resolves mail.tls for Server; the result is never Auto. A CA file, and a login
// on another machine, turn verification on.
func (m *Mail) TLSMode() string {
	switch _, port := m.HostPort(); {
	case m.TLS == MailStartTLS || m.TLS == MailImplicitTLS:
		return m.TLS
	case port == "465":
		return MailImplicitTLS
	case m.CAFile != "" || !m.IsLocal() && (m.TLS == Auto || m.Username != ""):
		return MailStartTLS
	}
	return MailOpportunisticTLS
}

var mailRuleOptions = strings.Fields("agent_group do_not_delay do_not_group email_to event_location format group level rule_id")

// mail reads the mail options of <global> and the <email_alerts> sections. Unless mail
// is turned on they aren't checked, because the default ossec.conf has placeholders.
func (d *daemonReader) mail(global *ossecxml.Element, rules []*ossecxml.Element, files alertFiles) {
	if childText(global, "email_notification") != "yes" {
		for _, rule := range rules {
			d.warnf(rule.Line, rule.Name, "has no effect, because <email_notification> in <global> isn't yes")
		}
		d.config.Notifications.DormantRecipients = writtenRecipients(append([]*ossecxml.Element{global}, rules...))
		return
	}
	global.Name, global.Line = "global", global.Child("email_notification").Line
	r := &destinationReader{daemonReader: d, section: global, consequence: "no mail is sent"}
	m := &d.config.Notifications.Mail
	m.Server, m.IDSName, m.Helo = r.text("smtp_server"), r.text("email_idsname"), r.text("helo_server")
	m.MaxPerHour = r.number("email_maxperhour", m.MaxPerHour, 1, 1e6)
	m.From, m.To = childText(global, "email_from"), r.recipients()
	m.ReplyTo, m.MailSettings = childText(global, "email_reply_to"), d.config.mailSettings()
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

// MailPlaceholder is the domain of the server and the addresses in Wazuh's default ossec.conf.
const MailPlaceholder = "example.wazuh.com"

// writtenRecipients returns the texts of the sections' <email_to>, without repeats and placeholders.
func writtenRecipients(sections []*ossecxml.Element) (addresses []string) {
	for _, section := range sections {
		for _, option := range section.Children {
			address := strings.TrimSpace(option.Text)
			if option.Name == "email_to" && address != "" && !strings.HasSuffix(address, MailPlaceholder) {
				addresses = distinct.Append(addresses, address)
			}
		}
	}
	return addresses
}

// mailAddress matches a valid SMTP recipient: an address, or the name of a local user.
var mailAddress = lazyregexp.New(`^[^\x00-\x20\x7f<>(),;"]{1,254}$`)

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
	host, port := (&Mail{Server: server}).HostPort()
	if number, err := parseDigits(port); err != nil || number == 0 || number > 65535 || !IsHost(host) {
		r.reject("smtp_server", "must be HOST, HOST:PORT or the absolute path of a program, not %.64q", server)
	}
}

func (d *daemonReader) mailRule(section *ossecxml.Element) {
	r := d.destination(section, mailRuleOptions)
	rule := MailRule{To: r.recipients(), AlertFilter: r.filter("event_location")}
	rule.IsTestudoStyle = r.attribute(StyleAttribute, StyleWazuh, StyleTestudo) == StyleTestudo
	if rule.AgentGroups != nil && d.config.Notifications.Mail.FromText {
		r.reject(AgentGroupOption, needsJSON+", and remove <email_log_source>")
	}
	r.choice("format", "full", "default", "sms") // only validates; MailFormatOf reads the option
	rule.Format = MailFormatOf(section)
	if rule.To == nil {
		r.reject("email_to", "there is no recipient")
	}
	if list := &d.config.Notifications.Mail.Rules; r.accept(len(*list)) {
		*list = append(*list, rule)
	}
}

// MailFormatOf returns the format of the mails to the <email_to> of an <email_alerts> or a <global>.
func MailFormatOf(section *ossecxml.Element) MailFormat {
	switch {
	case childText(section, "format") == "sms":
		return MailSMS
	case section.Child("do_not_group") != nil:
		return MailNoGroup
	case section.Child("do_not_delay") != nil:
		return MailNoDelay
	}
	return MailFull
}
