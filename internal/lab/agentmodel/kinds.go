package agentmodel

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/lab/eventmix"
)

// kind describes one table of an agent. Its messages have the same JSON members as those of
// a 4.7.5 agent on Debian.
type kind struct {
	component        string
	table, keyColumn string // table and key column in the node's database
	key              func(r row) string
	attributes       func(dst []byte, r row) []byte // appends a JSON object
}

// change holds the two names for one type of change: in file events and in inventory
// events.
type change struct{ file, inventory string }

var (
	added    = change{"added", "INSERTED"}
	modified = change{"modified", "MODIFIED"}
	deleted  = change{"deleted", "DELETED"}
)

// event returns the event that reports a change. r is the row's latest version.
func (k *kind) event(c change, r row) eventmix.Event {
	if k != files {
		name := strings.TrimPrefix(k.component, "syscollector_")
		text := fmt.Appendf(k.attributes([]byte(`{"data":`), r), `,"operation":%q,"type":"dbsync_%s"}`, c.inventory, name)
		return eventmix.Event{Queue: 'd', Location: "syscollector", Text: text}
	}
	text := fmt.Appendf(nil, `{"type":"event","data":{"path":%q,"version":2,"mode":%q,"type":%q,"timestamp":%d,"attributes":`,
		k.key(r), r.pick("scheduled", "realtime", "scheduled"), c.file, r.time())
	text = k.attributes(text, r)
	if c == modified {
		r.version--
		text = k.attributes(append(text, `,"old_attributes":`...), r)
		text = append(text, `,"changed_attributes":["size","inode","mtime","md5","sha1","sha256"]`...)
	}
	return eventmix.Event{Queue: '8', Location: "syscheck", Text: append(text, "}}"...)}
}

var files = &kind{
	"fim_file", "fim_entry", "file",
	func(r row) string {
		dir := r.pick("/etc/ssl/certs/", "/usr/bin/", "/usr/sbin/", "/etc/systemd/system/multi-user.target.wants/", "/var/www/shop/vendor/src/")
		return dir + r.id()[:6] + "-" + strconv.Itoa(int(r.number))
	},
	func(dst []byte, r row) []byte {
		return fmt.Appendf(dst, `{"type":"file","size":%d,"perm":%q,"uid":"0","gid":"0","user_name":"root","group_name":"root",`+
			`"inode":%d,"mtime":%d,"hash_md5":%q,"hash_sha1":%q,"hash_sha256":%q,"checksum":%q}`,
			1+r.below(900_000), r.pick("rw-r--r--", "rwxr-xr-x"), 1+r.below(9_000_000), r.time(),
			r.digest(2, 32), r.digest(3, 40), r.digest(4, 64), r.checksum())
	},
}

// inventoryKind describes one inventory table. A row's JSON members are format, filled in
// with values(row), plus a checksum and a scan time. If keyColumn is "item_id", that member
// is added too.
func inventoryKind(name, table, keyColumn string, key func(row) string, format string, values func(row) []any) *kind {
	attributes := func(dst []byte, r row) []byte {
		dst = fmt.Appendf(append(dst, '{'), format, values(r)...)
		if keyColumn == "item_id" {
			dst = fmt.Appendf(dst, `,"item_id":%q`, key(r))
		}
		scanned := time.Unix(int64(r.time()), 0).UTC()
		return fmt.Appendf(dst, `,"checksum":%q,"scan_time":%q}`, r.checksum(), scanned.Format("2006/01/02 15:04:05"))
	}
	return &kind{"syscollector_" + name, table, keyColumn, key, attributes}
}

func (r row) pid() uint32 { return 300 + 3*r.number }

func (r row) program() string {
	return r.pick("nginx", "postgres", "php-fpm", "sshd", "python3", "java", "cron")
}

