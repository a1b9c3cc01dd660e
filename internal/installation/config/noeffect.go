package config

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/sorted"
)

// idleOptions lists the options of ossec.conf that the node accepts but doesn't use, each
// with the reason. It covers only sections that the node reads.
var idleOptions = byWord(map[string]string{
	"it is obsolete": `global.queue_size global.host_information global.integrity_checking global.rootkit_detection command.expect
		cluster.interval cluster.socket_timeout cluster.connection_timeout reports.frequency`,
	"monitord.compress in the internal options decides that": "global.compress_alerts",
	"the node uses the .mmdb files in etc/lists instead":     "global.geoipdb global.geoip_db_path global.geoip6_db_path alerts.use_geoip",
	"the node has no output to Prelude or ZeroMQ": `global.prelude_log_level global.prelude_profile global.zeromq_uri
		global.zeromq_client_cert global.zeromq_server_cert`,
	"the node doesn't keep the files of agents' counters open": "remote.rids_closing_time",
	"only agents read it": `active-response.ca_store active-response.ca_verification agent-upgrade.ca_verification
		agent-upgrade.notification_wait_factor agent-upgrade.notification_wait_max agent-upgrade.notification_wait_start`,
})

// readAttributes lists the attributes that the node reads, as PATH@NAME. A star stands for
// all options of a section.
var readAttributes = strings.Fields(`auth.force.disconnected_time@enabled email_alerts@style integration@noise integration@secrets
	labels.label@key labels.label@hidden
	localfile.filter@field localfile.filter@ignore_if_missing localfile.ignore@type localfile.restrict@type localfile.label@key
	localfile.multiline_regex@match localfile.multiline_regex@replace localfile.multiline_regex@timeout
	localfile.only-future-events@max-size localfile.out_format@target
	reports.*@type ruleset.decoder_dir@pattern ruleset.rule_dir@pattern wdb.backup@database`)

// unusedOptions warns about options without effect in the sections that the node reads. It
// skips options that the section's reader has already reported.
func (d *daemonReader) unusedOptions(global *ossecxml.Element, sections map[string][]*ossecxml.Element) {
	for _, name := range knownSections {
		for _, section := range sections[name] {
			if d.config.reads(name) && !isOff(section) {
				d.unusedBelow(section, name)
				d.unusedInSection(section, global, sections)
			}
		}
	}
	to := global.Child("email_to")
	if to != nil && d.config.Runs(MailService) && childText(global, "email_notification") != "yes" && !strings.Contains(to.Text, "@"+MailPlaceholder) {
		d.warnf(to.Line, "global.email_to", "<email_to> gets no mail, because <email_notification> isn't yes; set that (the key mail.enabled), or remove the address")
	}
	first := firstResponseOption(sections["active-response"], "repeated_offenders")
	for _, section := range sections["active-response"] {
		if e := section.Child("repeated_offenders"); e != nil && e.Text != first.Text {
			d.idle(e, "active-response", fmt.Sprintf("the one on line %d counts for all responses", first.Line))
		}
	}
}

// idle warns that an option of the element at path has no effect.
func (d *daemonReader) idle(option *ossecxml.Element, path, reason string) {
	if option == nil {
		return
	}
	path += "." + option.Name
	if !slices.ContainsFunc(d.problems, func(p Problem) bool { return p.Line == option.Line && p.Path == path }) {
		d.warnf(option.Line, path, "<%s> has no effect, because %s; remove it", option.Name, reason)
	}
}

// unusedBelow checks an element and its descendants for idleOptions, unread attributes and
// stray text.
func (d *daemonReader) unusedBelow(e *ossecxml.Element, path string) {
	for _, a := range e.Attrs {
		if !slices.Contains(readAttributes, path+"@"+a.Name) && !slices.Contains(readAttributes, parentOf(path)+".*@"+a.Name) && parentOf(path) != "cluster" {
			d.warnf(e.Line, printable(path), "the attribute %s of <%s> has no effect; remove it", printable(a.Name), printable(e.Name))
		}
	}
	if strings.TrimSpace(e.Text) != "" && parentOf(path) == "" {
		d.warnf(e.Line, path, "the text directly in <%s> has no effect; put it into an option or a comment", e.Name)
	}
	for _, option := range e.Children {
		at := path + "." + option.Name
		switch text := strings.TrimSpace(option.Text); {
		case idleOptions[at] == "":
			d.unusedBelow(option, at)
		case text != "no" && (text != "" || len(option.Children) > 0):
			d.idle(option, path, idleOptions[at])
		}
	}
}

