package agenttable

import (
	"slices"
	"strconv"
	"strings"
)

// column is a column of an inventory table that the agent fills.
type column struct {
	name   string
	member string // name in the agent's JSON
	kind   columnKind
	key    bool // whether it is part of the primary key
}

// columnKind says how a value is converted for a column. The conversions differ between
// the commands; see changeValue, stateValue and scanValue.
type columnKind uint8

const (
	plainText    columnKind = iota
	requiredText            // text that is never NULL
	processID               // text that holds a number
	family                  // "ipv4" or "ipv6"
	familyNumber            // like family, but a row sent with save2 has the number 0 for IPv4

	count    // an integer that isn't negative
	signed   // any integer
	natural  // an integer; NULL if it is missing or negative
	nonZero  // an integer above 0; required in a dbsync command
	positive // an integer; NULL unless above 0
	percent  // like positive, but NULL above 100
	fraction // like positive, but not rounded to an integer
)

func (k columnKind) isText() bool { return k < count }

// maxColumns is the largest number of parameters of a statement on an inventory table.
const maxColumns = 36

// table is an inventory table. Its statements take the values of columns as their
// parameters.
type table struct {
	name    string
	since   Version  // the first version that has the table
	columns []column // in the order in which old agents send them in a scan; the last is the checksum
	members []string // the JSON member name of each column
	sync    *component

	upsert, update, remove string // statements that apply an agent's row changes; see runDBSync
	removeOlder            string // deletes the rows with this sync key, except the one inserted last
	insert, replace        string // statements whose extra parameter is the scan id
	removeOtherScans       string // takes only the scan id
}

// The inventory tables. A star marks the columns of the primary key.
var (
	systems = newTable(Oldest, "sys_osinfo", "osinfo", "os_name",
		columns(plainText, `scan_time hostname architecture os_name* os_version os_codename os_major os_minor os_build
			os_platform sysname release version os_release os_patch os_display_version`))

	hardware = newTable(Oldest, "sys_hwinfo", "hwinfo", "board_serial",
		columns(plainText, "scan_time board_serial* cpu_name"), columns(positive, "cpu_cores"), columns(fraction, "cpu_mhz"),
		columns(positive, "ram_total ram_free"), columns(percent, "ram_usage"))

	packages = newTable(Oldest, "sys_programs", "packages", "item_id",
		columns(plainText, "scan_time"), columns(requiredText, "format*"), columns(plainText, "name* priority"),
		[]column{{name: "section", member: "groups"}}, columns(count, "size"),
		columns(plainText, "vendor install_time version* architecture* multiarch source description"),
		columns(requiredText, "location*"), columns(plainText, "item_id"))

	hotfixes = newTable(Oldest, "sys_hotfixes", "hotfixes", "hotfix", columns(plainText, "scan_time hotfix*"))

	processes = newTable(Oldest, "sys_processes", "processes", "pid",
		columns(plainText, "scan_time"), columns(processID, "pid*"), columns(plainText, "name state"),
		columns(count, "ppid utime stime"), columns(plainText, "cmd argvs euser ruser suser egroup rgroup sgroup fgroup"),
		columns(count, "priority"), columns(signed, "nice"),
		columns(count, "size vm_size resident share start_time pgrp session nlwp tgid tty processor"))

	ports = newTable(Oldest, "sys_ports", "ports", "item_id",
		columns(plainText, "scan_time protocol* local_ip*"), columns(count, "local_port*"), columns(plainText, "remote_ip"),
		columns(count, "remote_port tx_queue rx_queue inode*"), columns(plainText, "state"), columns(count, "pid"),
		columns(plainText, "process item_id"))

	interfaces = newTable(Oldest, "sys_netiface", "netinfo", "item_id",
		columns(plainText, "scan_time name* adapter type state"), columns(nonZero, "mtu"), columns(plainText, "mac"),
		columns(count, "tx_packets rx_packets tx_bytes rx_bytes tx_errors rx_errors tx_dropped rx_dropped"),
		columns(plainText, "item_id"))

	protocols = newTable(Oldest, "sys_netproto", "netproto", "item_id",
		columns(plainText, "iface*"), columns(family, "type*"), columns(plainText, "gateway"),
		columns(requiredText, "dhcp"), columns(count, "metric"), columns(plainText, "item_id"))

	addresses = newTable(Oldest, "sys_netaddr", "netaddress", "item_id",
		columns(plainText, "iface*"), columns(familyNumber, "proto*"), columns(plainText, "address* netmask broadcast item_id"))

	// triagedPackages is used instead of packages in schema versions that store
	// vulnerabilities. Its inserts also set the column "triaged".
	triagedPackages = packages.withInserts(", triaged", ", 0")
)

