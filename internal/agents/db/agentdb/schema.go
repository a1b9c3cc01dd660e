package agentdb

import (
	"fmt"
	"slices"
	"strconv"

	"testudo/internal/platform/sqlitedb"
)

// The schema versions that a Store supports, as stored under db_version in the "metadata"
// table (docs/internals/agentdb.md#globaldb).
const (
	BaseSchema   = 6 // Wazuh 4.7.4 to 4.12; Open always upgrades an older file
	NewestSchema = 7 // since Wazuh 4.13
)

// managerKeepalive is the last keep-alive of the manager's own row: 31 December 9999.
const managerKeepalive = 253402300799

// agentTable returns the statement that creates the agent table of a schema version.
// Clients see the text of the CHECK constraints in error messages, so don't reformat it.
func agentTable(version int) string {
	syncValues := "'synced', 'syncreq'"
	if version > BaseSchema {
		syncValues += ", 'syncreq_status', 'syncreq_keepalive'"
	}
	return "CREATE TABLE agent (" + `
	id INTEGER PRIMARY KEY,
	name TEXT NOT NULL,
	ip TEXT,
	register_ip TEXT,
	internal_key TEXT,
	os_name TEXT,
	os_version TEXT,
	os_major TEXT,
	os_minor TEXT,
	os_codename TEXT,
	os_build TEXT,
	os_platform TEXT,
	os_uname TEXT,
	os_arch TEXT,
	version TEXT,
	config_sum TEXT,
	merged_sum TEXT,
	manager_host TEXT,
	node_name TEXT DEFAULT 'unknown',
	date_add INTEGER NOT NULL,
	last_keepalive INTEGER,
	` + "`group`" + ` TEXT DEFAULT 'default',
	group_hash TEXT DEFAULT NULL,
	group_sync_status TEXT NOT NULL DEFAULT 'synced'
		CHECK (group_sync_status IN ('synced', 'syncreq')),
	sync_status TEXT NOT NULL DEFAULT 'synced'
		CHECK (sync_status IN (` + syncValues + `)),
	connection_status TEXT NOT NULL DEFAULT 'never_connected'
		CHECK (connection_status IN ('pending', 'never_connected', 'active', 'disconnected')),
	disconnection_time INTEGER DEFAULT 0,
	group_config_status TEXT NOT NULL DEFAULT 'not synced'
		CHECK (group_config_status IN ('synced', 'not synced')),
	status_code INTEGER DEFAULT 0)`
}

// schema returns the statements that create the tables of a schema version.
func schema(version int) []string {
	return []string{
		agentTable(version),
		"CREATE INDEX agent_name ON agent (name)",
		"CREATE INDEX agent_ip ON agent (ip)",
		"CREATE INDEX agent_group_hash ON agent (group_hash)",
		`CREATE TABLE labels (
	id INTEGER REFERENCES agent (id) ON DELETE CASCADE,
	key TEXT NOT NULL,
	value TEXT NOT NULL,
	PRIMARY KEY (id, key))`,
		"CREATE TABLE info (key TEXT PRIMARY KEY, value TEXT)",
		"CREATE TABLE `group` (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, UNIQUE (name))",
		"CREATE INDEX group_name ON `group` (name)",
		"CREATE TABLE belongs (" + `
	id_agent INTEGER REFERENCES agent (id) ON DELETE CASCADE,
	id_group INTEGER REFERENCES ` + "`group`" + ` (id) ON DELETE CASCADE,
	priority INTEGER NOT NULL DEFAULT 0,
	UNIQUE (id_agent, priority),
	PRIMARY KEY (id_agent, id_group))`,
		"CREATE INDEX belongs_id_agent ON belongs (id_agent)",
		"CREATE INDEX belongs_id_group ON belongs (id_group)",
		"CREATE TABLE metadata (key TEXT PRIMARY KEY, value TEXT)",
	}
}

// setVersion returns the statement that stores the schema version.
func setVersion(version int) string {
	return "REPLACE INTO metadata (key, value) VALUES ('db_version', '" + strconv.Itoa(version) + "')"
}

// firstRows returns the statements that insert the initial rows of a database.
func firstRows(version int) []string {
	return []string{
		setVersion(version),
		"INSERT OR IGNORE INTO info (key, value) VALUES ('openssl_support', 'yes')",
		`INSERT OR IGNORE INTO agent (id, name, ip, register_ip, date_add, last_keepalive, ` + "`group`" + `, connection_status)
	VALUES (0, 'localhost', '127.0.0.1', '127.0.0.1', unixepoch(), ` + fmt.Sprint(managerKeepalive) + `, NULL, 'active')`,
	}
}

// provisionalTable creates the table that stores the provisional agents, which
// were found in client.keys before enrolment inserted them. Wazuh ignores this table.
// If Wazuh deletes an agent, the foreign key deletes the agent's row here too.
const provisionalTable = "CREATE TABLE IF NOT EXISTS t_foreseen" +
	" (id INTEGER PRIMARY KEY REFERENCES agent (id) ON DELETE CASCADE, since INTEGER NOT NULL)"

// noTables is the schema version that ReadVersion returns for an empty file.
const noTables = -1

// setUp creates the given schema in an empty file, and checks the schema version of any
// other.
func setUp(c *sqlitedb.Conn, version int) error {
	if found, err := ReadVersion(c); err != nil || found != noTables {
		return err
	}
	if err := sqlitedb.ExecAll(c, append(schema(version), firstRows(version)...)...); err != nil {
		return fmt.Errorf("create the tables: %w", err)
	}
	return nil
}

// ReadVersion returns a database's schema version: 0 for Wazuh before 4.0, which stored
// none, and -1 for an empty file. It returns ErrNewSchema or ErrNotAgents for a
// database that Testudo can't use.
func ReadVersion(c *sqlitedb.Conn) (version int, err error) {
	tables, err := sqlitedb.Tables(c)
	switch {
	case err != nil || len(tables) == 0:
		return noTables, err
	case !slices.Contains(tables, "agent"):
		return 0, ErrNotAgents
	case !slices.Contains(tables, "metadata"):
		return 0, nil
	}
	err = sqlitedb.Select(c, "SELECT value FROM metadata WHERE key = 'db_version'", func(s *sqlitedb.Stmt) error {
		version = max(0, s.ColumnInt(0))
		return nil
	})
	if version > NewestSchema {
		err = fmt.Errorf("%w: it has version %d, and Testudo reads versions up to %d", ErrNewSchema, version, NewestSchema)
	}
	return version, err
}
