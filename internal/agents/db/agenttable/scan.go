package agenttable

import (
	"strconv"
	"strings"

	"testudo/internal/platform/jsontext"
)

// Agents before Wazuh 4.2 send their whole inventory with every scan. "save" stores one
// row, given as the scan id and the values separated by bars. "del ID" ends the scan by
// deleting the rows of all other scans.

// scanChecksum is the placeholder checksum stored with the rows of these legacy scans.
const scanChecksum = "legacy"

// scanVerb describes the commands for one table's scans.
type scanVerb struct {
	table   *table
	parts   int      // number of values, including the scan id
	insert  string   // statement for "save"
	subject string   // the verb's name in syntax error messages
	noun    string   // names the row in "Cannot save NOUN information."
	ends    []*table // the tables that "del" deletes from; nil if the verb has no "del"
}

const keepExisting = " ON CONFLICT DO NOTHING"

var (
	hardwareScan  = &scanVerb{hardware, 9, hardware.replace, "HW info", "HW", nil}
	systemScan    = &scanVerb{systems, 17, systems.replace, "OS info", "OS", nil}
	packageScan   = &scanVerb{packages, 16, packages.insert + keepExisting, "package info", "package", nil}
	triagedScan   = &scanVerb{triagedPackages, 16, triagedPackages.insert + keepExisting, "package info", "package", nil}
	hotfixScan    = &scanVerb{hotfixes, 3, hotfixes.insert, "hotfix info", "hotfix", nil}
	processScan   = &scanVerb{processes, 30, processes.insert, "Process", "Process", []*table{processes}}
	portScan      = &scanVerb{ports, 13, ports.replace, "Port", "Port", []*table{ports}}
	protocolScan  = &scanVerb{protocols, 6, protocols.insert + keepExisting, "netproto", "netproto", nil}
	addressScan   = &scanVerb{addresses, 6, addresses.insert, "netaddr", "netaddr", nil}
	interfaceScan = &scanVerb{
		interfaces, 16, interfaces.insert + keepExisting, "Network", "Network", []*table{interfaces, protocols, addresses},
	}
)

// run executes "save" and "del".
func (v *scanVerb) run(s *session, command string) string {
	action, args, found := strings.Cut(command, " ")
	switch {
	case found && action == "save":
		parts := make([]string, v.parts)
		if n := splitBars(args, parts); n < len(parts) {
			return v.incomplete(parts[:n])
		}
		return v.save(s, parts)
	case found && action == "del" && v.ends != nil:
		for _, t := range v.ends {
			s.exec(t.removeOtherScans, optionalText(args))
		}
		return "ok"
	case found && v.table == interfaces:
		return syntaxError("netinfo", action)
	}
	return syntaxError(v.subject, action)
}

// incomplete returns the syntax error for a row with too few parts. Like Wazuh, it quotes
// the last part, or the part before that if it belongs to a text column.
func (v *scanVerb) incomplete(parts []string) string {
	last := len(parts) - 1
	if last < 2 {
		return syntaxError(v.subject, parts[last])
	}
	switch v.table.columns[last-2].kind { // the column of parts[last-1]
	case plainText, requiredText:
		return syntaxError(v.subject, parts[last-1])
	case family, familyNumber:
		return syntaxError("Network", parts[last])
	default:
		return syntaxError(v.subject, parts[last])
	}
}

// save stores a row, given its scan id and values.
func (v *scanVerb) save(s *session, parts []string) string {
	t := v.table
	row := make([]value, len(t.columns)+1)
	for i, part := range parts[1:] {
		row[i] = scanValue(t.columns[i].kind, part)
	}
	row[len(row)-2], row[len(row)-1] = text(scanChecksum), optionalText(parts[0])
	return okOr(t.store(s, v.insert, row), "err Cannot save "+v.noun+" information.")
}

// scanValue converts one value of a scan's row for a column.
func scanValue(kind columnKind, part string) value {
	switch kind {
	case plainText:
		return optionalText(part)
	case requiredText:
		return text(optionalText(part).text)
	case processID:
		return count.limit(optionalInt(part))
	case family, familyNumber:
		return addressFamily(leadingInt(part) != 0)
	case signed:
		return integer(leadingInt(part))
	case fraction:
		f, _ := strconv.ParseFloat(jsontext.LenientNumber(strings.TrimSpace(part)), 64) // 0 if there is no number
		return positiveFloat(f)
	default:
		return kind.limit(optionalInt(part))
	}
}

