package forward

import (
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/jsontext"
)

// ConfigSocket returns the path of the socket at which Wazuh's API asks a service for
// its active configuration.
func ConfigSocket(s config.Service) string {
	return layout.SocketDir + "/" + map[config.Service]string{
		config.MailService: "mail", config.IntegrationService: "integrator", config.SyslogOutputService: "csyslog",
		config.MonitorService: "monitor", config.AgentlessService: "agentless", config.LocalLogService: "logcollector",
	}[s]
}

// Sections returns a section of a service's active configuration, or nil if there is no
// such section.
type Sections func(name string) *jsontext.Object

// Answer returns the reply to a request at a ConfigSocket.
func (lookUp Sections) Answer(request string) []byte {
	section, ok := strings.CutPrefix(request, "getconfig ")
	if !ok {
		return []byte("err Unrecognized command") //nolint:misspell // Wazuh's text
	}
	answer := lookUp(section)
	if answer == nil {
		return []byte("err Could not get requested section")
	}
	text, err := jsontext.Marshal(answer)
	if err != nil {
		return []byte("err " + err.Error())
	}
	return append([]byte("ok "), text...)
}

// ConfigSections returns a function that looks up the configuration sections of the
// notification service s by name.
func ConfigSections(n *config.Notifications, s config.Service) Sections {
	return func(name string) *jsontext.Object { return configSection(n, s, name) }
}

func configSection(n *config.Notifications, s config.Service, section string) *jsontext.Object {
	answer := new(jsontext.Object)
	switch {
	case s == config.MailService && section == "global":
		answer.Add("global", mailSection(&n.Mail))
	case s == config.MailService && section == "alerts":
		answer.Add("email_alerts", mailRuleSections(n.Mail.Rules))
	case s == config.MailService && section == "internal":
		options := new(jsontext.Object)
		options.Add("strict_checking", number(n.Mail.StrictChecking))
		options.Add("grouping", number(n.Mail.Grouping))
		answer.Add("internal", map[string]any{"mail": options})
	case s == config.IntegrationService && section == "integration":
		answer.Add("integration", integrationSections(n.Integrations))
	case s == config.SyslogOutputService && section == "csyslog":
		answer.Add("syslog_output", syslogSections(n.Syslog))
	default:
		return nil
	}
	return answer
}

func number(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// section builds one JSON object of a getconfig reply.
type section struct{ jsontext.Object }

// addText adds a member unless its value is empty.
func (s *section) addText(name, value string) {
	if value != "" {
		s.Add(name, value)
	}
}

// addPattern adds an OS_Match pattern as Wazuh shows it: as a list of its alternatives, in
// lower case and without anchors or negation.
func (s *section) addPattern(name, pattern string) {
	if pattern == "" {
		return
	}
	alternatives := strings.Split(strings.ToLower(strings.TrimPrefix(pattern, "!")), "|")
	for i, text := range alternatives {
		alternatives[i] = strings.TrimSuffix(strings.TrimPrefix(text, "^"), "$")
	}
	s.Add(name, alternatives)
}

func (s *section) addRuleIDs(ids []int) {
	if ids != nil {
		s.Add("rule_id", ids)
	}
}

func mailSection(m *config.Mail) *section {
	s := new(section)
	if m.To != nil {
		s.Add("email_to", m.To)
	}
	s.addText("email_from", m.From)
	s.addText("email_reply_to", m.ReplyTo)
	s.addText("email_idsname", m.IDSName)
	s.addText("smtp_server", m.Server)
	s.addText("helo_server", m.Helo)
	s.Add("email_log_source", map[bool]string{false: "alerts.json", true: "alerts.log"}[m.FromText])
	s.Add("email_maxperhour", m.MaxPerHour)
	return s
}

func mailRuleSections(rules []config.MailRule) []*section {
	list := make([]*section, 0, len(rules))
	for _, rule := range rules {
		for _, address := range rule.To {
			s := new(section)
			s.Add("email_to", address)
			s.Add("level", rule.Level)
			s.addPattern("group", rule.Group)
			s.addPattern("location", rule.Location)
			s.addRuleIDs(rule.RuleIDs)
			s.Add("format", rule.Format.String())
			list = append(list, s)
		}
	}
	return list
}

// integrationSections returns the reply objects for the <integration> sections. They
// include the hook URL and the API key, which the API also shows when it returns
// ossec.conf.
func integrationSections(integrations []config.Integration) []*section {
	list := make([]*section, len(integrations))
	for n := range integrations {
		i := &integrations[n]
		s := new(section)
		s.Add("name", i.Name)
		s.addText("hook_url", i.HookURL.Reveal())
		s.addText("api_key", i.APIKey.Reveal())
		s.Add("level", i.Level)
		s.Add("max_log", i.MaxLog)
		s.addRuleIDs(i.RuleIDs)
		s.addText("group", i.Group)
		s.addText("alert_format", i.Format)
		s.addPattern("location", i.Location)
		list[n] = s
	}
	return list
}

func syslogSections(outputs []config.SyslogOutput) []*section {
	list := make([]*section, len(outputs))
	for n := range outputs {
		out := &outputs[n]
		s := new(section)
		s.Add("server", out.Server)
		s.Add("port", out.Port)
		s.Add("level", out.Level)
		s.addPattern("group", out.Group)
		s.addRuleIDs(out.RuleIDs)
		s.addPattern("location", out.Location)
		s.Add("use_fqdn", map[bool]string{false: "no", true: "yes"}[out.UseFQDN])
		s.Add("format", out.Format)
		if out.Framing != "" { // Wazuh has only UDP
			s.Add("protocol", out.Protocol)
		}
		list[n] = s
	}
	return list
}
