package webui

import (
	"slices"
	"strings"
)

// settingsForm is one form of the tab General. Its fields take their kinds, choices and descriptions
// from the settings' declarations.
type settingsForm struct {
	Name  string // the id of its card, and of its item in the checklist
	Title string
	Intro string
	Help  string // the URL of a page of the manual

	fields   []settingsField
	problems []string // the beginnings of the names of the health conditions that this form can end
	// suggestsWhile names a key. The fields' suggestions are filled in while that key is unset or false.
	suggestsWhile string
}

// settingsField names a key of the settings.
type settingsField struct {
	key, label  string
	hint        string // replaces a description that speaks of files or commands
	placeholder string // replaces the default
	suggestion  string // see settingsForm.suggestsWhile
	isRare      bool   // it is folded away unless it is set
}

const (
	enrolmentPassword = "enrolment.password" //nolint:gosec // a key's name
	openEnrolment     = "enrolment.open"
	sigmaHQ           = "https://github.com/SigmaHQ/sigma/releases/latest/download/sigma_all_rules.zip"
	noLimit           = "No limit"
)

var settingsForms = []settingsForm{
	{
		Name: enrolmentItem, Title: "Enrolment password", Help: helpPath("enrolment.md"),
		Intro: "Only machines that know it can enrol. You needn’t remember it: “Add an agent” puts it into its commands for administrators.",
		fields: []settingsField{
			{key: enrolmentPassword, label: "Password"},
			{key: "enrolment.enabled", label: "Let agents enrol over the network", isRare: true,
				hint: "Without this, only commands and the API add agents."},
			{key: openEnrolment, label: "Trust agents that enrol without a password", isRare: true,
				hint: "They may then join any group, read its files, and replace a disconnected agent. Setting a password turns this off."},
		},
	},
	{
		Name: feedsItem, Title: "Feeds of vulnerabilities", Help: helpPath("vulnerabilities.md"),
		Intro:    "The master downloads the feeds of your agents’ systems from their publishers, and compares the packages with them.",
		problems: []string{"feed-"},
		fields: []settingsField{
			{key: "vulnerabilities.enabled", label: "Scan the agents",
				hint: "Choose On. Automatic waits for an imported feed, unless Wazuh’s settings turn scanning on."},
			{key: "vulnerabilities.download", label: "Download the feeds", isRare: true,
				hint: "A master without a network needs imported feeds instead."},
			mirrorField("debian", "Debian"), mirrorField("ubuntu", "Ubuntu"), mirrorField("redhat", "Red Hat"),
			mirrorField("almalinux", "AlmaLinux"), mirrorField("amazon", "Amazon Linux"), mirrorField("oracle", "Oracle Linux"),
			mirrorField("suse", "SUSE"), mirrorField("windows", "Windows"), mirrorField("kev", "known exploited CVEs"),
		},
	},
	{
		Name: "retention", Title: "Retention", Help: helpPath("disk.md#set-a-retention"),
		Intro:    "Each node deletes its oldest files once they exceed a limit. Before anything is deleted, this form says what.",
		problems: []string{"disk-filling", "disk-low", "disk-full", "retention-"},
		fields: []settingsField{
			{key: "retention.alert_days", label: "Days of alerts", placeholder: noLimit, hint: "Older alerts are deleted."},
			{key: "retention.max_size", label: "Space on each node", placeholder: noLimit,
				hint: "For alerts, archives and firewall logs together: a size such as 200GiB, or a share of the disk such as 70%."},
			{key: "retention.firewall_days", label: "Days of firewall logs", placeholder: noLimit, isRare: true, hint: "Older firewall logs are deleted."},
		},
	},
	{
		Name: "backup", Title: "Daily backup", Help: helpPath("backup.md#back-up-every-day"),
		Intro:    "The master makes one at once, and then daily. A backup holds all keys, so keep its store private.",
		problems: []string{"backup-failing", "backup-unprepared"},
		fields: []settingsField{
			{key: "backup.url", label: "Directory or bucket",
				hint: "A directory on a share, such as /mnt/vault/testudo, or s3://BUCKET/PREFIX. Only a bucket needs the next three fields."},
			{key: "backup.endpoint", label: "S3 server"},
			{key: "backup.access_key", label: "Access key"},
			{key: "backup.secret_key", label: "Secret key"},
			{key: "backup.time", label: "Time", isRare: true},
			{key: "backup.alerts", label: "Include alerts", isRare: true},
			{key: "backup.region", label: "Region", isRare: true},
			{key: "backup.ca", label: "Certificate authority", isRare: true},
		},
	},
	{
		Name: "heartbeat", Title: "Heartbeat", Help: helpPath("monitoring.md#get-alerted-when-the-cluster-is-dead"),
		Intro:    "Create a check at a service such as Healthchecks.io or Uptime Kuma, and let it wait five minutes for a call.",
		problems: []string{"heartbeat-"},
		fields: []settingsField{
			{key: "heartbeat.url", label: "URL of the check"},
			{key: "heartbeat.interval", label: "Interval", isRare: true},
			{key: "heartbeat.ca", label: "Certificate authority", isRare: true},
		},
	},
	{
		Name: "syslog", Title: "Syslog", Help: helpPath("get-logs-in.md"),
		Intro: "Firewalls, switches and other devices without an agent send their logs to any node.",
		fields: []settingsField{
			{key: "syslog.networks", label: "Allowed networks", placeholder: "None",
				hint: "Addresses and networks, such as 192.0.2.1, 10.0.0.0/24. Without any, the port is closed."},
			{key: "syslog.protocol", label: "Protocols"},
			{key: "syslog.port", label: "Port", isRare: true},
		},
	},
	{
		Name: "archives", Title: "Keep all events", Help: helpPath("alerts.md#keep-every-event"), suggestsWhile: "archives.enabled",
		Intro: "Archives let you search the events that raised no alert. They take far more space than alerts.",
		fields: []settingsField{
			{key: "archives.enabled", label: "Keep all events", hint: "Searches find the events from the time at which you turn this on."},
			{key: "retention.archive_days", label: "Days of events", placeholder: noLimit, suggestion: "30", hint: "Older events are deleted."},
			{key: "retention.archive_size", label: "Space on each node", placeholder: noLimit, suggestion: "20%",
				hint: "A size such as 50GiB, or a share of the disk. Beyond it the oldest events go, and the alerts stay."},
		},
	},
	{
		Name: "sigma", Title: "SigmaHQ’s rules", Help: helpPath("sigma.md#install-the-public-rules"), suggestsWhile: "sigma.url",
		Intro:    "The master downloads these public rules, and checks for a new release each day. They are under the Detection Rule License.",
		problems: []string{"sigma-stale"},
		fields: []settingsField{
			{key: "sigma.url", label: "URL of the rules", suggestion: sigmaHQ, hint: "A ZIP or tar archive. Saving a URL turns its rules on."},
			{key: "sigma.level", label: "Lowest level"},
		},
	},
	{
		Name: "links", Title: "Links in messages", Help: helpPath("notifications.md"),
		Intro: "Messages link to their alert in this web UI.",
		fields: []settingsField{
			{key: "notifications.page_url", label: "Address of the web UI", placeholder: "Each node’s host name",
				hint: "The address at which people open it, such as https://testudo.example.org:55000."},
		},
	},
}

func mirrorField(feed, name string) settingsField {
	return settingsField{key: "vulnerabilities." + feed + "_url", label: "Mirror for " + name, isRare: true}
}

// findSettingsForm returns the form with a name, or nil.
func findSettingsForm(name string) *settingsForm {
	i := slices.IndexFunc(settingsForms, func(f settingsForm) bool { return f.Name == name })
	if i < 0 {
		return nil
	}
	return &settingsForms[i]
}

// formForProblem returns the URL of the form that has the settings for a health condition, or "".
func formForProblem(condition string) string {
	isAbout := func(prefix string) bool { return strings.HasPrefix(condition, prefix) }
	for _, f := range settingsForms {
		if slices.ContainsFunc(f.problems, isAbout) {
			return settingsPath + "#" + f.Name
		}
	}
	return ""
}
