package bench

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/sqlitedb"
)

const (
	// seedGroups is the number of groups besides "default".
	seedGroups = 50
	// seedNode is the node that the generated agents initially report to.
	seedNode = "worker1"
)

// allowBulkSQL edits a new node's testudo.yaml so that a benchmark can update all
// agents with one SQL statement.
func allowBulkSQL() *strings.Replacer {
	return strings.NewReplacer("#sql_writes: false", "sql_writes: true", "#query_time: 1m", "query_time: 10m")
}

func seedGroup(i int) string { return fmt.Sprintf("bench-%02d", i%seedGroups) }

// seedAgents returns a localcluster.Options.Prepare that gives all nodes the same agents:
// keys, groups and database rows. It generates them for the master and copies them to
// the workers.
func seedAgents(ctx context.Context, agents int) func(*localcluster.Node) error {
	var master string
	return func(n *localcluster.Node) error {
		if err := seedSettings(n.Home); err != nil {
			return err
		}
		keys, database := filepath.Join(n.Home, layout.Keys), filepath.Join(n.Home, layout.GlobalDB)
		if n.Role != "master" {
			return errors.Join(copyFile(filepath.Join(master, layout.Keys), keys), copyFile(filepath.Join(master, layout.GlobalDB), database))
		}
		master = n.Home
		if err := writeSeedKeys(keys, agents); err != nil {
			return err
		}
		return seedDatabase(ctx, database, agents)
	}
}

// withFleet creates a cluster, passes it to run without starting it, and then removes
// it.
func withFleet(ctx context.Context, o localcluster.Options, run func(context.Context, *localcluster.Cluster) error) error {
	f, err := localcluster.New(ctx, o)
	if err != nil {
		return err
	}
	return errors.Join(run(ctx, f), f.Close())
}

// seedSettings adapts the testudo.yaml of the node in dir and creates the group
// directories.
func seedSettings(dir string) error {
	if err := rewrite(filepath.Join(dir, layout.Settings), allowBulkSQL()); err != nil {
		return err
	}
	return makeGroups(dir, seedGroups, seedGroup)
}

// makeGroups creates the directories of count groups in the node's home dir.
func makeGroups(dir string, count int, name func(i int) string) error {
	for i := range count {
		group := filepath.Join(dir, layout.SharedDir, name(i))
		if err := os.MkdirAll(group, 0o770); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(group, "agent.conf"), []byte("<agent_config>\n</agent_config>\n"), 0o660); err != nil {
			return err
		}
	}
	return nil
}

func copyFile(from, to string) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// seedKey returns the secret of a generated agent. It compresses as badly as a real one.
func seedKey(id int) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(strconv.Itoa(id)))) }

func writeSeedKeys(path string, agents int) error {
	return writeAgentLines(path, agents, seedKey)
}

// writeAgentLines writes the line "ID NAME any TEXT" for each generated agent.
func writeAgentLines(path string, agents int, text func(id int) string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(file, 1<<20)
	for id := 1; id <= agents; id++ {
		fmt.Fprintf(out, "%03d agent-%d any %s\n", id, id, text(id))
	}
	return errors.Join(out.Flush(), file.Close())
}

// createDatabase creates an agent database that has only the schema.
func createDatabase(ctx context.Context, path string) error {
	store, err := agentdb.Open(ctx, agentdb.Options{Path: path, Master: true})
	if err != nil {
		return err
	}
	return store.Close()
}

// seedDatabase creates an agent database in which each agent has two groups.
func seedDatabase(ctx context.Context, path string, agents int) error {
	if err := createDatabase(ctx, path); err != nil {
		return err
	}
	return fillDatabase(ctx, path, agents, func(id int) seedRow {
		row := seedRow{node: seedNode, status: "active", version: "Wazuh v4.7.5", inDefault: true}
		if id%20 == 0 {
			row.status, row.version = "disconnected", "Wazuh v4.7.4"
		}
		return row
	})
}

// seedRow is the state of a generated agent.
type seedRow struct {
	node, status, version string
	inDefault             bool // the agent is in "default" as well as in its seedGroup
}

// fillDatabase inserts groups and agents into an existing agent database.
func fillDatabase(ctx context.Context, path string, agents int, rowOf func(id int) seedRow) (err error) {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{
		Path: path, Rollback: true, Setup: func(*sqlitedb.Conn) error { return nil }, // the schema exists
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return db.Write(ctx, func(c *sqlitedb.Conn) error {
		if err := fillGroups(c); err != nil {
			return err
		}
		return fillAgents(c, agents, rowOf)
	})
}

// fillGroups inserts the groups: "default" gets id 1, bench-00 id 2, and so on.
func fillGroups(c *sqlitedb.Conn) error {
	if err := sqlitedb.Exec(c, `DELETE FROM "group"`); err != nil {
		return err
	}
	if err := sqlitedb.Exec(c, `INSERT INTO "group" (id, name) VALUES (1, ?1)`, agent.DefaultGroup); err != nil {
		return err
	}
	for i := range seedGroups {
		if err := sqlitedb.Exec(c, `INSERT INTO "group" (id, name) VALUES (?1, ?2)`, i+2, seedGroup(i)); err != nil {
			return err
		}
	}
	return nil
}

const insertAgent = `INSERT INTO agent (id, name, ip, register_ip, internal_key, os_name, os_version, os_major, os_minor, os_codename,
	os_platform, os_uname, os_arch, version, config_sum, merged_sum, manager_host, node_name, date_add, last_keepalive, "group",
	group_hash, connection_status, group_config_status, disconnection_time)
	VALUES (?1, ?2, ?3, 'any', ?4, 'Ubuntu', '22.04.4 LTS', '22', '04', 'Jammy Jellyfish', 'ubuntu', ?5, 'x86_64', ?6,
	'ab73af41699f13fdd81903b5f23d8d00', 'f10b8f2bf9e8a3d1e2d1d9e4f8a1c0b7', ?7, ?7, ?8, ?8, ?9, ?10, ?11, 'synced',
	iif(?11 = 'disconnected', ?8, 0))`

func fillAgents(c *sqlitedb.Conn, agents int, rowOf func(id int) seedRow) error {
	began := time.Now().Add(-time.Hour).Unix()
	for id := 1; id <= agents; id++ {
		name := fmt.Sprintf("agent-%d", id)
		uname := "Linux |" + name + " |5.15.0-105-generic |#115-Ubuntu SMP Mon Apr 15 09:52:04 UTC 2024 |x86_64"
		row := rowOf(id)
		names, belongs := []string{seedGroup(id)}, `INSERT INTO belongs (id_agent, id_group, priority) VALUES (?1, ?2, 0)`
		if row.inDefault {
			names, belongs = []string{agent.DefaultGroup, seedGroup(id)}, `INSERT INTO belongs (id_agent, id_group, priority) VALUES (?1, 1, 0), (?1, ?2, 1)`
		}
		groups := agent.GroupsText(names)
		err := sqlitedb.Exec(c, insertAgent, id, name, fmt.Sprintf("10.%d.%d.%d", id>>16&255, id>>8&255, id&255), seedKey(id), uname, row.version,
			row.node, began, groups, agent.GroupHash(groups), row.status)
		if err == nil {
			err = sqlitedb.Exec(c, belongs, id, id%seedGroups+2)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
