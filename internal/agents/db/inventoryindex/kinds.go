package inventoryindex

import (
	"slices"
	"strings"
)

// kind describes one index, and the table of an agent's database that fills it.
type kind struct {
	name   string // part of the index's name
	table  string
	key    string  // SQL expression; a document's id is AGENT_KEY
	fields []field // sorted by path
}

// field is a field of a document.
type field struct {
	path   string
	column string // SQL expression; empty if only the mapping has the field
	*fieldType
}

// kindSet has bit i set for kinds[i].
type kindSet uint16

const (
	// findingsAt is the position of findingsKind in kinds.
	findingsAt = len(kinds) - 1

	findingsBit kindSet = 1 << findingsAt
	tableKinds          = findingsBit - 1
	allKinds            = tableKinds | findingsBit
)

func (s kindSet) has(i int) bool { return s&(1<<i) != 0 }

// common are the fields of every table's documents. Their columns are the members of an [origin].
var common = slices.Concat(
	fields(keyword, `agent.id=?1 agent.name=?2 agent.version=?3 agent.host.architecture=
		wazuh.cluster.name=?5 wazuh.cluster.node=?6 wazuh.schema.version='1.0'`),
	fields(address, "agent.host.ip=nullif(?4,'any')"))

const serialNumber = "coalesce(nullif(board_serial,''),'unknown')"

