package syscollector

import "strings"

// column maps a member of a message to a field of the event.
type column struct {
	member, field string
	format        format // used only in scans
}

// format is the expected type of a JSON member in a scan result. A member of another type
// is treated as missing.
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
	// As in Wazuh, the members "os_version" and "version" both become the field os.version.
	// Rules see only the first.
	"osinfo": columns("os.", `hostname architecture os_name=name os_version=version
		os_codename=codename os_major=major os_minor=minor os_patch=patch os_build=build
		os_platform=platform sysname release version os_release
		os_display_version=display_version`),

	// Agents send these tables since Wazuh 4.14.
	"users": columns("user.", `user_name user_full_name user_home user_id user_uid_signed
		user_uuid user_groups user_group_id user_group_id_signed user_created user_roles
		user_shell user_type user_is_hidden user_is_remote user_last_login
		user_auth_failed_count user_auth_failed_timestamp user_password_last_change
		user_password_expiration_date user_password_hash_algorithm user_password_inactive_days
		user_password_max_days_between_changes user_password_min_days_between_changes
		user_password_status user_password_warning_days_before_expiration process_pid host_ip
		login_status login_tty login_type`),
	"groups": columns("group.", `group_id group_name group_description group_id_signed
		group_uuid group_is_hidden group_users`),
	"browser_extensions": columns("browser_extension.", `browser_name user_id package_name
		package_id package_version package_description package_vendor package_build_version
		package_path browser_profile_name browser_profile_path package_reference
		package_permissions package_type package_enabled package_visible package_autoupdate
		package_persistent package_from_webstore browser_profile_referenced package_installed
		file_hash_sha256`),
	"services": columns("service.", `service_id service_name service_description service_type
		service_state service_sub_state service_enabled service_start_type service_restart
		service_frequency service_starts_on_mount service_starts_on_path_modified
		service_starts_on_not_empty_directory service_inetd_compatibility process_pid
		process_executable process_args process_user_name process_group_name
		process_working_directory process_root_directory file_path service_address
		log_file_path error_log_file_path service_exit_code service_win32_exit_code
		service_following service_object_path service_target_ephemeral_id service_target_type
		service_target_address`),
}

// These are the columns of the scan results that old agents send, in the order of the
// database request's arguments.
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
