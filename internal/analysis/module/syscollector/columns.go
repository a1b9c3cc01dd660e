package syscollector

import "strings"

// column maps a member of a message to a field of the event.
type column struct {
	member, field string
	format        format // used only in scans
}

// format is the type that a member of a scan's row must have. A member of another type
// counts as missing.
type format uint8

const (
	text    format = iota
	integer        // a number, without its fraction
	decimal        // a number, written with six decimals
	list           // an array of strings
)

var formats = map[string]format{"int": integer, "decimal": decimal, "list": list}

// columns parses a list of "MEMBER[=FIELD][:FORMAT]" separated by white space. A field's
// name is the prefix followed by FIELD, or else by MEMBER.
func columns(prefix, definitions string) []column {
	words := strings.Fields(definitions)
	all := make([]column, len(words))
	for i, word := range words {
		names, format, _ := strings.Cut(word, ":")
		member, field, renamed := strings.Cut(names, "=")
		if !renamed {
			field = member
		}
		all[i] = column{member, prefix + field, formats[format]}
	}
	return all
}

// deltaColumns lists the columns of each table in the order of their fields.
var deltaColumns = map[string][]column{
	"hotfixes": columns("", "hotfix"),
	"packages": columns("program.", `format name priority groups=section size vendor
		install_time version architecture multiarch source description location`),
	"processes": columns("process.", `pid name state ppid utime stime cmd argvs=args
		euser ruser suser egroup rgroup sgroup fgroup priority nice size vm_size resident
		share start_time pgrp session nlwp tgid tty processor`),
	"ports": columns("port.", `protocol local_ip local_port remote_ip remote_port
		tx_queue rx_queue inode state pid process`),
	"network_iface": columns("netinfo.iface.", `name adapter type state mtu mac tx_packets
		rx_packets tx_bytes rx_bytes tx_errors rx_errors tx_dropped rx_dropped`),
	"network_protocol": columns("netinfo.proto.", "iface type gateway dhcp metric"),
	"network_address":  columns("netinfo.addr.", "iface proto address netmask broadcast"),
	"hwinfo": columns("hardware.", `board_serial=serial cpu_name cpu_cores cpu_mhz
		ram_total ram_free ram_usage`),
	// As in Wazuh, two members have the field os.version. Rules see only the first.
	"osinfo": columns("os.", `hostname architecture os_name=name os_version=version
		os_codename=codename os_major=major os_minor=minor os_patch=patch os_build=build
		os_platform=platform sysname release version os_release
		os_display_version=display_version`),
}

// The columns of the rows in old agents' scans, in the order of the request's arguments.
var (
	portColumns = columns("port.", `protocol local_ip local_port:int remote_ip
		remote_port:int tx_queue:int rx_queue:int inode:int state PID=pid:int process`)
	programColumns = columns("program.", `format name priority group=section size:int vendor
		install_time version architecture multi-arch=multiarch source description location`)
	processColumns = columns("process.", `pid:int name state ppid:int utime:int stime:int cmd
		argvs=args:list euser ruser suser egroup rgroup sgroup fgroup priority:int nice:int
		size:int vm_size:int resident:int share:int start_time:int pgrp:int session:int
		nlwp:int tgid:int tty:int processor:int`)
	hardwareColumns = columns("hardware.", `board_serial=serial cpu_name cpu_cores:int
		cpu_MHz=cpu_mhz:decimal ram_total:decimal ram_free:decimal ram_usage:int`)
	systemColumns = columns("os.", `hostname architecture os_name=name os_version=version
		os_codename=codename os_major=major os_minor=minor os_build=build
		os_platform=platform sysname release version=release_version os_release
		os_patch=patch os_display_version=display_version`)
	interfaceColumns = columns("netinfo.iface.", `name adapter type state MTU=mtu:int MAC=mac
		tx_packets:int rx_packets:int tx_bytes:int rx_bytes:int tx_errors:int rx_errors:int
		tx_dropped:int rx_dropped:int`)
)
