package agenttable

import (
	"slices"
	"strconv"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// Version is the schema version of an agent's database, db_version in the table metadata
// (docs/internals/agentdb.md#inventories).
type Version int

// The versions that this package can write.
const (
	Oldest Version = 13
	Newest Version = 16

	// withoutFindings drops the vulnerability tables and the "triaged" columns.
	withoutFindings Version = 14
	// withIndexedInventory changes no tables, but its upgrade makes agents resend their
	// inventory; see requestResend.
	withIndexedInventory Version = 15
	// withAccounts adds users, groups, browser extensions and services.
	withAccounts Version = 16
)

// hasFindings reports whether the vulnerability detector keeps its data in this database.
func (v Version) hasFindings() bool { return v < withoutFindings }

// IsWritable reports whether [Run] works on a database of this version.
func (v Version) IsWritable() bool { return Oldest <= v && v <= Newest }

// Create sets up the tables and initial rows of schema version v in an empty database. v
// must be a writable version. Call Create in a transaction.
func Create(c *sqlitedb.Conn, v Version) error {
	if err := sqlitedb.ExecAll(c, append(OldestSchema(), FirstRows()...)...); err != nil {
		return err
	}
	return Upgrade(c, Oldest, v)
}

// Upgrade converts a database from one writable version to a later one, and installs the
// indexes of [Reindex]. It does nothing if to <= from. Call it in a transaction.
func Upgrade(c *sqlitedb.Conn, from, to Version) error {
	if to <= from {
		return nil
	}
	for v := from + 1; v <= to; v++ {
		if err := sqlitedb.ExecAll(c, upgrades[v]()...); err != nil {
			return err
		}
	}
	if err := sqlitedb.ExecAll(c, setVersion(to)); err != nil {
		return err
	}
	return Reindex(c, to)
}

// upgrades holds, for each version, the statements that upgrade from the previous one.
var upgrades = map[Version]func() []string{
	withoutFindings:      dropFindings,
	withIndexedInventory: requestResend,
	withAccounts:         addAccounts,
}

func setVersion(v Version) string {
	return `REPLACE INTO metadata (key, value) VALUES ('db_version', '` + strconv.Itoa(int(v)) + `')`
}

// dropFindings returns the statements that delete the data stored by the vulnerability
// detector of Wazuh before 4.8. They also rebuild sys_osinfo, because Wazuh inserts rows
// without naming the columns, and files from before Wazuh 4.1 have a different column
// order.
func dropFindings() []string {
	names := "scan_id, reference, " + strings.Join(systems.members, ", ")
	return append(dropTriggers(),
		`DROP TABLE IF EXISTS vuln_cves`,
		`DROP TABLE IF EXISTS vuln_metadata`,
		`CREATE TABLE before_upgrade AS SELECT `+names+` FROM sys_osinfo`,
		`DROP TABLE sys_osinfo`,
		systemTable,
		`INSERT OR IGNORE INTO sys_osinfo (`+names+`) SELECT * FROM before_upgrade`,
		`DROP TABLE before_upgrade`,
		`ALTER TABLE sys_osinfo DROP COLUMN triaged`,
		`ALTER TABLE sys_programs DROP COLUMN triaged`,
		`UPDATE OR REPLACE sys_programs SET format = coalesce(format, ''), location = coalesce(location, '')
			WHERE format IS NULL OR location IS NULL`)
}

// requestResend returns statements that make the agent resend its whole inventory at its
// next synchronisation. Wazuh 4.13 needs that to fill its indexer, and achieves it by
// emptying the tables. We only overwrite the checksums, so the rows stay readable
// meanwhile.
func requestResend() (statements []string) {
	for _, t := range tablesSince(Oldest) {
		statements = append(statements,
			`UPDATE `+t.name+` SET checksum = '`+scanChecksum+`'`,
			`REPLACE INTO sync_info (component) VALUES ('`+t.sync.name+`')`)
	}
	return statements
}

func addAccounts() (statements []string) {
	for _, t := range tablesSince(withAccounts) {
		statements = append(statements, t.definition(), `INSERT OR IGNORE INTO sync_info (component) VALUES ('`+t.sync.name+`')`)
	}
	return statements
}

// tablesSince returns the inventory tables whose first version is v, sorted by name.
func tablesSince(v Version) (list []*table) {
	for _, t := range tablesByName {
		if t.since == v {
			list = append(list, t)
		}
	}
	slices.SortFunc(list, func(a, b *table) int { return strings.Compare(a.name, b.name) })
	return list
}

// LacksTable reports whether a command for [Run] refers to an inventory table that was
// added after version v.
func (v Version) LacksTable(command string) bool {
	name, args, _ := strings.Cut(command, " ")
	if name == "dbsync" {
		name, _, _ = strings.Cut(args, " ")
	} else {
		name = strings.TrimPrefix(name, syncPrefix)
	}
	t := tablesByName[name]
	return t != nil && t.since > v
}
