package config

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Notifications holds the destinations to which the node sends its alerts
// (docs/notifications.md). A destination is included only if the node runs the service that
// delivers to it.
type Notifications struct {
	Mail         Mail           `setting:"/mail"`
	Integrations []Integration  `setting:"/integration"`
	Syslog       []SyslogOutput `setting:"/syslog_output"`
	Sockets      []SocketOutput `setting:"/socket"`
	// DormantRecipients holds the addresses that would get alerts if mail weren't turned off.
	DormantRecipients []string `setting:"/mail.dormant_recipients"`
	// Unusable holds the errors of the destinations that were skipped because their
	// settings are invalid. These errors don't keep a node from starting.
	Unusable []Problem
}

// NotificationSettings is the "notifications" section of testudo.yaml.
type NotificationSettings struct {
	MaxAge  time.Duration // a destination skips the alerts that are older than this
	PageURL string        // see Config.PageURL
}

// Mail holds the mail options of <global>, the <email_alerts> sections and the internal
// options maild.*.
type Mail struct {
	Enabled      bool              `setting:"/global.email_notification"` // <email_notification> is yes, and the settings are usable
	Server       string            `setting:"/global.smtp_server"`        // HOST, HOST:PORT, or a command line that begins with a slash
	From         string            `setting:"/global.email_from"`         // the sender's address
	To           []string          `setting:"/global.email_to"`           // addresses that get all alerts that are marked for mail
	ReplyTo      string            `setting:"/global.email_reply_to"`
	IDSName      string            `setting:"/global.email_idsname"`    // value of the header X-IDS-OSSEC
	Helo         string            `setting:"/global.helo_server"`      // the name with which the node greets the server
	MaxPerHour   int               `setting:"/global.email_maxperhour"` // maximum number of mails per hour to one address
	FromText     bool              `setting:"/global.email_log_source"` // read alerts.log instead of alerts.json
	Rules        []MailRule        `setting:"/email_alerts"`
	MailSettings `setting:"/mail"` // with absolute paths

	StrictChecking bool // only the reply 250 to a mail's text means success
	Grouping       bool // put alerts that arrive close together into one mail
	FullSubject    bool // include the rule's description in the subject
}

// MailRule is an <email_alerts> section.
type MailRule struct {
	To     []string
	Format MailFormat
	AlertFilter

	IsTestudoStyle bool // the mails name Testudo, where Wazuh's sender, subject and marker name Wazuh
}

// The attribute of <email_alerts> that sets MailRule.IsTestudoStyle, and its values. Wazuh and Testudo
// 0.4 ignore an unknown attribute, whereas an unknown option turns the section off.
const (
	StyleAttribute = "style"
	StyleWazuh     = "wazuh"
	StyleTestudo   = "testudo"
)

// MailFormat says how and when a MailRule sends an alert.
type MailFormat int

// The mail formats. If a section names several, the one that is last in this list wins.
const (
	MailFull MailFormat = iota
	MailNoDelay
	MailNoGroup
	MailSMS
)

// String returns the word that selects the format in ossec.conf.
func (f MailFormat) String() string {
	return [...]string{"full", "do_not_delay", "do_not_group", "sms"}[f]
}

// AlertFilter selects the alerts that meet all of its conditions. A condition with the
// zero value always holds.
type AlertFilter struct {
	Level    int // minimum alert level
	RuleIDs  []int
	Group    string // an OS_Match pattern; for an Integration, names separated by commas
	Location string // an OS_Match pattern

	AgentGroups []string // sorted; the alert's agent must be in one of them
}

// AgentGroupOption is the option that sets AlertFilter.AgentGroups. Wazuh and Testudo 0.4 refuse a
// section that has it, so they never send it other groups' alerts.
const AgentGroupOption = "agent_group"

// Key returns a text that differs between filters. It is part of the name of a destination's saved
// position, so it must stay the same from release to release.
func (f *AlertFilter) Key() string {
	return fmt.Sprintf("{%d %d %s %s}%s", f.Level, f.RuleIDs, f.Group, f.Location, strings.Join(f.AgentGroups, ","))
}

// Filters returns the filter of each section, by its path in Explain, such as "integration.2".
func (n *Notifications) Filters() map[string]*AlertFilter {
	filters := map[string]*AlertFilter{}
	for i := range n.Mail.Rules {
		filters[numbered("email_alerts", i)] = &n.Mail.Rules[i].AlertFilter
	}
	for i := range n.Integrations {
		filters[numbered("integration", i)] = &n.Integrations[i].AlertFilter
	}
	for i := range n.Syslog {
		filters[numbered("syslog_output", i)] = &n.Syslog[i].AlertFilter
	}
	return filters
}

// NeedsAgentGroups reports whether alerts must name their agent's groups, because the indexer or a
// destination selects by them.
func (c *Config) NeedsAgentGroups() bool {
	for _, f := range c.Notifications.Filters() {
		if f.AgentGroups != nil {
			return true
		}
	}
	return c.Indexer.SuffixFrom == SuffixFromGroup
}

