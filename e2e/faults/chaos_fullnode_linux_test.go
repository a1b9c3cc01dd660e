package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

const (
	diskKiB         = 13 << 10 // size of the small file system, which must hold a new home
	roomyKiB        = 64 << 10
	fullAgents      = 60
	cannotWriteLine = "The agent database cannot be written."
	canWriteLine    = "The agent database can be written again."
)

// fillDisk uses up all free space on a file system. To free space again, the test enlarges
// the file system.
func fillDisk(t *testing.T, dir string) {
	t.Helper()
	f, err := os.OpenFile(filepath.Join(dir, "ballast"), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	block := make([]byte, 4096)
	for err == nil {
		_, err = f.Write(block)
	}
	if err := errors.Join(f.Close(), ignoreError(err, unix.ENOSPC)); err != nil {
		t.Fatal(err)
	}
}

func ignoreError(err, what error) error {
	if errors.Is(err, what) {
		return nil
	}
	return err
}

// writeUntil keeps writing to a node's database until it has seen the given numbers of
// acknowledged writes (answers) and of writes refused for lack of space (refusals). Any
// further refusal is an error.
func (r *reporter) writeUntil(ctx context.Context, home string, answers, refusals int) error {
	conn, err := dialDatabase(ctx, home)
	if err != nil {
		return err
	}
	defer conn.Close()
	for ctx.Err() == nil {
		id, command, after := r.next()
		r.touched[id] = true
		err := conn.Do(ctx, command)
		refused := new(wdb.RefusedError)
		switch {
		case err == nil:
			r.acknowledge(id, after)
			answers--
		case refusals > 0 && errors.As(err, &refused) && isDiskFull(refused.Text):
			refusals--
		default:
			return fmt.Errorf("%w, to %s", err, command)
		}
		if answers <= 0 && refusals <= 0 {
			return nil
		}
	}
	return fmt.Errorf("%d answers and %d refusals still awaited: %w", answers, refusals, ctx.Err())
}

// isDiskFull reports whether an error reply from the database may be caused by a full disk.
// It also accepts the error for setting groups, because that text is the same for every
// cause, as in Wazuh.
func isDiskFull(text string) bool {
	return strings.Contains(text, "database or disk is full") || strings.Contains(text, "disk I/O error") ||
		text == "An error occurred during the set of the groups"
}

func writeAll(t *testing.T, n *localcluster.Node, clients []*reporter, answers, refusals int) {
	t.Helper()
	g, ctx := errgroup.WithContext(e2e.Within(t, time.Minute))
	for _, r := range clients {
		g.Go(func() error { return r.writeUntil(ctx, n.Home, answers, refusals) })
	}
	if err := g.Wait(); err != nil {
		t.Fatalf("%v; its log ends:\n%s", err, fullLog(n))
	}
}

// fullLog returns a node's log, without incomplete lines, followed by the node's
// standard error. Lines that the node couldn't write to its log go to standard error.
func fullLog(n *localcluster.Node) string {
	output, err := os.ReadFile(filepath.Join(filepath.Dir(n.Home), n.Name+".out"))
	if err != nil {
		return err.Error()
	}
	var log strings.Builder
	for line := range strings.Lines(e2e.LogText(n)) {
		// A line that the full disk cut off is complete in the output.
		if text, ended := strings.CutSuffix(line, "\n"); ended && !strings.Contains(string(output), text) {
			log.WriteString(line)
		}
	}
	return log.String() + string(output)
}

// When a node's disk is full, failed writes aren't acknowledged and existing data stays
// readable and intact. The node keeps running, logs the problem and recovers when space
// is available again.
func TestFull_DiskOfTheNode(t *testing.T) {
	t.Parallel()
	for _, tc := range long.Sample([]struct{ name, node, sub string }{
		{"a worker's databases", "worker1", "queue/db"},
		{"all of a worker", "worker1", "."},
		{"a master's databases", "master", "queue/db"},
		{"all of a master", "master", "."},
	}, 3) {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel() // most of the time is spent waiting
			f, n, dir := clusterWithSmallDisk(t, tc.node, tc.sub, diskKiB)
			full := &fullNode{Cluster: f, node: n, dir: dir, all: tc.sub == "."}
			full.begin(t)
			full.runFull(t)
			full.heal(t)
		})
	}
}

