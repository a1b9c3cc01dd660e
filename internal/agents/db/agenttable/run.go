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
	sync    *component // nil unless the verb synchronises rows
}

func fimVerb(c *component) *verb { return &verb{subject: "Syscheck", run: c.runFIM, sync: c} }

func syncVerb(t *table) *verb { return &verb{subject: syncSubject, run: t.runSync, sync: t.sync} }

var verbs = map[string]*verb{
	"syscheck":           fimVerb(allFIM),
	"fim_file":           fimVerb(files),
	"fim_registry":       fimVerb(registry),
	"fim_registry_key":   fimVerb(registryKeys),
	"fim_registry_value": fimVerb(registryValues),

	"rootcheck": {subject: "Rootcheck", run: runRootcheck},
	"sca":       {subject: "DB", run: runSCA},
	"ciscat":    {subject: "DB", run: runCISCAT},
	"vuln_cves": findings,

	"dbsync":                        {subject: "DB", run: runDBSync},
	"syscollector_osinfo":           syncVerb(systems),
	"syscollector_hwinfo":           syncVerb(hardware),
	"syscollector_packages":         syncVerb(packages),
	"syscollector_hotfixes":         syncVerb(hotfixes),
	"syscollector_processes":        syncVerb(processes),
	"syscollector_ports":            syncVerb(ports),
	"syscollector_network_iface":    syncVerb(interfaces),
	"syscollector_network_protocol": syncVerb(protocols),
	"syscollector_network_address":  syncVerb(addresses),

	"syscollector_users":              syncVerb(users),
	"syscollector_groups":             syncVerb(userGroups),
	"syscollector_browser_extensions": syncVerb(extensions),
	"syscollector_services":           syncVerb(services),

	"osinfo":   {subject: "DB", run: runOSInfo},
	"package":  {subject: "DB", run: runPackage},
	"hotfix":   {subject: "DB", run: runHotfix},
	"hardware": {subject: "DB", run: hardwareScan.run},
	"process":  {subject: "DB", run: processScan.run},
	"port":     {subject: "DB", run: portScan.run},
	"netinfo":  {subject: "DB", run: interfaceScan.run},
	"netproto": {subject: "DB", run: protocolScan.run},
	"netaddr":  {subject: "DB", run: addressScan.run},
}

// syncPrefix starts the verbs that synchronise an inventory table, and syncSubject names
// them in error replies.
const (
	syncPrefix  = "syscollector_"
	syncSubject = "Syscollector"
)

// findings is the verb for the table of vulnerabilities.
var findings = &verb{subject: "vuln_cves", run: runVulnerabilities}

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
