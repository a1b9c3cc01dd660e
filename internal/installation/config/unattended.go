package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/sorted"
)

// Names of the daemons that the code refers to outside serviceTable.
const (
	clusterDaemon   = "wazuh-clusterd"
	databaseDaemon  = "wazuh-db"
	enrolmentDaemon = "wazuh-authd"
	listenerDaemon  = "wazuh-remoted"
	analysisDaemon  = "wazuh-analysisd"
	modulesDaemon   = "wazuh-modulesd"
	scanDaemon      = "wazuh-syscheckd"
	agentDaemon     = "wazuh-agentd"
)

// sectionDaemons maps each section of ossec.conf in Wazuh 4.4 to 4.14 to the daemon that
// reads it. The node ignores a section unless it does that daemon's work; see Config.reads.
var sectionDaemons = byWord(map[string]string{
	clusterDaemon: "cluster global logging socket", databaseDaemon: "wdb", enrolmentDaemon: "auth", listenerDaemon: "remote",
	analysisDaemon: "active-response alerts command labels rule_test ruleset", agentDaemon: "anti_tampering client client_buffer",
	"wazuh-maild": "email_alerts", "wazuh-integratord": "integration", "wazuh-csyslogd": "syslog_output", "wazuh-monitord": "reports",
	"wazuh-agentlessd": "agentless", "wazuh-logcollector": "localfile", "wazuh-dbd": "database_output", scanDaemon: "rootcheck syscheck",
	modulesDaemon: `agent-key-polling agent-upgrade fluent-forward gcp-bucket gcp-pubsub github indexer ms-graph office365 sca
		task-manager vulnerability-detection vulnerability-detector wodle`,
})

// byWord inverts a map whose values are space-separated lists: it maps each word to its
// key.
func byWord(lists map[string]string) map[string]string {
	keys := map[string]string{}
	for key, words := range lists {
		for word := range strings.FieldsSeq(words) {
			keys[word] = key
		}
	}
	return keys
}

// replaces reports whether the node fully replaces a daemon. It never replaces
// wazuh-modulesd, because it does only a small part of that daemon's work.
func (c *Config) replaces(daemon string) bool {
	s, ok := ServiceOf(daemon)
	return daemon == clusterDaemon || ok && daemon != modulesDaemon && c.Runs(s)
}

func isUpgradeSection(name string) bool { return name == "agent-upgrade" || name == "task-manager" }

// reads reports whether the node acts on the sections with this name.
func (c *Config) reads(section string) bool {
	return c.replaces(sectionDaemons[section]) || isUpgradeSection(section) && c.Runs(UpgradeService)
}

// demand is a setting that takes effect only if a certain daemon, or the node in its place,
// is running.
type demand struct {
	daemon     string
	file       string
	line       int
	path, what string // the setting's path, and its name in messages
	module     bool   // only the daemon can do this work; the node has no such service
}

// demands adds a demand for each setting in ossec.conf that needs a daemon, or the node in
// its place.
func (d *daemonReader) demands(global *ossecxml.Element, sections map[string][]*ossecxml.Element) {
	add := func(daemon string, e *ossecxml.Element, module bool) {
		what := "<" + e.Name + ">"
		if name, ok := e.Attr("name"); ok {
			what = fmt.Sprintf("<%s name=%.64q>", e.Name, name)
		}
		d.config.demands = append(d.config.demands, demand{daemon, d.file, e.Line, e.Name, what, module})
	}
	sendsMail := childText(global, "email_notification") == "yes"
	if sendsMail {
		add(MailService.Daemon(), global.Child("email_notification"), false)
	}
	d.config.noUpgrades = slices.ContainsFunc(sections["agent-upgrade"], isOff)
	for _, name := range sorted.Keys(sections) {
		daemon, all := sectionDaemons[name], sections[name]
		if daemon == scanDaemon || name == "sca" || name == "vulnerability-detection" || name == "indexer" {
			all = []*ossecxml.Element{joined(all)}
		}
		for _, section := range all {
			locations := responseLocations(childText(section, "location"))
			switch {
			case daemon == "" || daemon == clusterDaemon || isOff(section) || isUpgradeSection(name) || name == "email_alerts":
			case daemon == agentDaemon:
				d.warnf(section.Line, name, "<%s> has no effect, because only agents read it; move it into the agents' configuration", name)
			case name == "syscheck" && !slices.ContainsFunc(section.Children, configuresScan):
			case name == "active-response" && (slices.Contains(locations, "server") || slices.Contains(locations, "local")):
				add(ExecService.Daemon(), section, false)
			default:
				_, isService := ServiceOf(daemon)
				add(daemon, section, daemon == modulesDaemon || !isService)
			}
		}
	}
}