// unusedInSection warns about options whose effect depends on other options.
func (d *daemonReader) unusedInSection(section, global *ossecxml.Element, sections map[string][]*ossecxml.Element) {
	c, name := d.config, section.Name
	idleIf := func(holds bool, option, reason string) {
		if holds {
			d.idle(section.Child(option), name, reason)
		}
	}
	switch name {
	case "remote":
		isSyslog := childText(section, "connection") == "syslog"
		idleIf(isSyslog, "agents", "no agents connect to a syslog port")
		idleIf(isSyslog, "connection_overtake_time", "no agents connect to a syslog port")
		idleIf(len(c.Remote.Syslog) == 0, "allowed-ips", "it doesn't restrict agents, and there is no syslog port")
		idleIf(len(c.Remote.Syslog) == 0, "denied-ips", "it doesn't restrict agents, and there is no syslog port")
		idleIf(!isSyslog && c.Remote.Secure != nil && !c.Remote.Secure.UDP && c.Remote.Secure.QueueSize != defaultQueueSize,
			"queue_size", "only UDP needs a queue: over TCP, agents wait")
	case "active-response":
		idleIf(!slices.Contains(responseLocations(childText(section, "location")), "defined-agent"), "agent_id", "<location> isn't defined-agent")
	case "command":
		first := slices.IndexFunc(sections[name], func(e *ossecxml.Element) bool { return childText(e, "name") == childText(section, "name") })
		if e := sections[name][first]; e.Inner != section.Inner {
			d.warnf(section.Line, name, "this <command> has no effect, because the one on line %d has the same name; rename or remove one", e.Line)
		}
	case "integration":
		idleIf(strings.HasPrefix(childText(section, "alert_format"), "json"), "max_log", "an alert in JSON is never cut")
	case "reports":
		group, category := section.Child("group"), section.Child("category")
		idleIf(group != nil && len(group.Attrs) == 0 && category != nil, "category", "<group> replaces it")
	case "logging":
		if strings.Contains(childText(section, "log_format"), "json") && c.Testudo.Log.Format != "json" && c.Runs(AnalysisService) {
			d.warnf(section.Line, name, "<logging> has no effect on the node's log; set log.format in %s instead", layout.Settings)
		}
	case "socket":
		isUsed := func(e *ossecxml.Element, option string) bool {
			return slices.ContainsFunc(e.Children, func(o *ossecxml.Element) bool {
				return o.Name == option && slices.Contains(splitNames(o.Text), childText(section, "name"))
			})
		}
		if !isUsed(global, "forward_to") && !slices.ContainsFunc(sections["localfile"], func(e *ossecxml.Element) bool { return isUsed(e, "target") }) {
			d.warnf(section.Line, name, "this <socket> has no effect, because no <forward_to> names it; add that to <global>, or remove the section")
		}
	}
}

// shownOptions are the internal options that the node only validates, and shows to programs
// that ask for its configuration.
var shownOptions = strings.Fields(`remoted.comp_average_printout remoted.disk_storage remoted.recv_timeout remoted.worker_pool
	remoted.sender_pool remoted.receive_chunk remoted.send_chunk remoted.send_timeout_to_retry remoted.buffer_relax
	remoted.pass_empty_keyfile remoted.keyupdate_interval remoted.rlimit_nofile remoted.debug analysisd.rlimit_nofile analysisd.debug
	execd.request_timeout execd.max_restart_lock`)

func isOnlyShown(option string) bool {
	return slices.Contains(shownOptions, option) ||
		strings.HasPrefix(option, "wazuh_db.") && option != "wazuh_db.open_db_limit" ||
		strings.HasSuffix(option, "_queue_size") && option != "analysisd.decode_event_queue_size"
}

// optionDaemons maps each prefix of the internal options to its daemon.
var optionDaemons = byWord(map[string]string{
	databaseDaemon: "wazuh_db", enrolmentDaemon: "auth authd", listenerDaemon: "remoted", analysisDaemon: "analysisd",
	"wazuh-execd": "execd", "wazuh-maild": "maild", "wazuh-integratord": "integrator", "wazuh-monitord": "monitord",
	"wazuh-logcollector": "logcollector", "wazuh-dbd": "dbd", scanDaemon: "rootcheck syscheck",
	modulesDaemon: "sca vulnerability-detection wazuh_command wazuh_database wazuh_download wazuh_modules",
})

// unusedInternalOptions warns about internal options that have no effect: unused lines of
// local_internal_options.conf, and non-default values of the options that the node only
// reports (see shownOptions).
func (c *Config) unusedInternalOptions(shipped, local *optionFile) {
	changed := c.changed(slices.Concat(optionFields(), remoteOptionFields(), analysisOptionFields(), execdOptionFields()))
	for _, file := range []*optionFile{shipped, local} {
		values := parseOptions(file.text)
		for _, name := range sorted.Keys(values) {
			line := values[name].line
			prefix, _, _ := strings.Cut(name, ".")
			daemon := optionDaemons[prefix]
			isRead := c.sources[name] == file.source(line)
			switch {
			case slices.ContainsFunc(file.problems, func(p Problem) bool { return p.Line == line }), strings.EqualFold(name, debugOption):
			case isRead && (!isOnlyShown(name) || !slices.Contains(changed, name)):
			case file == shipped && (!isRead || daemon == databaseDaemon): // don't warn about the shipped file's unused lines, or its wazuh_db values, which vary by release
			case prefix == "maild" && !c.Notifications.Mail.Enabled:
			case daemon != "" && !c.replaces(daemon):
				if daemon == modulesDaemon || daemon == scanDaemon || daemon == "wazuh-dbd" {
					c.demands = append(c.demands, demand{daemon, file.file, line, printable(name), printable(name), true})
				}
			case strings.HasSuffix(name, ".debug"):
				file.ifEnabled(c).warnf(line, printable(name), "%s has no effect; %s sets the log level of the whole node", printable(name), debugOption)
			default:
				file.ifEnabled(c).warnf(line, printable(name), "%s has no effect, because the node doesn't use this option; remove the line", printable(name))
			}
		}
	}
}

