//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	"zombiezen.com/go/sqlite"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// mirror pairs a manager's table with the table in the agent's own database that it must
// equal.
type mirror struct {
	table   string // the manager's table
	file    string // the agent's database
	source  string // the agent's table
	columns string // the agent's columns, renamed to match the manager's
}

// The agent's own databases.
const (
	fileDatabase      = "queue/fim/db/fim.db"
	inventoryDatabase = "queue/syscollector/db/local.db"
)

func fileMirror() mirror {
	return mirror{"fim_entry", fileDatabase, "file_entry", "path AS full_path, size, perm, uid, gid, user_name AS uname, " +
		"group_name AS gname, hash_md5 AS md5, hash_sha1 AS sha1, hash_sha256 AS sha256, mtime, inode, checksum"}
}

func mirrors() []mirror {
	return []mirror{
		fileMirror(),
		{"sys_osinfo", inventoryDatabase, "dbsync_osinfo", "hostname, architecture, os_name, os_version, os_codename, os_major, " +
			"os_minor, os_patch, os_build, os_platform, sysname, release, version, os_release, checksum"},
		{"sys_hwinfo", inventoryDatabase, "dbsync_hwinfo", "cpu_name, cpu_cores, ram_total, ram_free, ram_usage, checksum"},
		{"sys_programs", inventoryDatabase, "dbsync_packages", "name, version, vendor, install_time, location, architecture, " +
			"groups AS section, description, size, priority, multiarch, source, format, checksum, item_id"},
		{"sys_processes", inventoryDatabase, "dbsync_processes", "pid, name, state, ppid, utime, stime, cmd, argvs, euser, ruser, " +
			"suser, egroup, rgroup, sgroup, fgroup, priority, nice, size, vm_size, resident, share, start_time, pgrp, session, " +
			"nlwp, tgid, tty, processor, checksum"},
		{"sys_ports", inventoryDatabase, "dbsync_ports", "protocol, local_ip, local_port, remote_ip, remote_port, tx_queue, " +
			"rx_queue, inode, state, pid AS PID, process, checksum, item_id"},
		{"sys_netiface", inventoryDatabase, "dbsync_network_iface", "name, adapter, type, state, mtu, mac, tx_packets, " +
			"rx_packets, tx_bytes, rx_bytes, tx_errors, rx_errors, tx_dropped, rx_dropped, checksum, item_id"},
		{"sys_netproto", inventoryDatabase, "dbsync_network_protocol", "iface, type, gateway, dhcp, checksum, item_id"},
		{"sys_netaddr", inventoryDatabase, "dbsync_network_address", "iface, iif(proto = 0, 'ipv4', 'ipv6') AS proto, address, " +
			"netmask, broadcast, checksum, item_id"},
	}
}

// queryAgent returns the result of a query on the node's database of the agent 001.
func (n *node) queryAgent(query string) ([]row, error) {
	c, err := n.dialDatabase()
	if err != nil {
		return nil, err
	}
	defer c.conn.Close()
	const atATime = 50 // an answer longer than 64 KiB would be cut
	var all []row
	for {
		payload, err := c.exec(fmt.Sprintf("agent 001 sql %s LIMIT %d OFFSET %d", query, atATime, len(all)))
		if err != nil {
			return nil, err
		}
		var page []row
		if err := json.Unmarshal([]byte(payload), &page); err != nil {
			return nil, fmt.Errorf("%s: %w", query, err)
		}
		all = append(all, page...)
		if len(page) < atATime {
			return all, nil
		}
	}
}

// countRows returns the number of the agent's rows in a table, which may be followed by
// a WHERE clause. It returns 0 if the node can't answer.
func (n *node) countRows(table string) int {
	rows, err := n.queryAgent("SELECT count(*) AS n FROM " + table)
	if err != nil {
		return 0
	}
	return number(rows[0]["n"])
}