// joined returns one section with the options of all sections.
func joined(sections []*ossecxml.Element) *ossecxml.Element {
	all := &ossecxml.Element{Name: sections[0].Name, Line: sections[0].Line}
	for _, section := range sections {
		all.Children = append(all.Children, section.Children...)
	}
	return all
}

func isOff(section *ossecxml.Element) bool {
	return childText(section, "disabled") == "yes" || childText(section, "enabled") == "no"
}

// configuresScan reports whether an option of <syscheck> configures the scan of this
// machine's own files.
func configuresScan(option *ossecxml.Element) bool {
	return option.Name != "alert_new_files" && option.Name != "auto_ignore"
}

// Unattended returns a problem for each service and each module that the node leaves to a
// daemon which isn't running. The problem is only a notice if the daemon would have nothing
// to do.
func (c *Config) Unattended(isRunning func(daemon string) bool) (problems []Problem) {
	for s := range serviceCount {
		if c.Runs(s) {
			continue
		}
		asked, needed := c.needs(s)
		r, line := c.place(0, s.Setting())
		if !needed && line == 0 || isRunning(s.Daemon()) {
			continue
		}
		p := Problem{Severity: SeverityInfo, File: r.file, Line: line, Path: s.Setting()}
		if line == 0 {
			p.File, p.Line = cmp.Or(asked.file, c.ConfFile), asked.line
		}
		if needed {
			p.Severity = SeverityWarning
		}
		p.Text = fmt.Sprintf("%s: nobody does this work, because it is left to %s, which isn't running", serviceTable[s].work, s.Daemon())
		if asked.what != "" {
			p.Text += ", so " + asked.what + " has no effect"
		}
		p.Text += fmt.Sprintf("; start that daemon, or set %s to embedded in %s", s.Setting(), layout.Settings)
		problems = append(problems, p)
	}
	for _, m := range c.demands {
		if m.module && !isRunning(m.daemon) {
			text := fmt.Sprintf("%s has no effect, because only %s acts on it, and that daemon isn't running; %s", m.what, m.daemon, m.remedy())
			problems = append(problems, Problem{Severity: SeverityWarning, File: m.file, Line: m.line, Path: m.path, Text: text})
		}
	}
	return problems
}

// needs reports whether a service has any work to do. asked is the first setting that
// requires the service, if there is one.
func (c *Config) needs(s Service) (asked demand, needed bool) {
	if i := slices.IndexFunc(c.demands, func(m demand) bool { return m.daemon == s.Daemon() && !m.module }); i >= 0 {
		return c.demands[i], true
	}
	switch s {
	case UpgradeService:
		return asked, !c.noUpgrades
	case APIService: // needed only if Wazuh's API is installed; otherwise "external" just turns the API off
		return asked, c.hasAPIConf() && c.IsInstalled(APIService)
	}
	return asked, s == AgentDBService || s == AnalysisService || s == MonitorService
}

// besideAgent follows each advice to use an agent on the node's machine, because the agent's
// package destroys a home in /var/ossec.
const besideAgent = " (first read docs/install.md#run-beside-an-agent)"

func (m *demand) remedy() string {
	switch {
	case !strings.HasPrefix(m.what, "<"):
		return "start it, or remove the line"
	case m.daemon == scanDaemon || slices.Contains(strings.Fields("wodle sca gcp-bucket gcp-pubsub github ms-graph office365"), m.path):
		return "turn the section off, start that daemon, or move the section to an agent" + besideAgent
	}
	return "start it, or remove the section"
}