// tableFor returns the variant of t that matches the schema version of the session's
// database, or nil if that version lacks the table.
func (s *session) tableFor(t *table) *table {
	switch {
	case t == nil || t.since > s.version:
		return nil
	case t == packages && s.version.hasFindings():
		return triagedPackages
	}
	return t
}

// columns returns columns of one kind, given their names separated by white space.
func columns(kind columnKind, names string) (list []column) {
	for name := range strings.FieldsSeq(names) {
		name, key := strings.CutSuffix(name, "*")
		list = append(list, column{name: name, member: name, kind: kind, key: key})
	}
	return list
}

// newTable builds the statements for a table. componentName is its name in sync_info
// without the prefix, and syncKey is the column by which the agent synchronises it.
func newTable(since Version, name, componentName, syncKey string, groups ...[]column) *table {
	t := &table{name: name, since: since}
	for _, group := range groups {
		t.columns = append(t.columns, group...)
	}
	t.columns = append(t.columns, columns(requiredText, "checksum")...)

	// Restrict the statements to scan id 0, which current agents use. This lets SQLite use
	// the primary key if that begins with scan_id, as in all tables of version Oldest
	// except sys_ports.
	scope := "scan_id = 0"
	if name == "sys_ports" || since > Oldest {
		scope = "TRUE"
	}
	where := " WHERE " + scope
	for i, c := range t.columns {
		t.members = append(t.members, c.member)
		if c.key {
			where += " AND " + c.name + " IS " + c.kind.withDefault(parameter(i))
		}
	}
	t.update = "UPDATE " + name + t.assignments() + where
	t.remove = "DELETE FROM " + name + where
	t.removeOlder = "DELETE FROM " + name + " WHERE " + syncKey + " = " + parameter(slices.Index(t.members, syncKey)) +
		" AND rowid <> last_insert_rowid()"
	t.removeOtherScans = "DELETE FROM " + name + " WHERE scan_id <> ?1"
	if syncKey == "item_id" { // item_id has its own index, so the scan id needn't be restricted
		scope = "TRUE"
	}
	t.sync = inventoryComponent("syscollector-"+componentName, name, scope, syncKey)
	return t.withInserts("", "")
}

// parameter returns the SQL parameter for the column with index i.
func parameter(i int) string { return "?" + strconv.Itoa(i+1) }

// assignments returns the SET clause for all columns outside the primary key.
func (t *table) assignments() string {
	var list []string
	for i, c := range t.columns {
		if !c.key {
			list = append(list, c.name+" = "+parameter(i))
		}
	}
	return " SET " + strings.Join(list, ", ")
}

// withInserts returns a copy of t with the statements that insert a row. They append
// extraNames to the list of columns, and extraValues to the list of values.
func (t *table) withInserts(extraNames, extraValues string) *table {
	n := len(t.columns)
	names, params, defaulted := make([]string, n), make([]string, n), make([]string, n)
	for i, c := range t.columns {
		names[i], params[i], defaulted[i] = c.name, parameter(i), c.kind.withDefault(parameter(i))
	}
	into := func(values []string, scanID string) string {
		return " INTO " + t.name + " (" + strings.Join(names, ", ") + ", scan_id" + extraNames + ") VALUES (" +
			strings.Join(values, ", ") + ", " + scanID + extraValues + ")"
	}
	clone := *t
	clone.upsert = "INSERT" + into(defaulted, "0") + " ON CONFLICT DO UPDATE" + t.assignments()
	clone.insert = "INSERT" + into(params, "?")
	clone.replace = "REPLACE" + into(params, "?")
	return &clone
}

// withDefault returns the SQL expression for a parameter in a new row. Depending on the
// kind of column, the expression replaces NULL with an empty string or 0.
func (k columnKind) withDefault(param string) string {
	switch k {
	case requiredText:
		return "coalesce(" + param + ", '')"
	case count, signed, nonZero:
		return "coalesce(" + param + ", 0)"
	}
	return param
}

// hasNullKey reports whether a column of the primary key is NULL in row. SQLite treats
// all NULLs as distinct, so the primary key doesn't prevent duplicates of such a row.
func (t *table) hasNullKey(row []value) bool {
	for i := range t.columns {
		if t.columns[i].key && row[i].isNull() {
			return true
		}
	}
	return false
}

// limit returns n for a numeric column of kind k, or NULL if n is out of its range.
func (k columnKind) limit(n int64) value {
	if k == signed || (k == count || k == natural) && n == 0 || n > 0 && (k != percent || n <= 100) {
		return integer(n)
	}
	return value{}
}

// positiveFloat returns f, or NULL unless f is above 0.
func positiveFloat(f float64) value {
	if f > 0 {
		return float(f)
	}
	return value{}
}