// fullNode is a cluster in which one node has a small disk.
type fullNode struct {
	*localcluster.Cluster
	node    *localcluster.Node
	dir     string
	all     bool // the small disk holds the node's whole directory, not only its databases
	clients []*reporter
	pid     int
	old     string // client.keys before the disk was full
	large   string // path of a file that doesn't fit on the worker's disk
}

func (f *fullNode) onWorker() bool { return f.node.Role == "worker" }

// begin starts the nodes and writes agent data while there is still space.
func (f *fullNode) begin(t *testing.T) {
	t.Helper()
	master, seed := f.Master(), seedOf(t)
	for i := range 4 {
		e2e.Put(t, master, fmt.Sprintf("etc/shared/g%d/agent.conf", i), "<agent_config/>")
	}
	writeKeys(t, master, fullAgents)
	if err := f.Start(e2e.Within(t, time.Minute), nil); err != nil {
		t.Fatal(err)
	}
	e2e.WaitEqual(t, f.Cluster, 15*time.Second)
	check.Within(t, 30*time.Second, func() string { return agentsMissing(t, f.node) })
	check.Within(t, 30*time.Second, func() string { return groupsMissing(t, f.node) })
	const writers = 3
	for w := range writers {
		r := &reporter{Rand: rand.New(rand.NewPCG(seed, uint64(w))), onWorker: f.onWorker(), answered: map[int]dbRow{}, touched: map[int]bool{}}
		for id := 1 + w; id <= fullAgents; id += writers {
			if f.onWorker() {
				r.agents = append(r.agents, id)
			} else {
				r.fresh = append(r.fresh, id) // on a master, the client starts by inserting the agent's row
			}
		}
		f.clients = append(f.clients, r)
	}
	writeAll(t, f.node, f.clients, 40, 0)
	f.pid, f.old = f.node.PID(), mustReadFile(t, f.node, "etc/client.keys")
}

func agentsMissing(t *testing.T, n *localcluster.Node) string {
	t.Helper()
	conn, err := dialDatabase(e2e.Within(t, time.Minute), n.Home)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	ids := make([]int, fullAgents)
	for i := range ids {
		ids[i] = i + 1
	}
	if rows := mustQueryRows(t, conn, ids); len(rows) < fullAgents {
		return fmt.Sprintf("%d of %d agents are there", len(rows), fullAgents)
	}
	return ""
}

func mustReadFile(t *testing.T, n *localcluster.Node, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.Home, path))
	check.Must(t, err)
	return string(text)
}

// runFull fills the disk and checks how the node behaves.
func (f *fullNode) runFull(t *testing.T) {
	t.Helper()
	master, worker := f.Master(), f.Workers()[0]
	fillDisk(t, f.dir)
	check.Must(t, os.RemoveAll(filepath.Join(f.node.Home, layout.Reserve))) // or the node would free it
	fillDisk(t, f.dir)
	writeAll(t, f.node, f.clients, 0, 25)
	f.read(t) // refused writes must have had no effect
	f.change(t)
	writeAll(t, f.node, f.clients, 0, 25)
	if f.onWorker() && f.all {
		check.Within(t, 30*time.Second, func() string {
			if row := failedRow(t, master, worker.Name, f.large); !strings.Contains(row.Reason, "no space left") {
				return fmt.Sprintf("the master says %q: %s; the worker's log ends:\n%s", row.State, row.Reason, e2e.LogTail(worker, 5))
			}
			return ""
		})
		if now := mustReadFile(t, worker, "etc/client.keys"); now != f.old && now != mustReadFile(t, master, "etc/client.keys") {
			t.Errorf("client.keys is neither the old one nor the new one: %d bytes", len(now))
		}
	}
	checkWhole(t, worker)
	// A small write may succeed even on the full disk, so the "cannot be written" and
	// "can be written again" messages may alternate.
	text := fullLog(f.node)
	if times, ends := strings.Count(text, cannotWriteLine), strings.Count(text, canWriteLine); times < 1 || times > ends+1 {
		t.Errorf("the log has %d times %q and %d times %q:\n%s", times, cannotWriteLine, ends, canWriteLine, text)
	}
	f.read(t)
	if pid := f.node.PID(); pid != f.pid {
		t.Errorf("process %d became %d", f.pid, pid)
	}
}