// changed returns the paths of the fields that don't have their default value.
func (c *Config) changed(fields []field) (paths []string) {
	standard := Default("")
	for i := range fields {
		if f := &fields[i]; show(f.at(c)) != show(f.at(standard)) {
			paths = append(paths, f.path)
		}
	}
	return paths
}

// unusedSettings warns about changed settings of cluster.json, testudo.yaml and api.yaml
// that have no effect.
func (c *Config) unusedSettings() (problems []Problem) {
	changed := c.changed(slices.Concat(intervalFields(), settingFields(), prefixedAPIFields()))
	external := func(setting string) string {
		return "the node doesn't do this work; set " + setting + " to embedded, or remove it"
	}
	off := func(setting string) string { return setting + " isn't true; set that, or remove it" }
	for _, rule := range []struct {
		prefixes string
		idle     bool
		reason   string
	}{
		{"intervals.worker.sync_agent_groups intervals.master.timeout_extra_valid", true, "it is obsolete; remove it"},
		{"agentdb.", !c.Runs(AgentDBService), external(AgentDBService.Setting())},
		{"enrolment.", !c.replaces(enrolmentDaemon), external(EnrolmentService.Setting())},
		{"correlation.memory_bytes", !c.Runs(AnalysisService), external(AnalysisService.Setting())},
		{"spool.bytes", !c.Runs(AnalysisService), external(AnalysisService.Setting())},
		{"agentless.", !c.Runs(AgentlessService), external(AgentlessService.Setting())},
		{"mail.ca_file mail.username mail.password_file", !c.Runs(MailService) && !c.Runs(MonitorService), external(MailService.Setting())},
		{"mail.ca_file mail.username mail.password_file", c.Notifications.Mail.IsProgram() || c.Reports.Mail.IsProgram(), "<smtp_server> is a program; configure that, and remove the setting"},
		{"mail.oauth_client_id mail.oauth_scope mail.oauth_refresh_token_file", c.Testudo.Mail.OAuthTokenURL == "", "mail.oauth_token_url isn't set; set that, or remove it"},
		{"mail.password_file mail.oauth_token_url", c.Testudo.Mail.Username == "", "mail.username isn't set; set that, or remove it"},
		{"sso.", !c.SSO.IsUsed(), "sso.issuer isn't set; set that, or remove it"},
		{"executor.", c.Testudo.Executor.Program == "", "executor.program isn't set; set that, or remove it"},
		{"api.cors.", !c.API.CORS.Enabled, off("cors.enabled")},
		{"api.logs.max_size.size", !c.API.Logs.MaxSize.Enabled, off("logs.max_size.enabled")},
		{"api.https.use_ca api.https.ssl_ciphers", !c.API.HTTPS.Enabled, off("https.enabled")},
		{"api.https.ca", !c.API.HTTPS.UseCA && !strings.HasSuffix(c.API.HTTPS.CA, "/ca.crt"), off("https.use_ca")},
	} {
		for _, path := range changed {
			isBelow := func(prefix string) bool { return strings.HasPrefix(path, prefix) }
			if r, line := c.place(0, path); line > 0 && rule.idle && slices.ContainsFunc(strings.Fields(rule.prefixes), isBelow) {
				path = strings.TrimPrefix(path, "api.")
				r.warnf(line, path, "%s has no effect, because %s", path, rule.reason)
				problems = append(problems, r.problems...)
			}
		}
	}
	return problems
}

// unusedOnlineServices warns about the options for the update check and the indexer.
// They have no effect if this node replaces the daemon that they depend
// on. Wazuh added them after 4.7.5 (docs/reference/wazuh.md#homes-of-later-releases).
func (d *daemonReader) unusedOnlineServices(global *ossecxml.Element, sections map[string][]*ossecxml.Element) {
	if d.config.Runs(APIService) && childText(global, "update_check") == "yes" {
		d.warnf(global.Child("update_check").Line, "global.update_check", "<update_check> has no effect: the node's API never asks for new releases; set it to no")
	}
	if url := global.Child("cti-url"); url != nil && d.config.Runs(APIService) && d.config.Runs(UpgradeService) {
		d.warnf(url.Line, "global.cti-url", "<cti-url> has no effect without wazuh-apid and wazuh-modulesd; remove it")
	}
	if !d.config.Runs(ListenerService) {
		return
	}
	if d.config.Indexer.Enabled && !d.config.UsesIndexer() {
		all := sections["indexer"]
		d.warnf(all[len(all)-1].Line, "indexer", "<indexer> has no effect on the agents of this node, because only wazuh-remoted passes their inventory to wazuh-modulesd; "+
			"set <enabled> to no, or %s to external", ListenerService.Setting())
		d.dropDemand("indexer")
	}
}
