package managerapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/platform/lazyregexp"
)

// ownLine matches "TIME LEVEL: TEXT" (docs/reference/log-lines.md#form-of-a-line).
var ownLine = lazyregexp.New(`^(\d{4}/\d\d/\d\d \d\d:\d\d:\d\d) (DEBUG2?|INFO|WARNING|ERROR):(.*)$`)

// daemonOf maps a tag or task of the node's log to the Wazuh daemon that would have done the
// work (docs/reference/log-lines.md#the-log-in-the-api). All other lines are home.Daemon's.
var daemonOf = map[string]string{
	"Analysis": home.AnalysisDaemon, "Execd": home.ExecDaemon,

	"Agents": home.ListenerDaemon, "Shared files": home.ListenerDaemon, "Requests": home.ListenerDaemon,
	"Messages to agents": home.ListenerDaemon, "Key requests": home.ListenerDaemon, "Syslog": home.ListenerDaemon,
	"Ruleset": home.AnalysisDaemon, "Enrolment": home.EnrolmentDaemon, "Database": home.DatabaseDaemon,
	"Silent agents": home.MonitorDaemon, "Old logs": home.MonitorDaemon,
	"Agentless": home.AgentlessDaemon, "Local logs": "wazuh-logcollector", "API": home.APIDaemon,
	"Upgrades": home.ModulesDaemon + ":agent-upgrade", "Upgrade tasks": home.ModulesDaemon + ":task-manager",
	"Indexer": indexerConnector,
}

// indexerConnector is the tag under which Wazuh logs its writes to the indexer.
const indexerConnector = "indexer-connector"

// destination matches the first word of a destination's name in a line about notifications,
// and senderOf maps that word to the daemon that sends to such destinations.
var (
	destination = lazyregexp.New(`(?: destination="?|,"destination":")(\w+)`)
	senderOf    = map[string]string{
		"mail": home.MailDaemon, "integration": home.IntegrationDaemon, "syslog": home.SyslogOutputDaemon,
		"socket": home.AnalysisDaemon, "indexer": indexerConnector,
	}
)

// routineTasks are the tasks that log each of their rounds or requests.
var routineTasks = map[string]bool{
	"Local integrity": true, "Integrity check": true, "Integrity sync": true, "Agent-info sync": true,
	"Local agent-groups": true, "Agent-groups send": true, "Agent-groups send full": true,
	"Agent-groups recv": true, "Agent-groups recv full": true,
	"Keep Alive": true, "Keep alive": true, "D API": true, "SendSync": true,
}

// allClears are the texts that mark a line as the end of an earlier warning or error.
var allClears = []string{" failures=", `,"failures":`, "no longer held back"}

// isRoutine reports whether a line of the node's log only records a round of the cluster.
func isRoutine(line []byte) bool {
	level, _, task := ownHeader(line)
	if !routineTasks[string(task)] || string(level) == "WARNING" || string(level) == "ERROR" {
		return false
	}
	for _, text := range allClears {
		if bytes.Contains(line, []byte(text)) {
			return false
		}
	}
	return true
}

// ownHeader returns the level, tag and task of a line of the node's log, in text or JSON. It
// doesn't validate the line, because a request may have to skip a million of them.
func ownHeader(line []byte) (level, tag, task []byte) {
	next := func(before, after string) (field []byte) {
		_, line, _ = bytes.Cut(line, []byte(before))
		field, line, _ = bytes.Cut(line, []byte(after))
		return field
	}
	if bytes.HasPrefix(line, []byte("{")) {
		return next(`"level":"`, `"`), next(`"tag":"`, `"`), next(`"task":"`, `"`)
	}
	line = line[min(len(line), len(logTime)):]
	return next(" ", ":"), next("[", "]"), next("[", "]")
}

// ownDaemon returns the daemon whose work a line of the node's log is about.
func ownDaemon(line []byte) string {
	_, tag, task := ownHeader(line)
	if string(task) == "Notifications" {
		if parts := destination.FindSubmatch(line); parts != nil {
			return cmp.Or(senderOf[string(parts[1])], home.Daemon)
		}
	}
	return cmp.Or(daemonOf[string(tag)], daemonOf[string(task)], home.Daemon)
}

// parseOwnLine parses a line of the node's log, in text or JSON. The description of a JSON line
// is the whole object, so that no detail is lost.
func parseOwnLine(text []byte, zone *time.Location) (logLine, bool) {
	if parts := ownLine.FindSubmatch(text); parts != nil {
		return newLogLine(zone, string(parts[1]), ownDaemon(text), string(parts[2]), string(parts[3]))
	}
	var record struct {
		Time  time.Time
		Level string
	}
	if json.Unmarshal(text, &record) != nil || record.Level == "" {
		return logLine{}, false
	}
	return newLogLine(time.UTC, record.Time.UTC().Format(logTime), ownDaemon(text), record.Level, " "+string(text))
}
