package agenttable

import (
	"slices"

	"testudo/internal/platform/sqlitedb"
)

// Reindex gives a database of the current version, which Wazuh may have created, the
// indexes and triggers of [Schema]. It does nothing if the database has them already.
// Call it in a transaction. Wazuh works with both sets of indexes.
//
// Wazuh has seven indexes on fim_entry, which make a write three times as expensive as
// it needs to be, and none on the item_id by which the inventory is synchronised.
// Eight more only repeat the first column of their table's primary key.
func Reindex(c *sqlitedb.Conn) error {
	indexes := []string{
		"fim_full_path_index", "fim_file_index", "fim_date_index", "fim_type_full_path_index", "fim_type_file_index",
		"fim_type_full_path_checksum_index", "fim_type_file_checksum_index",
		"programs_id", "processes_id", "netiface_id", "netproto_id", "netaddr_id", "hotfix_id", "rules_id_check_index", "comp_id_check_index",
	}
	outdated := []string{"obsolete_vulnerabilities", "hotfix_insert", "hotfix_delete"}
	statements := make([]string, 0, len(indexes)+len(outdated))
	for _, name := range indexes {
		statements = append(statements, "DROP INDEX IF EXISTS "+name)
	}
	for _, name := range outdated {
		statements = append(statements, "DROP TRIGGER IF EXISTS "+name)
	}
	return sqlitedb.ExecAll(c, slices.Concat(statements, syncIndexes(), triggers())...)
}

// NeedsReindex reports whether the database lacks the changes of [Reindex].
func NeedsReindex(c *sqlitedb.Conn) (needed bool, err error) {
	needed = true
	err = sqlitedb.SelectOnce(c, "SELECT 1 FROM sqlite_schema WHERE name = 'fim_file_sync'", func(*sqlitedb.Stmt) error {
		needed = false
		return nil
	})
	return needed, err
}

// syncIndexes returns the indexes for the synchronisation's ranges of keys. Those on
// fim_entry include the checksum, so that a check needn't read the table.
func syncIndexes() []string {
	return []string{
		`CREATE INDEX IF NOT EXISTS fim_file_sync ON fim_entry (file, type, checksum)`,
		`CREATE INDEX IF NOT EXISTS fim_registry_sync ON fim_entry (type, full_path, checksum) WHERE type <> 'file'`,
		`CREATE INDEX IF NOT EXISTS programs_sync ON sys_programs (item_id)`,
		`CREATE INDEX IF NOT EXISTS ports_sync ON sys_ports (item_id)`,
		`CREATE INDEX IF NOT EXISTS netiface_sync ON sys_netiface (item_id)`,
		`CREATE INDEX IF NOT EXISTS netproto_sync ON sys_netproto (item_id)`,
		`CREATE INDEX IF NOT EXISTS netaddr_sync ON sys_netaddr (item_id)`,
	}
}

// triggers returns the triggers for the vulnerability detector. Removing a package marks
// its findings as obsolete, and adding or removing a hotfix marks the operating system
// for a new scan. A row that an old agent merely repeats in its next scan does neither.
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