// ownRows returns the agent's side of a mirror, as of the agent's last scan. It reads a
// copy of the database, because a reader's lock would make the agent's commits fail.
func (a *realAgent) ownRows(m mirror) (rows []row, err error) {
	path := a.home + ".copy.db"
	if err := os.WriteFile(path, []byte(a.read(m.file)), 0o600); err != nil {
		return nil, err
	}
	conn, err := sqlite.OpenConn(path, sqlite.OpenReadOnly)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	// Select only the rows that the last scan marked as seen. The agent deletes the others
	// only after it has committed the scan.
	query := "SELECT " + m.columns + " FROM " + m.source + " WHERE db_status_field_dm = 1"
	err = sqlitedb.SelectOnce(conn, query, func(s *sqlitedb.Stmt) error {
		r := row{}
		for i := range s.ColumnCount() {
			r[s.ColumnName(i)] = s.ColumnText(i)
		}
		rows = append(rows, r)
		return nil
	})
	return rows, err
}

// asText returns the given columns of each row as a line of text, in sorted order. NULL,
// empty and blank values look the same, because agents leave them out of some messages.
func asText(rows []row, columns []string) []string {
	lines := make([]string, 0, len(rows))
	for _, r := range rows {
		var line strings.Builder
		for _, column := range columns {
			value, _ := r[column].(string)
			if f, ok := r[column].(float64); ok {
				value = strconv.FormatFloat(f, 'f', -1, 64)
			}
			fmt.Fprintf(&line, "%s=%s; ", column, strings.TrimSpace(value))
		}
		lines = append(lines, line.String())
	}
	slices.Sort(lines)
	return lines
}

// differsAt describes how a node's table differs from the agent's, or returns "". The
// agent's table must not be empty.
func (a *realAgent) differsAt(n *node, m mirror) string {
	want, err := a.ownRows(m)
	if err != nil || len(want) == 0 {
		return fmt.Sprintf("the agent has no rows in %s: %v", m.source, err)
	}
	got, err := n.queryAgent("SELECT * FROM " + m.table)
	if err != nil {
		return err.Error()
	}
	columns := slices.Sorted(maps.Keys(want[0]))
	if diff := cmp.Diff(asText(want, columns), asText(got, columns)); diff != "" {
		return fmt.Sprintf("%s of %s has %d rows, the agent %d (-agent +node):\n%s", m.table, n, len(got), len(want), short(diff))
	}
	return ""
}

// slowly wraps an expensive check for [check.Within], so that it runs once a second.
func slowly(problem func() string) func() string {
	return func() string {
		why := problem()
		if why != "" {
			<-time.After(time.Second)
		}
		return why
	}
}

// waitMirrored waits until each of the node's tables has matched the agent's at least once,
// and the node has stored the given policy results.
func (a *realAgent) waitMirrored(n *node, results string) {
	a.c.t.Helper()
	for _, m := range mirrors() {
		check.Within(a.c.t, agentTimeout, slowly(func() string { return a.differsAt(n, m) }))
	}
	check.Within(a.c.t, agentTimeout, slowly(func() string {
		if got := n.policyResults(); got != results {
			return fmt.Sprintf("%s has the policy results %q, want %q", n, got, results)
		}
		return ""
	}))
}

// The results of the policy's checks, and the numbers of passed and failed checks in its
// summary, before and after [host.change].
const (
	resultsBefore = "passed,failed,not applicable 1/1"
	resultsAfter  = "passed,passed,not applicable 2/0"
)

// policyResults returns the results that the node has stored, or the error text.
func (n *node) policyResults() string {
	rows, err := n.queryAgent("SELECT (SELECT group_concat(result) FROM (SELECT result FROM sca_check ORDER BY id)) " +
		"|| ' ' || pass || '/' || fail AS results FROM sca_scan_info")
	if err != nil || len(rows) != 1 {
		return fmt.Sprint(rows, err)
	}
	return fmt.Sprint(rows[0]["results"])
}