var (
	packages = inventoryKind("packages", "sys_programs", "item_id", row.id,
		`"architecture":"amd64","description":"Shared library and data files of the component %[1]s","format":"deb","groups":%[2]q,`+
			`"install_time":" ","location":" ","multiarch":"same","name":"lib%[1]s","priority":"optional","size":%[3]d,"source":%[1]q,`+
			`"vendor":"Maintainers <made-up@lists.debian.org>","version":"1.%[4]d.2-1+deb12u1"`,
		func(r row) []any {
			return []any{r.id()[:4] + strconv.Itoa(int(r.number)), r.pick("libs", "admin", "utils", "net"), r.below(20_000), r.number % 40}
		})

	processes = inventoryKind("processes", "sys_processes", "pid", func(r row) string { return strconv.Itoa(int(r.pid())) },
		`"argvs":"--config /etc/%[1]s/main.conf","cmd":"/usr/sbin/%[1]s","egroup":%[2]q,"euser":%[2]q,"fgroup":%[2]q,"name":%[1]q,`+
			`"nice":0,"nlwp":4,"pgrp":%[3]d,"pid":"%[3]d","ppid":1,"priority":20,"processor":1,"resident":%[4]d,"rgroup":%[2]q,`+
			`"ruser":%[2]q,"session":%[3]d,"sgroup":%[2]q,"share":2379,"size":194518,"start_time":%[5]d,"state":"S","stime":%[6]d,`+
			`"suser":%[2]q,"tgid":%[3]d,"tty":0,"utime":%[6]d,"vm_size":778072`,
		func(r row) []any {
			return []any{r.program(), r.pick("root", "www-data"), r.pid(), r.below(90_000), epoch, 17 * r.version}
		})

	ports = inventoryKind("ports", "sys_ports", "item_id", row.id,
		`"inode":%d,"local_ip":"10.0.0.5","local_port":%d,"pid":%d,"process":%q,"protocol":"tcp","remote_ip":"0.0.0.0",`+
			`"remote_port":0,"rx_queue":%d,"state":"listening","tx_queue":0`,
		func(r row) []any {
			return []any{20_000 + r.number, 1024 + r.number%60_000, r.pid(), r.program(), r.below(10)}
		})

	hotfixes = inventoryKind("hotfixes", "sys_hotfixes", "hotfix", func(r row) string { return fmt.Sprintf("KB%d", 5_000_000+r.number) },
		`"hotfix":"KB%d"`, func(r row) []any { return []any{5_000_000 + r.number} })

	system = inventoryKind("osinfo", "sys_osinfo", "os_name", func(row) string { return "Debian GNU/Linux" },
		`"architecture":"x86_64","hostname":"host-%d","os_codename":"bookworm","os_major":"12","os_name":"Debian GNU/Linux",`+
			`"os_platform":"debian","os_version":"12 (bookworm)","release":"6.1.0-20-amd64","sysname":"Linux",`+
			`"version":"#1 SMP PREEMPT_DYNAMIC Debian 6.1.85-1 (2024-04-11)"`,
		func(r row) []any { return []any{r.seed} })

	hardware = inventoryKind("hwinfo", "sys_hwinfo", "board_serial", row.id,
		`"board_serial":%q,"cpu_cores":4,"cpu_mhz":2597.0,"cpu_name":"AMD EPYC","ram_free":%d,"ram_total":16384000,"ram_usage":%d`,
		func(r row) []any { return []any{r.id(), 1 + r.below(16_000_000), 1 + r.below(99)} })

	networkInterface = inventoryKind("network_iface", "sys_netiface", "item_id", row.id,
		`"adapter":null,"mac":"02:00:00:00:00:01","mtu":1500,"name":"eth%[1]d","rx_bytes":%[2]d,"rx_dropped":0,"rx_errors":0,`+
			`"rx_packets":%[3]d,"state":"up","tx_bytes":%[2]d,"tx_dropped":0,"tx_errors":0,"tx_packets":%[3]d,"type":"ethernet"`,
		func(r row) []any { return []any{r.number, r.below(2_000_000_000), r.below(2_000_000)} })

	networkProtocol = inventoryKind("network_protocol", "sys_netproto", "item_id", row.id,
		`"dhcp":"enabled","gateway":"10.0.0.1","iface":"eth%d","metric":"0","type":"ipv4"`,
		func(r row) []any { return []any{r.number} })

	networkAddress = inventoryKind("network_address", "sys_netaddr", "item_id", row.id,
		`"address":"10.0.0.5","broadcast":"10.0.0.255","iface":"eth%d","netmask":"255.255.255.0","proto":0`,
		func(r row) []any { return []any{r.number} })
)

// listeningSockets is the number of rows in a table of sockets that aren't connections.
const listeningSockets = 8

// These tables are those of an agent of 4.14, which also reports its connections among the ports.
var (
	sockets = inventoryKind("ports", ports.table, ports.keyColumn, row.id,
		`"inode":%d,"local_ip":"10.0.0.5","local_port":%d,"pid":%d,"process":%q,"protocol":"tcp","rx_queue":%d,"tx_queue":0,%s`,
		func(r row) []any {
			peer := `"remote_ip":"10.0.0.9","remote_port":5432,"state":"established"`
			if r.number <= listeningSockets {
				peer = `"remote_ip":"0.0.0.0","remote_port":0,"state":"listening"`
			}
			return []any{20_000 + r.number, 1024 + r.number%60_000, r.pid(), r.program(), r.below(10), peer}
		})

	users = inventoryKind("users", "sys_users", "user_name", row.account,
		`"host_ip":"10.0.0.5","login_status":0,"process_pid":0,"user_auth_failed_count":0,"user_auth_failed_timestamp":0.0,`+
			`"user_created":0.0,"user_full_name":%[1]q,"user_group_id":%[2]d,"user_group_id_signed":%[2]d,"user_groups":%[1]q,`+
			`"user_home":"/var/lib/%[1]s","user_id":%[2]d,"user_is_hidden":0,"user_is_remote":1,"user_last_login":0,"user_name":%[1]q,`+
			`"user_password_max_days_between_changes":99999,"user_password_status":"locked","user_shell":"/usr/sbin/nologin",`+
			`"user_uid_signed":%[2]d`,
		func(r row) []any { return []any{r.account(), 100 + r.number} })

	groups = inventoryKind("groups", "sys_groups", "group_name", row.account,
		`"group_id":%[2]d,"group_id_signed":%[2]d,"group_is_hidden":0,"group_name":%[1]q,"group_users":%[1]q`,
		func(r row) []any { return []any{r.account(), 100 + r.number} })

	services = inventoryKind("services", "sys_services", "item_id", row.id,
		`"file_path":"/lib/systemd/system/%[1]s.service","process_executable":"/lib/systemd/system/%[1]s.service",`+
			`"service_description":"The service %[1]s","service_enabled":"enabled","service_id":%[1]q,"service_name":%[1]q,`+
			`"service_object_path":"/org/freedesktop/systemd1/unit/%[1]s_2eservice","service_state":"active",`+
			`"service_sub_state":"running","service_target_address":"/","service_target_ephemeral_id":0`,
		func(r row) []any { return []any{r.account()} })

	// A server has no browser, so this table only ever is empty.
	browserExtensions = inventoryKind("browser_extensions", "sys_browser_extensions", "item_id", row.id,
		`"package_name":%q`, func(r row) []any { return []any{r.account()} })
)

func (r row) account() string { return r.program() + strconv.Itoa(int(r.number)) }
