package origin

import (
	"cmp"
	"strings"

	"testudo/internal/analysis/event/unwrap"
)

// This file knows the names that Fluent Bit, Vector, the OpenTelemetry Collector and syslog-ng give to
// the members of their records.

// members holds the known members of a record.
type members struct {
	log, message, journalMessage string
	hasLog, hasMessage           bool
	hasJournalMessage            bool
	hasOthers                    bool // a member that no shipper adds to a line of a file

	sourceType           string // Vector's
	isJournal, isSyslog  bool
	isRFC5424            bool
	node, ownHost        string // of Kubernetes; of the journal or the syslog header
	host, shipperHost    string // the same, or the shipper's machine; always the latter
	file                 string
	program, command     string
	pid, processID       string
	messageID, extraData string
	parameters           []parameter

	realTime, time, timestamp, date string

	container   unwrap.Container
	isContained bool // a member says that the container has written the line
}

// parameter is a value in the structured data of RFC 5424.
type parameter struct{ element, name, value string }

// add notes a member. Of two members with one meaning, the first counts.
func (m *members) add(name, value string) {
	if value == "-" {
		value = ""
	}
	to := m.placeOf(name, value)
	if to != nil && *to == "" {
		*to = value
	}
}

// placeOf returns the place for a member's value, or nil. It notes what the name reveals.
func (m *members) placeOf(name, value string) *string {
	switch name {
	case "log":
		m.hasLog = true
		return &m.log
	case "message":
		m.hasMessage = true
		return &m.message
	case "date":
		return &m.date
	case "timestamp", "@timestamp":
		return &m.timestamp
	case "host", "hostname":
		return &m.host
	case "host.name":
		return &m.shipperHost
	case "log.file.name":
		return &m.file
	case "log.file.path":
		m.file = ""
		return &m.file
	case "file", "filename", "filepath", "path":
		if isLogPath(name, value) {
			return &m.file
		}
		return nil
	}
	m.hasOthers = true
	if to := m.placeInHeader(name); to != nil {
		return to
	}
	if to := m.placeInContainer(name); to != nil {
		return to
	}
	if at := strings.LastIndexByte(name, '.'); at > 0 && strings.Contains(name[:at], "@") {
		m.parameters = append(m.parameters, parameter{name[:at], name[at+1:], value})
	}
	return nil
}

// isLogPath tells the path of a log from the name of a source file, and from the path of a request.
func isLogPath(name, value string) bool {
	return strings.ContainsAny(value, `/\`) && (name != "path" || strings.Contains(value, "/log/") || strings.HasSuffix(value, ".log"))
}

// placeInHeader is placeOf for the members of the journal and of syslog. Fluent Bit can write the
// journal's names without their underscores, and in lower case.
func (m *members) placeInHeader(name string) *string {
	switch name {
	case "MESSAGE":
		m.hasJournalMessage = true
		return &m.journalMessage
	case "SYSLOG_IDENTIFIER", "syslog_identifier":
		m.isJournal = true
		return &m.program
	case "_TRANSPORT", "_BOOT_ID", "BOOT_ID", "_boot_id", "boot_id":
		m.isJournal = true
	case "_HOSTNAME":
		m.isJournal = true
		return &m.ownHost
	case "HOSTNAME", "_hostname", "HOST":
		return &m.ownHost
	case "_COMM", "COMM", "_comm", "comm":
		return &m.command
	case "SYSLOG_PID", "syslog_pid", "procid":
		return &m.pid
	case "_PID", "PID", "_pid", "pid":
		return &m.processID
	case "__REALTIME_TIMESTAMP":
		return &m.realTime
	case "pri":
		m.isSyslog = true
	case "PROGRAM", "ident":
		m.isSyslog = true
		return &m.program
	case "appname":
		return &m.program
	case "msgid":
		m.isRFC5424 = true
		return &m.messageID
	case "extradata":
		m.isRFC5424 = true
		return &m.extraData
	case "version":
		m.isRFC5424 = true
	case "source_type":
		return &m.sourceType
	case "time", "DATE", "ISODATE":
		return &m.time
	}
	return nil
}

// placeInContainer is placeOf for the members that describe a container. The Collector's attributes may
// be about its own container.
func (m *members) placeInContainer(name string) *string {
	switch name {
	case "kubernetes.host", "kubernetes.pod_node_name", "k8s.node.name":
		return &m.node
	case "container_name", "CONTAINER_NAME", "kubernetes.container_name":
		m.isContained = true
		return &m.container.Name
	case "container.name", "k8s.container.name":
		return &m.container.Name
	case "container_id", "CONTAINER_ID_FULL", "container.id", "kubernetes.docker_id":
		return &m.container.ID
	case "kubernetes.pod_name", "k8s.pod.name":
		return &m.container.Pod
	case "kubernetes.namespace_name", "kubernetes.pod_namespace", "k8s.namespace.name":
		return &m.container.Namespace
	case "stream", "log.iostream":
		return &m.container.Stream
	}
	return nil
}

// lineMember returns the member that holds the line, or "" if the members aren't a shipper's.
// Applications write "message" too, so that member counts only beside a shipper's own.
func (m *members) lineMember() string {
	hasEpochDate := m.date != "" && strings.Trim(m.date, "0123456789.") == "" // as Fluent Bit writes it by default
	isOfFluentBit := m.date != "" && (!m.hasOthers || m.isSyslog || m.container.Stream != "")
	isOfVector := m.sourceType != "" && m.timestamp != ""
	hasOnlyLog := !m.hasOthers && !m.hasMessage
	namesContainer := m.container != unwrap.Container{}
	switch {
	case m.hasJournalMessage && (m.isJournal || m.isSyslog):
		return "MESSAGE"
	case m.hasLog && (hasEpochDate || hasOnlyLog || namesContainer):
		return "log"
	case m.hasMessage && (isOfVector || m.isJournal || isOfFluentBit):
		return "message"
	}
	return ""
}

// text returns the value of a result of lineMember.
func (m *members) text(member string) string {
	switch member {
	case "MESSAGE":
		return m.journalMessage
	case "log":
		return m.log
	}
	return m.message
}

// kind returns the kind of the record. inPath is the container in its file's path.
func (m *members) kind(inPath unwrap.Container) kind {
	switch {
	case m.isContained || inPath != unwrap.Container{} || m.container.Stream == "stdout" || m.container.Stream == "stderr":
		return fromContainer
	case m.isJournal || m.sourceType == "journald":
		return fromJournal
	case m.isSyslog || m.sourceType == "syslog":
		return fromSyslog
	case m.file != "":
		return fromFile
	}
	return unknown
}

var dataEscapes = strings.NewReplacer(`"`, `\"`, `\`, `\\`, `]`, `\]`)

// structuredData returns that part of a header of RFC 5424. Vector has taken it apart.
func (m *members) structuredData() string {
	var data strings.Builder
	for i, p := range m.parameters {
		if i == 0 || p.element != m.parameters[i-1].element {
			data.WriteString("[" + p.element)
		}
		data.WriteString(" " + p.name + `="` + dataEscapes.Replace(p.value) + `"`)
		if i == len(m.parameters)-1 || p.element != m.parameters[i+1].element {
			data.WriteString("]")
		}
	}
	return cmp.Or(m.extraData, data.String())
}
