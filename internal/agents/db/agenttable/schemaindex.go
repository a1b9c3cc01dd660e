package agenttable

import (
	"slices"

	"testudo/internal/platform/sqlitedb"
)

// Reindex replaces Wazuh's indexes and triggers with ours. Wazuh can still use the database
// afterwards. Reindex is idempotent. Call it in a transaction; v must be writable.
//
// It drops seven indexes on fim_entry that triple the cost of a write, eight that repeat
// the first column of a primary key, and an unused one on sys_services. It adds indexes for
// the synchronisation, such as on the inventory's item_id.
func Reindex(c *sqlitedb.Conn, v Version) error {
	statements := slices.Concat(dropAll("INDEX",
		"fim_full_path_index", "fim_file_index", "fim_date_index", "fim_type_full_path_index", "fim_type_file_index",
		"fim_type_full_path_checksum_index", "fim_type_file_checksum_index", "programs_id", "processes_id", "netiface_id",
		"netproto_id", "netaddr_id", "hotfix_id", "rules_id_check_index", "comp_id_check_index", "services_id",
	), createIndexes(v))
	if v.hasFindings() {
		statements = slices.Concat(statements, dropTriggers(), triggers())
	}
	return sqlitedb.ExecAll(c, statements...)
}

func dropAll(kind string, names ...string) []string {
	statements := make([]string, len(names))
	for i, name := range names {
		statements[i] = "DROP " + kind + " IF EXISTS " + name
	}
	return statements
}

// NeedsReindex reports whether the database lacks an index that [Reindex] creates.
func NeedsReindex(c *sqlitedb.Conn, v Version) (needed bool, err error) {
	var present []string
	err = sqlitedb.SelectOnce(c, "SELECT name FROM sqlite_schema WHERE type = 'index'", func(row *sqlitedb.Stmt) error {
		present = append(present, row.ColumnText(0))
		return nil
	})
	return slices.ContainsFunc(syncIndexes, func(i index) bool { return i.since <= v && !slices.Contains(present, i.name) }), err
}

// index is an SQL index and the first version that has it.
type index struct {
	since            Version
	name, definition string
}

// syncIndexes lists the indexes that the synchronisation uses to query key ranges. The
// indexes on fim_entry include the checksum, so that a check doesn't have to read the
// table.
var syncIndexes = []index{
	{Oldest, "fim_file_sync", "fim_entry (file, type, checksum)"},
	{Oldest, "fim_registry_sync", "fim_entry (type, full_path, checksum) WHERE type <> 'file'"},
	{Oldest, "programs_sync", "sys_programs (item_id)"},
	{Oldest, "ports_sync", "sys_ports (item_id)"},
	{Oldest, "netiface_sync", "sys_netiface (item_id)"},
	{Oldest, "netproto_sync", "sys_netproto (item_id)"},
	{Oldest, "netaddr_sync", "sys_netaddr (item_id)"},
	{withAccounts, "browser_extensions_sync", "sys_browser_extensions (item_id)"},
	{withAccounts, "services_sync", "sys_services (item_id)"},
}

func createIndexes(v Version) (statements []string) {
	for _, i := range syncIndexes {
		if i.since <= v {
			statements = append(statements, "CREATE INDEX IF NOT EXISTS "+i.name+" ON "+i.definition)
		}
	}
	return statements
}

func dropTriggers() []string {
	return dropAll("TRIGGER", "obsolete_vulnerabilities", "hotfix_insert", "hotfix_delete")
}

// triggers returns the triggers for the vulnerability detector. Removing a package marks
// its vulnerabilities as obsolete, and adding or removing a hotfix marks the operating
// system for a new scan. The triggers ignore unchanged rows, which agents before Wazuh 4.2
// resend with every scan.
func triggers() []string {
	isChange := func(row, table, key string) string {
		return " ON " + table + " WHEN " + row + ".checksum <> '" + scanChecksum + "' OR NOT EXISTS (SELECT 1 FROM " + table +
			" WHERE " + key + " = " + row + "." + key + " AND scan_id <> " + row + ".scan_id)"
	}
	const rescan = ` BEGIN UPDATE sys_osinfo SET triaged = 0; END`
	return []string{
		`CREATE TRIGGER obsolete_vulnerabilities AFTER DELETE` + isChange("OLD", "sys_programs", "item_id") +
			` BEGIN UPDATE vuln_cves SET status = 'OBSOLETE' WHERE reference = OLD.item_id; END`,
		`CREATE TRIGGER hotfix_insert AFTER INSERT` + isChange("NEW", "sys_hotfixes", "hotfix") + rescan,
		`CREATE TRIGGER hotfix_delete AFTER DELETE` + isChange("OLD", "sys_hotfixes", "hotfix") + rescan,
	}
}