// runOSInfo executes "set", which stores a scan's operating system, and the
// vulnerability detector's "get" and "set_triaged".
func runOSInfo(s *session, command string) string {
	action, args := cutAction(command)
	if action == "set_triaged" && s.version.hasFindings() {
		s.exec(`UPDATE sys_osinfo SET triaged = 1`)
		return "ok"
	}
	switch action {
	case "":
		return "err Missing osinfo action"
	case "get":
		return getSystem(s)
	case "set":
		parts := make([]string, systemScan.parts)
		switch n := splitBars(args, parts); n {
		case len(parts):
			return systemScan.save(s, parts)
		case len(parts) - 1:
			return syntaxError(systemScan.subject, parts[n-1])
		}
		return "err Invalid OS info query syntax"
	default:
		return "err Invalid osinfo action: " + action
	}
}

// These statements copy the vulnerability detector's columns (cpe, msu_name and, for
// inheritTriage, triaged) from the packages of earlier scans to the same packages of the
// scan with the id ?1.
var (
	inheritNotes  = inheritance("", "")
	inheritTriage = inheritance(", old.triaged", ", triaged = coalesce(notes.triaged, 0)")
)

// inheritance builds inheritNotes or inheritTriage. read and set are SQL fragments that
// copy one more column, or "". CROSS JOIN makes SQLite look the packages up by key.
//
//nolint:misspell // an SQL keyword
func inheritance(read, set string) string {
	return `WITH notes AS MATERIALIZED (
	SELECT p.rowid AS id, old.cpe, old.msu_name` + read + ` FROM sys_programs AS old CROSS JOIN sys_programs AS p
	WHERE old.scan_id <> ?1 AND p.scan_id = ?1 AND p.name IS old.name AND p.version IS old.version
	AND p.architecture IS old.architecture AND p.format IS old.format AND p.vendor IS old.vendor)
UPDATE sys_programs SET cpe = notes.cpe, msu_name = notes.msu_name` + set + `
FROM notes WHERE sys_programs.rowid = notes.id`
}

// runPackage executes "save", "del" and the vulnerability detector's "get".
func runPackage(s *session, command string) string {
	switch action, args := cutAction(command); action {
	case "":
		return "err Invalid package info query syntax. Missing action"
	case "get":
		return getPackages(s, args == "not_triaged")
	case "save":
		parts := make([]string, packageScan.parts)
		if n := splitBars(args, parts); n < len(parts) {
			return syntaxError(packageScan.subject, parts[n-1])
		}
		if s.version.hasFindings() {
			return triagedScan.save(s, parts)
		}
		return packageScan.save(s, parts)
	case "del":
		if s.version.hasFindings() {
			s.exec(inheritTriage, optionalText(args))
		} else {
			s.exec(inheritNotes, optionalText(args))
		}
		return packages.endScan(s, args)
	default:
		return syntaxError(packageScan.subject, action)
	}
}

// runHotfix executes "save", "del" and the vulnerability detector's "get".
func runHotfix(s *session, command string) string {
	switch action, args := cutAction(command); action {
	case "":
		return "err Invalid hotfix info query syntax. Missing action"
	case "get":
		return getHotfixes(s)
	case "save":
		parts := strings.FieldsFunc(args, func(r rune) bool { return r == '|' })
		if len(parts) >= hotfixScan.parts {
			return hotfixScan.save(s, parts[:hotfixScan.parts])
		}
		if len(parts) > 0 {
			args = parts[len(parts)-1]
		}
		return syntaxError(hotfixScan.subject, args)
	case "del":
		return hotfixes.endScan(s, args)
	default:
		return syntaxError(hotfixScan.subject, action)
	}
}

// endScan deletes the rows of other scans, and marks the table as complete for the
// vulnerability detector.
func (t *table) endScan(s *session, scanID string) string {
	s.exec(t.removeOtherScans, optionalText(scanID))
	t.sync.recordCompletion(s, s.now, "")
	return "ok"
}

// ciscatResult describes the arguments of "ciscat save". As in the inventory's "save"
// commands, they are a scan id and the column values, separated by "|".
var ciscatResult = &scanVerb{subject: "CISCAT", parts: 10, table: &table{columns: append(
	columns(plainText, "scan_time benchmark profile"), columns(count, "pass fail error notchecked unknown score")...)}}

// runCISCAT executes "save", which stores a benchmark's result and deletes the results
// of other scans.
func runCISCAT(s *session, command string) string {
	action, args, found := strings.Cut(command, " ")
	if !found || action != "save" {
		return syntaxError(ciscatResult.subject, action)
	}
	parts := make([]string, ciscatResult.parts)
	if n := splitBars(args, parts); n < len(parts) {
		return ciscatResult.incomplete(parts[:n])
	}
	row := []value{optionalText(parts[0])}
	for i, part := range parts[1:] {
		row = append(row, scanValue(ciscatResult.table.columns[i].kind, part))
	}
	s.exec(`INSERT INTO ciscat_results (scan_id, scan_time, benchmark, profile, pass, fail, error, notchecked, unknown,
		score) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`, row...)
	s.exec(`DELETE FROM ciscat_results WHERE scan_id <> ?1`, row[0])
	return "ok"
}
