package faults

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func growDisk(t *testing.T, dir string, kib int) {
	t.Helper()
	if err := unix.Mount("none", dir, "tmpfs", unix.MS_REMOUNT, fmt.Sprintf("size=%dk", kib)); err != nil {
		t.Fatal(err)
	}
}

// clusterWithSmallDisk creates a master and a worker, and mounts a small file system on
// the subdirectory sub of the named node. If sub is ".", the node's whole directory is
// on that file system.
func clusterWithSmallDisk(t *testing.T, name, sub string, kib int) (f *localcluster.Cluster, n *localcluster.Node, dir string) {
	t.Helper()
	top := shortdir.New(t)
	if sub == "." {
		dir = filepath.Join(top, name)
		if err := os.Mkdir(dir, 0o770); err != nil {
			t.Fatal(err)
		}
		e2e.MountTmpfs(t, dir, kib)
	}
	f = e2e.NewCluster(t, localcluster.Options{Workers: 1, Dir: top, Keep: true, Prepare: externalListener})
	for _, n = range f.Nodes() {
		if n.Name == name {
			break
		}
	}
	if sub != "." {
		dir = filepath.Join(n.Home, sub)
		e2e.MountTmpfs(t, dir, kib)
	}
	return f, n, dir
}

func randomBytes(t *testing.T, size int) []byte {
	t.Helper()
	b := make([]byte, size)
	if _, err := rand.Read(b); err != nil {
		t.Fatal(err)
	}
	return b
}

// A worker with a full disk loses nothing. Its files stay intact, the cause appears in
// the log and in the recorded file sync states, and the worker recovers when space is
// available again.
func TestFull_DiskOfTheWorker(t *testing.T) {
	t.Parallel()
	for i, tc := range []struct {
		name, sub string
		kib       int
		ownLog    bool // the worker can still write its log
		states    bool // the worker can still record the sync state of its files
	}{
		{"whole home", ".", 4096, false, false},
		{"package directory", "queue/cluster", 512, true, false},
		{"target directory", "etc/lists", 512, true, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if i > 0 {
				long.Only(t, "a variant of the first case")
			}
			f, _, dir := clusterWithSmallDisk(t, "worker1", tc.sub, tc.kib)
			fullDisk(t, f, dir, tc.ownLog, tc.states)
		})
	}
}

func fullDisk(t *testing.T, f *localcluster.Cluster, dir string, ownLog, states bool) {
	if err := f.Start(e2e.Within(t, time.Minute), nil); err != nil {
		t.Fatal(err)
	}
	master, worker := f.Master(), f.Workers()[0]
	old, large := chaosDirs[2]+"/chaos-old", chaosDirs[2]+"/chaos-large"
	for _, path := range []string{old, large} {
		e2e.Put(t, master, path, string(withHeader(path, randomBytes(t, 20<<10))))
	}
	e2e.WaitEqual(t, f, 15*time.Second)
	before := e2e.Tree(t, worker)

	e2e.Put(t, master, large, string(withHeader(large, randomBytes(t, 3<<20))))
	check.Within(t, 30*time.Second, func() string {
		if row := failedRow(t, master, worker.Name, large); !strings.Contains(row.Reason, "no space left") {
			return fmt.Sprintf("the master says %q: %s; the worker's log ends:\n%s", row.State, row.Reason, e2e.LogTail(worker, 5))
		}
		return ""
	})
	if ownLog && !strings.Contains(e2e.LogText(worker), "no space left") {
		t.Errorf("the worker's log does not say why:\n%s", e2e.LogTail(worker, 10))
	}
	if states {
		check.Within(t, 10*time.Second, func() string {
			if row := failedRow(t, worker, worker.Name, large); !strings.Contains(row.Reason, "no space left") {
				return fmt.Sprintf("the worker says %q: %s", row.State, row.Reason)
			}
			return ""
		})
	}
	checkWhole(t, worker)
	for _, e := range before.Entries() {
		if _, err := os.Stat(filepath.Join(worker.Home, e.Path)); err != nil {
			t.Errorf("lost: %v", err)
		}
	}
	e2e.Pause(t, long.Pick(time.Second, 2*time.Second)) // let a few synchronisation attempts fail
	growDisk(t, dir, 64<<10)
	e2e.WaitEqual(t, f, 30*time.Second)
	check.Within(t, 10*time.Second, func() string {
		if row := failedRow(t, master, worker.Name, large); row.State == filestate.Failed {
			return "it is still failed: " + row.Reason
		}
		return ""
	})
	verify(t, f)
}

// failedRow looks in the database of the node "at" for a failed sync of the given file
// on the given node. It returns a zero row if there is none.
func failedRow(t *testing.T, at *localcluster.Node, node, file string) filestate.Row {
	t.Helper()
	var found filestate.Row
	failed := filestate.Filter{Node: node, State: filestate.Failed, FilePrefix: file}
	err := filestate.Walk(t.Context(), filepath.Join(at.Home, "queue/db/cluster.db"), failed, func(r filestate.Row) error {
		if r.File == file {
			found = r
		}
		return nil
	})
	if err != nil {
		return filestate.Row{Reason: err.Error()}
	}
	return found
}