// kinds has the names, types and units that Wazuh's dashboard expects.
var kinds = [...]kind{
	newKind("system", "sys_osinfo", "os_name",
		fields(keyword, `host.architecture=architecture host.hostname=hostname host.os.name=os_name host.os.version=os_version
			host.os.codename=os_codename host.os.platform=os_platform host.os.kernel.name=sysname host.os.kernel.release=release
			host.os.kernel.version=version host.os.build= host.os.distribution.release= host.os.full= host.os.major=
			host.os.minor= host.os.patch= host.os.type=`)),

	newKind("hardware", "sys_hwinfo", serialNumber,
		fields(keyword, "host.serial_number="+serialNumber+" host.cpu.name=cpu_name"), fields(short, "host.cpu.cores=cpu_cores"),
		fields(long, `host.cpu.speed=cpu_mhz|0 host.memory.total=ram_total*1024 host.memory.free=ram_free*1024
			host.memory.used=max(ram_total-ram_free,0)*1024`),
		fields(fraction, "host.memory.usage=ram_usage/100.0")),

	newKind("packages", "sys_programs", "item_id",
		fields(keyword, `package.name=name package.version=version package.architecture=architecture package.vendor=vendor
			package.type=format package.description=description package.path=location
			package.category= package.multiarch= package.priority= package.source=`),
		fields(long, "package.size=size"), fields(date, "package.installed=install_time")),

	newKind("hotfixes", "sys_hotfixes", "hotfix", fields(keyword, "package.hotfix.name=hotfix")),

	newKind("processes", "sys_processes", "pid",
		fields(keyword, "process.name=name process.command_line=cmd process.state="), fields(keyword.list(" "), "process.args=argvs"),
		fields(wordCount, "process.args_count=argvs"), fields(date, "process.start=start_time"),
		fields(long, "process.pid=pid process.parent.pid=ppid process.stime= process.utime=")),

	newKind("ports", "sys_ports", "item_id",
		fields(keyword, "network.transport=protocol interface.state=state file.inode=inode process.name=process"),
		fields(address, "source.ip=local_ip destination.ip=remote_ip"),
		fields(long, `source.port=local_port destination.port=remote_port process.pid=pid
			host.network.egress.queue=tx_queue host.network.ingress.queue=rx_queue`)),

	newKind("interfaces", "sys_netiface", "item_id",
		fields(keyword, "interface.name=name interface.alias=adapter interface.state=state interface.type=type host.mac=mac"),
		fields(long, `interface.mtu=mtu host.network.egress.bytes=tx_bytes host.network.egress.drops=tx_dropped
			host.network.egress.errors=tx_errors host.network.egress.packets=tx_packets host.network.ingress.bytes=rx_bytes
			host.network.ingress.drops=rx_dropped host.network.ingress.errors=rx_errors host.network.ingress.packets=rx_packets`)),

	newKind("networks", "sys_netaddr", "item_id",
		fields(keyword, "interface.name=iface network.type=replace(proto,'ip','IP')"),
		fields(address, "network.ip=address network.netmask=netmask network.broadcast=broadcast"),
		fields(boolean, "network.dhcp="), fields(long, "network.metric=")),

	newKind("protocols", "sys_netproto", "item_id",
		fields(keyword, "interface.name=iface network.type=type"), fields(addresses, "network.gateway=gateway"),
		fields(boolean, "network.dhcp=(dhcp='enabled')"), fields(long, "network.metric=metric")),

	newKind("users", "sys_users", "user_name",
		fields(keyword, `user.name user.id user.uuid user.full_name user.home user.shell user.type user.password.status
			user.password.hash_algorithm login.tty login.type`),
		fields(keyword.list(":"), "user.groups"), fields(keyword.list(","), "user.roles"), fields(address.list(","), "host.ip"),
		fields(long, "user.uid_signed user.group.id_signed process.pid"), fields(unsigned, "user.group.id"),
		fields(integer, `user.auth_failures.count=user_auth_failed_count user.password.inactive_days
			user.password.max_days_between_changes user.password.min_days_between_changes user.password.warning_days_before_expiration`),
		fields(date, `user.created user.last_login user.auth_failures.timestamp=user_auth_failed_timestamp
			user.password.expiration_date user.password.last_change`),
		fields(boolean, "user.is_hidden user.is_remote login.status")),

	newKind("groups", "sys_groups", "group_name",
		fields(keyword, "group.name group.uuid"), fields(prose, "group.description"), fields(keyword.list(":"), "group.users"),
		fields(unsigned, "group.id"), fields(long, "group.id_signed"), fields(boolean, "group.is_hidden")),

	newKind("services", "sys_services", "item_id",
		fields(keyword, `service.id service.name service.description service.type service.state service.sub_state service.enabled
			service.start_type service.restart service.address service.following service.object_path service.target.address
			service.target.ephemeral_id service.target.type process.executable process.user.name process.group.name
			process.root_directory process.working_directory file.path log.file.path error.log.file.path`),
		fields(keyword.list(","), "process.args service.starts.on_not_empty_directory service.starts.on_path_modified"),
		fields(long, "process.pid service.frequency"), fields(integer, "service.exit_code service.win32_exit_code"),
		fields(boolean, "service.inetd_compatibility service.starts.on_mount")),

	newKind("browser-extensions", "sys_browser_extensions", "item_id",
		fields(keyword, `browser.name browser.profile.name browser.profile.path user.id file.hash.sha256 package.id package.name
			package.version package.build_version package.description package.vendor package.path package.reference package.type`),
		fields(keyword.list(","), "package.permissions"), fields(date, "package.installed"),
		fields(boolean, `browser.profile.referenced package.autoupdate package.enabled package.from_webstore package.persistent
			package.visible`)),

	findingsKind,
}

// fields parses a list of PATH=COLUMN. Without the equals sign, the column is the path with
// underscores for its dots.
func fields(t *fieldType, list string) (all []field) {
	for entry := range strings.FieldsSeq(list) {
		path, column, named := strings.Cut(entry, "=")
		if !named {
			column = strings.ReplaceAll(path, ".", "_")
		}
		all = append(all, field{path, column, t})
	}
	return all
}

// newKind returns a kind with the common fields and its own.
func newKind(name, table, key string, own ...[]field) kind {
	return kind{name, table, key, sorted(slices.Concat(own...), common)}
}

// sorted joins lists of fields, and sorts them by path.
func sorted(lists ...[]field) []field {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b field) int { return strings.Compare(a.path, b.path) })
	return all
}
