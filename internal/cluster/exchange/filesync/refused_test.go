package filesync_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/testkit/clustertest"
)

// If a worker can't store packages, both sides log that once instead of in every round.
func TestCluster_PackagesThatCannotBeStoredAreLoggedOnce(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.StartMaster()
		worker := c.StartWorker("1")
		time.Sleep(inStep) // fake time
		worker.Remove("queue/cluster/1")
		worker.Write("queue/cluster/1", "in the way")
		// Use descending names, so that each package fails at a different first file.
		for i := range 6 {
			master.Write(fmt.Sprintf("etc/lists/%d", 9-i), incompressible(300_000))
			time.Sleep(10 * time.Second) // fake time
		}
		for node, line := range map[*clustertest.Node]string{master: `Error sending zip file`, worker: `Unhandled error processing`} {
			if n := node.Log.Count(line); n != 1 {
				t.Errorf("%s: %d lines %q: %q", node.Name, n, line, node.Log.Errors())
			}
		}
		worker.Remove("queue/cluster/1")
		if err := os.Mkdir(filepath.Join(worker.Home, "queue/cluster/1"), 0o770); err != nil {
			t.Fatal(err)
		}
		c.WaitEqual(time.Minute)
		c.Verify(`.`)
	})
}

// A worker that is behind is not shown as in step, even if the master can't receive its
// metadata.
func TestMaster_WorkerThatCannotBeCheckedIsBehind(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.StartMaster()
		master.Write("etc/rules/a.xml", "a")
		c.StartWorker("1")
		c.WaitEqual(inStep)
		time.Sleep(inStep) // fake time
		master.Remove("queue/cluster/1")
		master.Write("queue/cluster/1", "in the way")
		master.Write("etc/rules/a.xml", "b")
		c.Node("1").Write("etc/rules/a.xml", "c") // the master can't know this without an upload
		time.Sleep(inStep)
		if st, _ := master.Master.Status("1"); !st.Problem.Exists() || !st.InStepSince.IsZero() {
			t.Errorf("status: %+v", st)
		}
		if n := master.Store.NodeState("1"); !n.Connected || !n.InStepSince.IsZero() {
			t.Errorf("shown as %+v", n)
		}
		master.Remove("queue/cluster/1")
		if err := os.Mkdir(filepath.Join(master.Home, "queue/cluster/1"), 0o770); err != nil {
			t.Fatal(err)
		}
		c.WaitEqual(time.Minute)
		time.Sleep(inStep)
		if n := master.Store.NodeState("1"); n.InStepSince.IsZero() {
			t.Error("not shown as in step after recovering")
		}
		c.Verify(`.`)
	})
}
