package agenttable

import (
	"strings"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// Run executes one command inside the caller's open transaction and returns the complete
// reply. A command is a request without its prefix "agent NNN ". The argument version is
// the database's schema version, which must be a writable version. A refused command
// changes nothing and returns an "err ..." reply with a nil error. A non-nil error means
// that the database itself failed, and the caller must roll back.
//
// The replies to "package get" and "hotfix get" consist of several messages; see
// [CutMessage].
func Run(c *sqlitedb.Conn, version Version, command string, now time.Time) (reply string, err error) {
	command, _, _ = strings.Cut(command, "\x00")
	name, args, found := cutEscaped(command, ' ')
	v := lookup(name)
	switch {
	case v == nil || v == findings && !version.hasFindings():
		return syntaxError("DB", name), nil
	case !found || v == unknownComponent || v.subject == syncSubject && version.LacksTable(name):
		return syntaxError(v.subject, name), nil
	}
	s := &session{conn: c, version: version, now: now.Unix()}
	reply = v.run(s, args)
	if s.err != nil {
		return "", s.err
	}
	return reply, nil
}

// HasVerb reports whether Run handles commands that start with the word verb.
func HasVerb(verb string) bool { return lookup(verb) != nil }

// verb is the first word of a command.
type verb struct {
	subject string // the verb's name in syntax error replies
	run     func(s *session, args string) (reply string)
}

var verbs = map[string]*verb{
	"syscheck":           {"Syscheck", allFIM.runFIM},
	"fim_file":           {"Syscheck", files.runFIM},
	"fim_registry":       {"Syscheck", registry.runFIM},
	"fim_registry_key":   {"Syscheck", registryKeys.runFIM},
	"fim_registry_value": {"Syscheck", registryValues.runFIM},

	"rootcheck": {"Rootcheck", runRootcheck},
	"sca":       {"DB", runSCA},
	"ciscat":    {"DB", runCISCAT},
	"vuln_cves": findings,

	"dbsync":                        {"DB", runDBSync},
	"syscollector_osinfo":           {syncSubject, systems.runSync},
	"syscollector_hwinfo":           {syncSubject, hardware.runSync},
	"syscollector_packages":         {syncSubject, packages.runSync},
	"syscollector_hotfixes":         {syncSubject, hotfixes.runSync},
	"syscollector_processes":        {syncSubject, processes.runSync},
	"syscollector_ports":            {syncSubject, ports.runSync},
	"syscollector_network_iface":    {syncSubject, interfaces.runSync},
	"syscollector_network_protocol": {syncSubject, protocols.runSync},
	"syscollector_network_address":  {syncSubject, addresses.runSync},

	"syscollector_users":              {syncSubject, users.runSync},
	"syscollector_groups":             {syncSubject, userGroups.runSync},
	"syscollector_browser_extensions": {syncSubject, extensions.runSync},
	"syscollector_services":           {syncSubject, services.runSync},

	"osinfo":   {"DB", runOSInfo},
	"package":  {"DB", runPackage},
	"hotfix":   {"DB", runHotfix},
	"hardware": {"DB", hardwareScan.run},
	"process":  {"DB", processScan.run},
	"port":     {"DB", portScan.run},
	"netinfo":  {"DB", interfaceScan.run},
	"netproto": {"DB", protocolScan.run},
	"netaddr":  {"DB", addressScan.run},
}

// syncPrefix starts the verbs that synchronise an inventory table, and syncSubject names
// them in error replies.
const (
	syncPrefix  = "syscollector_"
	syncSubject = "Syscollector"
)

// findings is the verb for the table of vulnerabilities.
var findings = &verb{"vuln_cves", runVulnerabilities}

// unknownComponent is returned by lookup for an unknown verb that starts with "syscoll".
// Such a verb gets a different error reply than other unknown verbs.
var unknownComponent = &verb{subject: syncSubject}

// lookup returns the verb with this name, or nil.
func lookup(name string) *verb {
	v := verbs[name]
	if v == nil && strings.HasPrefix(name, "syscoll") {
		return unknownComponent
	}
	return v
}
