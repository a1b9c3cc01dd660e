package agentdb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// firstGroupsVersion is the schema version of Wazuh 4.4. From this version on, the
// "belongs" table determines an agent's groups and their order.
const firstGroupsVersion = 4

// FileVersion is like ReadVersion for a file, which it opens read-only. It returns the
// same errors as Open, or fs.ErrNotExist.
func FileVersion(ctx context.Context, path string) (version int, err error) {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, ReadOnly: true, Setup: func(c *sqlitedb.Conn) (err error) {
		version, err = ReadVersion(c)
		return err
	}})
	if err != nil {
		return version, withAdvice(err)
	}
	return version, db.Close()
}

// openAnyVersion opens a file for an upgrade, without changing it yet.
func openAnyVersion(ctx context.Context, path string) (db *sqlitedb.DB, version int, err error) {
	db, err = sqlitedb.Open(ctx, sqlitedb.Options{
		Path: path, Existing: true, NoForeignKeys: true, Synchronous: sqlitedb.SyncFull,
		Setup: func(c *sqlitedb.Conn) (err error) {
			version, err = ReadVersion(c)
			return err
		},
	})
	return db, version, err
}

// upgradeOwnFile backs up and upgrades the store's file if it is older than BaseSchema.
// The store can't work with such a file, so a failure is an error.
func (s *Store) upgradeOwnFile(ctx context.Context) (err error) {
	db, version, err := openAnyVersion(ctx, s.o.Path)
	if errors.Is(err, fs.ErrNotExist) {
		s.suggestRestore()
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	switch {
	case version >= BaseSchema:
		return nil
	case version == noTables:
		s.suggestRestore()
		return nil
	}
	dir := s.backupOptions().Dir
	name, err := writeBackup(ctx, db, dir, tagPreUpgrade)
	if err != nil {
		return fmt.Errorf("back up %s to %s before its upgrade from version %d: %w", s.o.Path, dir, version, err)
	}
	s.log.Info("The agent database was backed up before its upgrade.", slog.String("file", backupPathPrefix+name))
	s.prune(true)
	s.hadGroupFiles = version < firstGroupsVersion
	return s.upgrade(ctx, db, version, s.wantedSchema())
}

// suggestRestore logs a warning if a master starts with an empty database although
// backups of an earlier one exist.
func (s *Store) suggestRestore() {
	if names, _ := s.Backups(); s.master.Load() && len(names) > 0 {
		s.log.Warn(fmt.Sprintf("The agent database is missing or empty, so agents have lost their groups. To get them back: 'testudo restore %s'",
			names[len(names)-1]))
	}
}

// upgrade brings a database that openAnyVersion has opened from any older version to
// the target version, in one transaction.
func (s *Store) upgrade(ctx context.Context, db *sqlitedb.DB, version, target int) error {
	dropped := 0
	err := db.Write(ctx, func(c *sqlitedb.Conn) (err error) {
		if version == BaseSchema {
			return upgradeFromBase(c)
		}
		if dropped, err = sqlitedb.Reshape(c, schema(target), convertColumn); err != nil {
			return err
		}
		if err := sqlitedb.ExecAll(c, append(firstRows(target), deleteOrphans()...)...); err != nil {
			return err
		}
		return upgradeGroups(c, version)
	})
	if err != nil {
		return fmt.Errorf("upgrade %s from version %d: %w", db.Path(), version, err)
	}
	s.log.Info("The agent database was upgraded.", slog.Int("from", version), slog.Int("to", target), slog.Int("invalid_rows", dropped))
	return nil
}

// deleteOrphans returns statements that delete the labels and memberships of agents and
// groups that don't exist. Foreign keys can't do that, because they are off during an
// upgrade.
func deleteOrphans() []string {
	return []string{
		"DELETE FROM labels WHERE id NOT IN (SELECT id FROM agent)",
		"DELETE FROM belongs WHERE id_agent NOT IN (SELECT id FROM agent) OR id_group NOT IN (SELECT id FROM `group`)",
	}
}

// convertColumn returns the SQL expression that fills a column from a table of any
// older schema version, or "" if no conversion is needed. It is a sqlitedb.Conversion.
func convertColumn(column string, old []string) string {
	has := func(name string) bool { return slices.Contains(old, name) }
	keepalive := epochOf("last_keepalive")
	status := "connection_status"
	if !has(status) { // the column was added in schema version 2
		status = "CASE WHEN id = 0 THEN 'active' WHEN last_keepalive IS NULL THEN 'never_connected' ELSE 'disconnected' END"
	}
	switch {
	case column == "agent.date_add":
		return "coalesce(" + epochOf("date_add") + ", unixepoch())"
	case column == "agent.last_keepalive":
		return fmt.Sprintf("iif(id = 0, %d, %s)", managerKeepalive, keepalive)
	case column == "agent.connection_status":
		return status
	case column == "agent.disconnection_time" && !has("disconnection_time"): // added in schema version 3
		return "iif(" + status + " = 'disconnected', coalesce(" + keepalive + ", 0), 0)"
	case column == "agent.register_ip" && !has("register_ip") && has("ip"): // early Wazuh 3.x
		return "ip"
	case column == "agent.internal_key" && has("key"): // early Wazuh 3.x
		return "key"
	case column == "belongs.priority" && !has("priority"): // added in schema version 4
		return "rowid"
	}
	return ""
}

// epochOf returns an SQL expression that converts a time column to seconds since 1970.
// Wazuh before 3.10 stored local time as text.
func epochOf(column string) string {
	return fmt.Sprintf("iif(%[1]s LIKE '%%-%%:%%', unixepoch(%[1]s, 'utc'), %[1]s)", column)
}

// AgentView lets queries read an old database without upgrading it. It returns a WITH
// clause that presents the agent table in the current schema, limited to the columns
// needed to list agents. It returns "" if the file needs no such clause.
func AgentView(c *sqlitedb.Conn) (string, error) {
	old, err := sqlitedb.Columns(c, "agent")
	if err != nil || slices.Contains(old, "connection_status") {
		return "", err
	}
	columns := []string{"id", "name", "ip", "connection_status", "node_name", "version", "group", "last_keepalive", "os_name", "os_version"}
	for i, name := range columns {
		columns[i] = cmp.Or(sqlitedb.Conversion(convertColumn).Value("agent", name, old), "NULL") + " AS `" + name + "`"
	}
	return "WITH agent AS (SELECT " + strings.Join(columns, ", ") + " FROM main.agent) ", nil
}

// upgradeGroups makes each agent's memberships, group column and group hash consistent.
func upgradeGroups(c *sqlitedb.Conn, version int) error {
	const query = "SELECT id, `group`, (SELECT group_concat(g.name ORDER BY priority) FROM belongs" +
		" JOIN `group` g ON g.id = id_group WHERE id_agent = agent.id) FROM agent WHERE id > 0 ORDER BY id"
	var all []AgentGroups
	err := sqlitedb.SelectOnce(c, query, func(st *sqlitedb.Stmt) error {
		text, memberships := st.ColumnText(1), st.ColumnText(2)
		if text == "" || version >= firstGroupsVersion && memberships != "" {
			text = memberships
		}
		all = append(all, AgentGroups{ID: agent.ID(st.ColumnInt64(0)), Groups: splitGroups(text)})
		return nil
	})
	if err != nil {
		return err
	}
	for _, a := range all {
		if err := rewriteGroups(c, a.ID, a.Groups); err != nil {
			return fmt.Errorf("groups of agent %s: %w", a.ID, err)
		}
	}
	return nil
}

// splitGroups returns the distinct names in a comma-separated list. If there are more
// than agent.MaxGroups, it keeps the last ones, because their settings take precedence.
func splitGroups(text string) (names []string) {
	for name := range strings.SplitSeq(text, ",") {
		if name = strings.TrimSpace(name); name != "" && !slices.Contains(names, name) {
			names = append(names[max(0, len(names)+1-agent.MaxGroups):], name)
		}
	}
	return names
}

// rewriteGroups sets an agent's groups and creates the missing ones. It doesn't update
// the in-memory records, so it is only for files that are being upgraded or rebuilt.
func rewriteGroups(c *sqlitedb.Conn, id agent.ID, names []string) error {
	if err := sqlitedb.Exec(c, "DELETE FROM belongs WHERE id_agent = ?1", id); err != nil {
		return err
	}
	for priority, name := range names {
		err := sqlitedb.Exec(c, insertMissingGroup, name)
		if err == nil {
			err = sqlitedb.Exec(c, "INSERT INTO belongs (id_agent, id_group, priority) SELECT ?1, id, ?2 FROM `group` WHERE name = ?3", id, priority, name)
		}
		if err != nil {
			return err
		}
	}
	text := agent.GroupsText(names)
	return sqlitedb.Exec(c, "UPDATE agent SET `group` = nullif(?2, ''), group_hash = nullif(?3, '') WHERE id = ?1", id, text, agent.GroupHash(text))
}