// SocketOutput is a <socket> section that <forward_to> names.
type SocketOutput struct {
	Name   string
	Path   string // relative to the installation directory
	Stream bool   // <mode> is tcp; otherwise each alert is a datagram
}

func defaultNotifications() Notifications {
	return Notifications{Mail: Mail{MaxPerHour: 12, StrictChecking: true, Grouping: true}}
}

// mailOptionFields returns the internal options maild.*.
func mailOptionFields() []field {
	return []field{
		{path: "maild.strict_checking", max: 1, at: func(c *Config) any { return &c.Notifications.Mail.StrictChecking },
			doc: "With 0, any reply to a mail's text counts as success, except 4xx and 5xx."},
		{path: "maild.grouping", max: 1, at: func(c *Config) any { return &c.Notifications.Mail.Grouping },
			doc: "Put several alerts into one mail; 0 sends one mail for each alert."},
		{path: "maild.full_subject", max: 1, at: func(c *Config) any { return &c.Notifications.Mail.FullSubject },
			doc: "Add the rule's description to the subject."},
	}
}

// notificationFields returns the settings in the "notifications" section of
// testudo.yaml.
func notificationFields() []field {
	return []field{{
		path: "notifications.max_age", min: 1, max: year, at: func(c *Config) any { return &c.Testudo.Notifications.MaxAge },
		doc: "How far a mail address, integration or syslog server may fall behind. Older alerts are skipped and counted.",
		see: "docs/notifications.md#keep-or-drop-a-backlog",
	}, {
		path: "notifications.page_url", check: checkPageURL, at: func(c *Config) any { return &c.Testudo.Notifications.PageURL },
		doc: "The address of the web UI, for the links in messages. Empty means this node's API under the machine's host name.",
		see: "docs/reference/notifications.md#built-in-messages",
	}}
}

// readMailOptions applies the internal options maild.*. An invalid value only causes a
// warning.
func (c *Config) readMailOptions(shipped, local *optionFile) {
	if c.Notifications.Mail.Enabled {
		c.readLenientOptions(mailOptionFields(), shipped, local)
	}
}

// explainNotifications calls add for each mail setting, and once for each of the other
// destinations.
func (c *Config) explainNotifications(add func(path, value string)) {
	n := &c.Notifications
	if len(c.Reports.List) > 0 && !n.Mail.Enabled {
		c.Reports.Mail.explainSender(add)
	}
	if m := &n.Mail; m.Enabled {
		m.explainSender(add)
		add("global.email_reply_to", strconv.Quote(m.ReplyTo))
		add("global.email_log_source", map[bool]string{true: "alerts.log", false: "alerts.json"}[m.FromText])
		add("global.email_to", quoteAll(m.To))
		add("global.email_maxperhour", strconv.Itoa(m.MaxPerHour))
		for _, f := range mailOptionFields() {
			add(f.path, show(f.at(c)))
		}
		for i, rule := range m.Rules {
			add(numbered("email_alerts", i), fmt.Sprintf("%s format=%s%s", quoteAll(rule.To), rule.Format, rule.describe()))
		}
	}
	for i := range n.Integrations {
		add(numbered("integration", i), strconv.Quote(n.Integrations[i].Name)+n.Integrations[i].describe())
	}
	for i, out := range n.Sockets {
		add(numbered("socket", i), fmt.Sprintf("%q location=%q stream=%t", out.Name, out.Path, out.Stream))
	}
	for i := range n.Syslog {
		add(numbered("syslog_output", i), n.Syslog[i].explain())
	}
}

func (m *Mail) explainSender(add func(path, value string)) {
	add("global.smtp_server", strconv.Quote(m.Server))
	add("global.email_from", strconv.Quote(m.From))
	add("global.email_idsname", strconv.Quote(m.IDSName))
	add("global.helo_server", strconv.Quote(m.Helo))
}

// numbered returns the path under which Explain lists one of several sections with the same
// name.
func numbered(section string, index int) string { return section + "." + strconv.Itoa(index+1) }

// describe returns the filter's conditions, each with a space before it.
func (f *AlertFilter) describe() (text string) {
	if f.Level > 0 {
		text += fmt.Sprintf(" level=%d", f.Level)
	}
	if f.RuleIDs != nil {
		text += fmt.Sprintf(" rule_id=%d", f.RuleIDs)
	}
	if f.Group != "" {
		text += fmt.Sprintf(" group=%q", f.Group)
	}
	if f.Location != "" {
		text += fmt.Sprintf(" location=%q", f.Location)
	}
	if f.AgentGroups != nil {
		text += fmt.Sprintf(" %s=%q", AgentGroupOption, strings.Join(f.AgentGroups, ","))
	}
	return text
}
