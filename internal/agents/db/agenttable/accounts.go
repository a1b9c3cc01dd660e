package agenttable

import (
	"slices"
	"strings"
)

// The inventory tables that schema version withAccounts adds. Their columns must keep this
// order, because Wazuh inserts rows without naming the columns.
var (
	users = newTable(withAccounts, "sys_users", "users", "user_name",
		columns(plainText, "scan_time user_name* user_full_name user_home"),
		columns(natural, "user_id"), columns(signed, "user_uid_signed"), columns(plainText, "user_uuid user_groups"),
		columns(natural, "user_group_id"), columns(signed, "user_group_id_signed"), columns(fraction, "user_created"),
		columns(plainText, "user_roles user_shell user_type"), columns(signed, "user_is_hidden user_is_remote"),
		columns(positive, "user_last_login"), columns(natural, "user_auth_failed_count"),
		columns(fraction, "user_auth_failed_timestamp user_password_last_change"),
		columns(positive, "user_password_expiration_date"), columns(plainText, "user_password_hash_algorithm"),
		columns(natural, `user_password_inactive_days user_password_max_days_between_changes
			user_password_min_days_between_changes`),
		columns(plainText, "user_password_status"), columns(natural, "user_password_warning_days_before_expiration process_pid"),
		columns(plainText, "host_ip"), columns(signed, "login_status"), columns(plainText, "login_tty login_type"))

	userGroups = newTable(withAccounts, "sys_groups", "groups", "group_name",
		columns(plainText, "scan_time"), columns(natural, "group_id"), columns(plainText, "group_name* group_description"),
		columns(signed, "group_id_signed"), columns(plainText, "group_uuid"), columns(signed, "group_is_hidden"),
		columns(plainText, "group_users"))

	extensions = newTable(withAccounts, "sys_browser_extensions", "browser-extensions", "item_id",
		columns(plainText, `scan_time browser_name* user_id* package_name* package_id package_version* package_description
			package_vendor package_build_version package_path browser_profile_name browser_profile_path* package_reference
			package_permissions package_type`),
		columns(signed, `package_enabled package_visible package_autoupdate package_persistent package_from_webstore
			browser_profile_referenced`),
		columns(plainText, "package_installed file_hash_sha256 item_id"))

	services = newTable(withAccounts, "sys_services", "services", "item_id",
		columns(plainText, `scan_time service_id* service_name service_description service_type service_state
			service_sub_state service_enabled service_start_type service_restart`),
		columns(natural, "service_frequency"), columns(signed, "service_starts_on_mount"),
		columns(plainText, "service_starts_on_path_modified service_starts_on_not_empty_directory"),
		columns(signed, "service_inetd_compatibility"), columns(natural, "process_pid"),
		columns(plainText, `process_executable process_args process_user_name process_group_name process_working_directory
			process_root_directory file_path* service_address log_file_path error_log_file_path`),
		columns(natural, "service_exit_code service_win32_exit_code"), columns(plainText, "service_following service_object_path"),
		columns(natural, "service_target_ephemeral_id"), columns(plainText, "service_target_type service_target_address item_id"))
)

// definition returns the CREATE statement for one of the tables above.
func (t *table) definition() string {
	parts := []string{"scan_id INTEGER"}
	var key []string
	for _, c := range t.columns {
		switch {
		case c.name == "item_id": // skip it here: in Wazuh's schema it comes after the checksum
		case c.name == "checksum":
			parts = append(parts, "checksum TEXT NOT NULL CHECK (checksum <> '')")
		case c.kind.isText():
			parts = append(parts, c.name+" TEXT")
		case c.kind == fraction:
			parts = append(parts, c.name+" REAL")
		default:
			parts = append(parts, c.name+" INTEGER")
		}
		if c.key {
			key = append(key, c.name)
		}
	}
	if slices.Contains(t.members, "item_id") {
		parts = append(parts, "item_id TEXT")
	}
	return "CREATE TABLE IF NOT EXISTS " + t.name + " (" + strings.Join(parts, ", ") + ", PRIMARY KEY (" + strings.Join(key, ", ") + "))"
}