// read checks the rows while the disk is full. A disk-full error is acceptable, because
// a query first has to flush acknowledged writes to the tables.
func (f *fullNode) read(t *testing.T) {
	t.Helper()
	err := tryCheckRows(t, f.node, f.clients, true)
	if refused := new(wdb.RefusedError); errors.As(err, &refused) && isDiskFull(refused.Text) {
		return
	}
	if err != nil {
		t.Fatal(err)
	}
}

// change modifies the master's files. If the master's own disk is full, it only renames
// a file.
func (f *fullNode) change(t *testing.T) {
	t.Helper()
	master := f.Master()
	f.large = chaosDirs[2] + "/" + fileMagic + "-large"
	if !f.onWorker() && f.all {
		from, to := filepath.Join(master.Home, "etc/shared/g0/agent.conf"), filepath.Join(master.Home, "etc/shared/g1/other.conf")
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
		return
	}
	writeKeys(t, master, fullAgents+20)
	e2e.Put(t, master, f.large, string(withHeader(f.large, randomBytes(t, 1<<20))))
}

// heal grows the disk and checks that the node recovers.
func (f *fullNode) heal(t *testing.T) {
	t.Helper()
	growDisk(t, f.dir, roomyKiB)
	e2e.WaitEqual(t, f.Cluster, 30*time.Second)
	check.Within(t, 30*time.Second, func() string {
		if !strings.Contains(fullLog(f.node), canWriteLine) {
			return fmt.Sprintf("the recovery wasn't logged; its log ends:\n%s", e2e.LogTail(f.node, 10))
		}
		return ""
	})
	writeAll(t, f.node, f.clients, 40, 0)
	checkRows(t, f.node, f.clients, true)
	if f.onWorker() {
		check.Within(t, 30*time.Second, func() string { return f.reportsMissing(t) })
	}
	if pid := f.node.PID(); pid != f.pid {
		t.Errorf("process %d became %d", f.pid, pid)
	}
	if err := os.Remove(filepath.Join(f.dir, "ballast")); err != nil {
		t.Fatal(err)
	}
	check.Within(t, 30*time.Second, f.multigroupMissing) // the last writes may have created one
	e2e.WaitEqual(t, f.Cluster, 30*time.Second)
	verify(t, f.Cluster)
	checkAgentDB(t, f.node)
	if err := f.node.Start(); err != nil {
		t.Fatal(err)
	}
	checkRows(t, f.node, f.clients, true) // the rows must also survive a restart
	if err := f.node.Stop(e2e.Within(t, 10*time.Second)); err != nil {
		t.Error(err)
	}
}

// multigroupMissing describes the first combination of groups for which the master has no
// file yet. It returns "" if there is none.
func (f *fullNode) multigroupMissing() string {
	for _, r := range f.clients {
		for _, row := range r.answered {
			if row.Groups == nil || !strings.Contains(*row.Groups, ",") {
				continue
			}
			if _, err := os.Stat(filepath.Join(f.Master().Home, agent.MultigroupDir(*row.Groups), "merged.mg")); err != nil {
				return fmt.Sprintf("groups %s: %v", *row.Groups, err)
			}
		}
	}
	return ""
}

// reportsMissing describes the first agent whose data hasn't reached the master. It
// returns "" if all data has arrived.
func (f *fullNode) reportsMissing(t *testing.T) string {
	t.Helper()
	conn, err := dialDatabase(e2e.Within(t, time.Minute), f.Master().Home)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	for _, r := range f.clients {
		rows := mustQueryRows(t, conn, r.agents)
		for id, want := range r.answered {
			want.Alive = 0 // don't compare keep-alive times, which may lag
			if why := want.mismatch(rows[id]); why != "" {
				return fmt.Sprintf("agent %d at the master: %s", id, why)
			}
		}
	}
	return ""
}
