//go:build interop

package interop

import (
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	"zombiezen.com/go/sqlite"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// slowSyncFiles is the number of files that makes the first synchronisation take several
// seconds.
const slowSyncFiles = 600

// lossTest is a Wazuh agent with all modules that reaches a Testudo master through a
// relay.
type lossTest struct {
	*cluster
	host  *host
	relay *relay
	agent *realAgent
}

func startLossTest(t *testing.T, files int, workers ...impl) *lossTest {
	t.Helper()
	l := newLossTest(t, files, workers...)
	l.agent = l.startModules("agent", l.host, l.relay.port)
	return l
}

// newLossTest starts all but the agent. The nodes accept an agent of any release.
func newLossTest(t *testing.T, files int, workers ...impl) *lossTest {
	t.Helper()
	need.Reference.Require(t)
	t.Parallel()
	l := &lossTest{cluster: newManager(t, ours, workers...)}
	l.host = l.newHost(files)
	l.master.write("etc/testudo.yaml", "version: 4.14.7\nmetrics:\n  address: \"\"\nagentdb:\n  sql_writes: true\n")
	l.startManager()
	l.relay = newRelay(t, l.master)
	return l
}

// waitHalfway waits until the node has some of the agent's files, and fails the test if
// it has all of them.
func (l *lossTest) waitHalfway(n *node) {
	l.t.Helper()
	var rows int
	check.Within(l.t, agentTimeout, func() string {
		if rows = n.countRows("fim_entry"); rows < slowSyncFiles/8 {
			return fmt.Sprintf("%s has only %d files", n, rows)
		}
		return ""
	})
	if rows >= slowSyncFiles {
		l.t.Fatalf("%s had finished the synchronisation before the test could interrupt it", n)
	}
}

// changeHost changes the host, and waits until the agent has noticed all changes.
func (l *lossTest) changeHost() {
	l.t.Helper()
	l.agent.waitFor(0, watching)
	l.host.change()
	l.host.startProcess()
	// Wait for two scans of each kind, because the first may have begun before the change.
	scans := []string{policyScanned, filesScanned, inventoryScanned}
	before := make([]int, 0, len(scans))
	for _, line := range scans {
		before = append(before, l.agent.count(line))
	}
	for i, line := range scans {
		l.agent.waitFor(before[i]+1, line)
	}
}

// The node's tables recover after the agent's change messages are lost and its connection
// is cut.
func TestModules_ConnectionCut(t *testing.T) {
	l := startLossTest(t, 100)
	l.agent.waitMirrored(l.master, resultsBefore)
	l.relay.discard.Store(true)
	l.changeHost()
	if l.agent.differsAt(l.master, fileMirror()) == "" || l.master.policyResults() != resultsBefore {
		t.Fatal("the node knows of changes whose messages were discarded")
	}
	l.relay.moveTo(l.master)
	l.agent.waitMirrored(l.master, resultsAfter)
	l.checkLogs()
}

// The node's tables recover after the node is killed during the agent's first
// synchronisation.
func TestModules_NodeKilled(t *testing.T) {
	l := startLossTest(t, slowSyncFiles)
	l.waitHalfway(l.master)
	l.master.end(syscall.SIGKILL)
	l.startMaster()
	l.agent.waitMirrored(l.master, resultsBefore)
	l.checkLogs()
}

// The tables recover when the agent moves to a worker during its first synchronisation, and
// again when it returns to the master, whose tables are by then incomplete and out of date.
func TestModules_AgentMoves(t *testing.T) {
	l := startLossTest(t, slowSyncFiles, ours)
	second := l.workers[0]
	l.waitHalfway(l.master)
	l.relay.moveTo(second)
	l.agent.waitMirrored(second, resultsBefore)
	l.changeHost()
	l.agent.waitMirrored(second, resultsAfter)
	l.relay.moveTo(l.master)
	l.agent.waitMirrored(l.master, resultsAfter)
	l.checkLogs()
}

// The node's tables recover after rows are deleted or changed there while the agent's data
// stays the same.
func TestModules_RowsDeleted(t *testing.T) {
	l := startLossTest(t, 100)
	m := l.master
	damage := []string{
		"DELETE FROM fim_entry WHERE rowid % 7 = 0",
		"UPDATE fim_entry SET checksum = 'wrong', size = 0 WHERE rowid % 11 = 0",
		"DELETE FROM sys_programs WHERE rowid % 50 = 0",
		"DELETE FROM sys_netaddr",
		"DELETE FROM sca_check WHERE id = 2",
	}
	// settle waits until the agent's checksums have matched once. That is the hard case:
	// Wazuh would then skip the comparison for as long as they stay the same.
	settle := func() {
		t.Helper()
		l.agent.waitMirrored(m, resultsBefore)
		check.Within(t, agentTimeout, slowly(func() string {
			if m.countRows("sync_info WHERE component IN ('fim_file', 'syscollector-packages') AND last_manager_checksum <> ''") != 2 {
				return "the checksums of files and packages haven't matched"
			}
			return ""
		}))
	}

	settle()
	for _, statement := range damage {
		m.exec("agent 001 sql " + statement)
	}
	settle()

	m.stop()
	conn, err := sqlite.OpenConn(filepath.Join(m.home, "queue/db/001.db"), sqlite.OpenReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(sqlitedb.ExecAll(conn, damage...), conn.Close()); err != nil {
		t.Fatal(err)
	}
	l.startMaster()
	settle()
	l.checkLogs()
}
