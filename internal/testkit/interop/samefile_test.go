//go:build interop

package interop

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// snapshot is the schema and content of a node's databases.
type snapshot struct {
	Tables    *tables
	Schema    []row
	Inventory []row
}

func (k *agentSet) snapshot(n *node) *snapshot {
	t := k.c.t
	t.Helper()
	tables, err := n.readTables()
	if err != nil {
		t.Fatal(err)
	}
	// Skip Testudo's own tables, named t_*, which wazuh-db ignores
	// (docs/internals/agentdb.md#globaldb).
	schema, err := n.rows("SELECT type, name, tbl_name, sql FROM sqlite_master WHERE substr(tbl_name, 1, 2) <> 't_' ORDER BY type, name")
	if err != nil {
		t.Fatal(err)
	}
	s := &snapshot{Tables: tables, Schema: schema}
	for _, id := range []string{"001", "002"} {
		s.Inventory = append(s.Inventory, row{id: n.exec("agent " + id + " sql SELECT * FROM sys_programs ORDER BY name, version")})
	}
	return s
}

func (k *agentSet) sameAs(before *snapshot, who string) {
	k.c.t.Helper()
	if diff := cmp.Diff(before, k.snapshot(k.c.master), cmp.AllowUnexported(tables{})); diff != "" {
		k.c.t.Errorf("%s reads something else: %s", who, short(diff))
	}
}

// change writes agent data, keep-alives, groups and inventory to the master's
// databases, and returns a snapshot.
func (k *agentSet) change(round int) *snapshot {
	k.c.t.Helper()
	all := k.ids(nil)
	k.report(round, all[round:])
	k.stayAlive(all[:round+1])
	k.assign(someGroups(all[round:], round))
	for _, id := range []string{"001", "002"} {
		k.c.master.exec("agent " + id + " dbsync packages INSERTED " + text(map[string]any{
			"scan_time": "2026/01/01 00:00:00", "name": "paket-ü", "version": strings.Repeat("1.", round) + "0", "architecture": "amd64",
			"format": "deb", "location": "", "priority": "optional", "groups": "utils", "size": 100 * round, "vendor": "someone",
			"install_time": nil, "multiarch": nil, "source": nil, "description": "packt \"ein\"", "checksum": agentKey(round), "item_id": agentKey(round),
		}))
	}
	return k.snapshot(k.c.master)
}

// embed switches a Testudo node between its embedded database and wazuh-db. Both use
// the same database files.
func (n *node) embed(embedded bool) {
	n.cluster.t.Helper()
	who := "external"
	n.dbMode = external
	if embedded {
		who, n.dbMode = "embedded", ""
	}
	settings := "metrics:\n  address: \"\"\nservices:\n  execd: external\n  listener: external\n  agentdb: " + who + "\n"
	if err := os.WriteFile(filepath.Join(n.home, "etc/testudo.yaml"), []byte(settings), 0o640); err != nil {
		n.cluster.t.Fatal(err)
	}
}

// startEmbedded starts the master with its embedded database. It waits for the ruleset,
// because a node that is stopped while it loads one warns on a busy machine.
func (c *cluster) startEmbedded() {
	c.t.Helper()
	const loaded = `Total rules enabled`
	before := c.master.count(loaded)
	c.master.embed(true)
	c.startMaster()
	c.master.waitFor(before, loaded)
}

// wazuh-db and a Testudo node take turns on the same database file, and each reads what
// the other wrote.
func TestSameFile(t *testing.T) {
	each(t, testSameFile, plan{master: ours, dbMode: external})
}

func testSameFile(t *testing.T, p plan) {
	c := newCluster(t, p)
	k := newAgentSet(c, 40)
	m := c.master
	m.startDatabase()
	k.insert(m)
	written := k.change(1)
	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		round := 2 + 2*i
		m.stopDatabase()
		c.startEmbedded()
		k.sameAs(written, "our node")
		written = k.change(round)
		m.end(signal)
		m.embed(false)
		m.startDatabase()
		k.sameAs(written, "the real daemon")
		if got := m.exec("global sql PRAGMA integrity_check"); got != `[{"integrity_check":"ok"}]` {
			t.Errorf("integrity check after %v: %s", signal, got)
		}
		written = k.change(round + 1)
	}
	m.stopDatabase()
	c.startEmbedded()
	k.sameAs(written, "our node")
	m.stop()
	c.checkLogs()
}

// A Testudo node refuses to open a database that wazuh-db has open.
func TestSameFile_InUse(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		k := newAgentSet(c, 5)
		m := c.master
		m.startDatabase()
		k.insert(m)
		before := k.change(1)
		m.embed(true)
		m.start()
		ended := m.process.ended
		select {
		case <-ended:
		case <-time.After(waitTimeout):
			t.Fatal("our node runs beside a real database daemon", m.tail())
		}
		if code := m.process.cmd.ProcessState.ExitCode(); code == 0 {
			t.Error("the node exited with code 0, want a failure")
		}
		m.process = nil
		const refusal = `global.db.* agent database is in use by another process: stop that process, or set "services.agentdb: external" to be its client`
		output, err := os.ReadFile(m.outputPath())
		if err != nil || !matches(refusal, string(output)) {
			t.Errorf("%v, %s", err, output)
		}
		c.explain(explanation{"our master", refusal, "a real database daemon runs there"})
		k.sameAs(before, "the real daemon")
		c.checkLogs()
	}, plan{master: ours, dbMode: external})
}
