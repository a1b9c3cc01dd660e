package service

import (
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// component is the Wazuh module or daemon that an event comes from, as broken down in
// the statistics.
type component uint8

const (
	fromAgent component = iota
	fromAgentless
	fromDBSync
	fromVirusTotal
	fromAWS
	fromAzure
	fromCISCAT
	fromCommand
	fromDocker
	fromGCP
	fromGitHub
	fromEventChannel
	fromEventLog
	fromMacOS
	fromOthers
	fromOffice365
	fromMSGraph
	fromOSCAP
	fromOsquery
	fromRootcheck
	fromSCA
	fromSyscheck
	fromSyscollector
	fromUpgrade
	fromVulnerability
	fromMonitor
	fromRemote
	fromSyslog
	fromHostInfo // counted under "others" in the statistics
	componentCount
)

// components maps the location of a log line to its component.
var components = map[string]component{
	"wazuh-agent": fromAgent, "wazuh-agentlessd": fromAgentless, "wazuh-monitord": fromMonitor, "wazuh-remoted": fromRemote,
	"virustotal": fromVirusTotal, "aws-s3": fromAWS, "Wazuh-AWS": fromAWS, "azure-logs": fromAzure, "Azure": fromAzure,
	"cis-cat": fromCISCAT, "wodle_cis-cat": fromCISCAT, "command": fromCommand,
	"docker-listener": fromDocker, "Wazuh-Docker": fromDocker,
	"gcp-pubsub": fromGCP, "gcp-bucket": fromGCP, "Wazuh-GCloud": fromGCP, "github": fromGitHub,
	"office365": fromOffice365, "ms-graph": fromMSGraph, "open-scap": fromOSCAP, "wodle_open-scap": fromOSCAP,
	"osquery": fromOsquery, "rootcheck": fromRootcheck, "sca": fromSCA, "syscheck": fromSyscheck,
	"syscollector": fromSyscollector, "agent-upgrade": fromUpgrade, "vulnerability-detector": fromVulnerability,
	"macos": fromMacOS, "WinEvtLog": fromEventLog,
}

// kinds classifies messages by their first byte. Module messages aren't log lines and
// are decoded by Config.Modules.
var kinds = [256]struct {
	isModule bool
	from     component
}{
	'8': {true, fromSyscheck}, '9': {true, fromRootcheck}, 'p': {true, fromSCA}, 'd': {true, fromSyscollector},
	'3': {true, fromHostInfo}, 'f': {true, fromEventChannel}, '5': {true, fromDBSync}, 'u': {true, fromUpgrade},
	'e': {true, fromCISCAT}, '2': {false, fromSyslog},
}

// componentOf returns the component that an event comes from.
func componentOf(kind byte, location string) component {
	if k := kinds[kind]; k.isModule || k.from == fromSyslog {
		return k.from
	}
	if arrow := strings.Index(location, "->"); arrow >= 0 {
		location = location[arrow+2:]
	}
	if strings.HasPrefix(location, "/") { // a log file, the most common case
		return fromOthers
	}
	if colon := strings.IndexByte(location, ':'); colon >= 0 {
		location = location[:colon]
	}
	if from, ok := components[location]; ok {
		return from
	}
	if strings.HasPrefix(location, "command_") {
		return fromCommand
	}
	return fromOthers
}

// ownLocations matches the locations of nodes' and agents' own events, and the endings by which
// rules recognise a module.
var ownLocations = lazyregexp.New(`^(testudo|wazuh|ossec|syscheck)|(osquery|syscheck)$`)

// IsReservedLocation reports whether events with this location would pass for those of a module or a node.
func IsReservedLocation(location string) bool {
	return componentOf('1', location) != fromOthers || ownLocations.MatchString(location)
}
