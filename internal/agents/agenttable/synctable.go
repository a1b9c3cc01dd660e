package agenttable

// column maps a member of a JSON record to a table column
// (docs/protocol/agentdb-socket.md#the-actor-agent).
type column struct {
	name   string
	member string // name in the record; "" if it equals the column's name
	rule   rule
	key    bool
}

type rule int

const (
	text     rule = iota // text; an empty string becomes NULL
	plain                // text that may be empty; an absent value is inserted as ""
	integer              // integer; an absent value is inserted as 0
	positive             // integer; NULL unless greater than 0
	speed                // like positive, but keeps the fraction
	percent              // like positive, but NULL above 100
)

// fixedColumn is a column that gets a constant value, because inventory records have no
// value for it.
type fixedColumn struct {
	name  string
	value any // written on insert only
}

// syncTable describes the table for one kind of record.
type syncTable struct {
	name    string
	columns []column
	fixed   []fixedColumn
}

func texts(names ...string) []column { return columnsOf(text, names) }

func integers(names ...string) []column { return columnsOf(integer, names) }

func columnsOf(r rule, names []string) []column {
	columns := make([]column, len(names))
	for i, name := range names {
		columns[i] = column{name: name, rule: r}
	}
	return columns
}

func withChecksum(parts ...[]column) []column {
	var all []column
	for _, p := range parts {
		all = append(all, p...)
	}
	return append(all, column{name: "checksum", rule: plain})
}

// keys marks columns as the table's key. scan_id is always part of the key too.
func keys(columns ...column) []column {
	for i := range columns {
		columns[i].key = true
	}
	return columns
}

func key(name string) column { return column{name: name, rule: text, key: true} }

// tableOf returns the table that stores inventory records of the given kind, such as
// "packages".
func tableOf(kind string) (syncTable, bool) {
	t := syncTable{fixed: []fixedColumn{{"scan_id", 0}}}
	switch kind {
	case "osinfo":
		t.name = "sys_osinfo"
		t.columns = withChecksum(keys(key("os_name")), texts("scan_time", "hostname", "architecture", "os_version", "os_codename",
			"os_major", "os_minor", "os_patch", "os_build", "os_platform", "sysname", "release", "version",
			"os_release", "os_display_version"))
		t.fixed = append(t.fixed, fixedColumn{"triaged", 0}, fixedColumn{"reference", ""})
	case "hwinfo":
		t.name = "sys_hwinfo"
		t.columns = withChecksum(keys(key("board_serial")), texts("scan_time", "cpu_name"), columnsOf(positive, []string{"cpu_cores", "ram_total", "ram_free"}),
			[]column{{name: "cpu_mhz", rule: speed}, {name: "ram_usage", rule: percent}})
	case "packages":
		t.name = "sys_programs"
		t.columns = withChecksum(keys(key("name"), key("version"), key("architecture"), column{name: "format", rule: plain}, column{name: "location", rule: plain}),
			texts("scan_time", "priority", "vendor", "install_time", "multiarch", "source", "description", "item_id"),
			[]column{{name: "section", member: "groups"}}, integers("size"))
		t.fixed = append(t.fixed, fixedColumn{"triaged", 0})
	case "hotfixes":
		t.name = "sys_hotfixes"
		t.columns = withChecksum(keys(key("hotfix")), texts("scan_time"))
	case "processes":
		t.name = "sys_processes"
		t.columns = withChecksum(keys(key("pid")), texts("scan_time", "name", "state", "cmd", "argvs", "euser", "ruser", "suser", "egroup",
			"rgroup", "sgroup", "fgroup"), integers("ppid", "utime", "stime", "priority", "nice", "size", "vm_size", "resident",
			"share", "start_time", "pgrp", "session", "nlwp", "tgid", "tty", "processor"))
	case "ports":
		t.name = "sys_ports"
		t.columns = withChecksum(keys(key("protocol"), key("local_ip"), column{name: "local_port", rule: integer}, column{name: "inode", rule: integer}),
			texts("scan_time", "remote_ip", "state", "process", "item_id"), integers("remote_port", "tx_queue", "rx_queue"),
			[]column{{name: "PID", member: "pid", rule: integer}})
	default:
		return networkTable(kind, t)
	}
	return t, true
}

func networkTable(kind string, t syncTable) (syncTable, bool) {
	switch kind {
	case "network_iface":
		t.name = "sys_netiface"
		t.columns = withChecksum(keys(key("name")), texts("scan_time", "adapter", "type", "state", "mac", "item_id"), integers("mtu", "tx_packets",
			"rx_packets", "tx_bytes", "rx_bytes", "tx_errors", "rx_errors", "tx_dropped", "rx_dropped"))
	case "network_protocol":
		t.name = "sys_netproto"
		t.columns = withChecksum(keys(key("iface"), key("type")), texts("gateway", "item_id"), []column{{name: "dhcp", rule: plain}}, integers("metric"))
	case "network_address":
		t.name = "sys_netaddr"
		t.columns = withChecksum(keys(key("iface"), key("proto"), key("address")), texts("netmask", "broadcast", "item_id"))
	default:
		return t, false
	}
	return t, true
}
