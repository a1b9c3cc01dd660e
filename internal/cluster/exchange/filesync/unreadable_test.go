package filesync_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/clustertest"
)

// unreadableKinds returns functions that create various unreadable files at a path.
func unreadableKinds() map[string]func(path string) error {
	return map[string]func(path string) error{
		"a FIFO":           func(p string) error { return unix.Mkfifo(p, 0o660) },
		"a dangling link":  func(p string) error { return os.Symlink("nowhere", p) },
		"a link to itself": func(p string) error { return os.Symlink(filepath.Base(p), p) },
		"a link to a FIFO": func(p string) error {
			if err := unix.Mkfifo(p+".lock", 0o660); err != nil {
				return err
			}
			return os.Symlink(filepath.Base(p)+".lock", p)
		},
	}
}

// replaceFile removes a file and calls create for its path.
func replaceFile(t *testing.T, n *clustertest.Node, path string, create func(string) error) {
	t.Helper()
	n.Remove(path)
	if err := create(filepath.Join(n.Home, path)); err != nil {
		t.Fatal(err)
	}
}

// twoRules starts a master with two rule files and a worker that has them.
func twoRules(c *clustertest.Cluster) (master, worker *clustertest.Node) {
	master = c.Node(clustertest.MasterName)
	master.Write("etc/rules/a.xml", "a")
	master.Write("etc/rules/b.xml", "b")
	c.StartMaster()
	worker = c.StartWorker("1")
	c.WaitEqual(inStep)
	return master, worker
}

// A file that the master can't read is not deleted on workers. It is shown as failed
// with a reason, and other files still arrive.
func TestCluster_UnreadableOnTheMaster(t *testing.T) {
	for name, create := range oneIfShort(unreadableKinds(), "a FIFO") {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, c *clustertest.Cluster) {
				master, worker := twoRules(c)

				replaceFile(t, master, "etc/rules/a.xml", create)
				master.Write("etc/rules/b.xml", "changed")
				master.Write("etc/rules/c.xml", "new")
				c.Wait(inStep, func() string { return mismatch("changed", worker.Read("etc/rules/b.xml")) })
				c.Wait(inStep, func() string { return mismatch("new", worker.Read("etc/rules/c.xml")) })
				time.Sleep(time.Minute) // synctest's fake clock, so this doesn't really wait
				if got := worker.Read("etc/rules/a.xml"); got != "a" {
					t.Errorf("the worker's copy of what the master cannot read is %q", got)
				}
				for _, node := range []string{clustertest.MasterName, "1"} {
					if row := master.Store.File(node, "etc/rules/a.xml"); row.State != filestate.Failed || row.Reason == "" {
						t.Errorf("at %s the file is %q: %s", node, row.State, row.Reason)
					}
				}
				// The worker has all other files, so it still counts as synchronised.
				before := master.Store.NodeState("1")
				time.Sleep(time.Minute)
				if now := master.Store.NodeState("1"); before.InStepSince.IsZero() || now.InStepSince != before.InStepSince || now.Lag != before.Lag {
					t.Errorf("in step since %v with a lag of %v, a minute later since %v, %v", before.InStepSince, before.Lag, now.InStepSince, now.Lag)
				}
				// The worker also keeps the file when the master restarts.
				master.Stop()
				c.StartMaster()
				time.Sleep(time.Minute) // synctest's fake clock, so this doesn't really wait
				if got := worker.Read("etc/rules/a.xml"); got != "a" {
					t.Errorf("after a restart the worker's copy is %q", got)
				}
				master.Remove("etc/rules/a.xml")
				master.Write("etc/rules/a.xml", "readable")
				c.WaitEqual(inStep)
				c.Verify(`Can't read metadata`, `connect to master`, `Error during connection`)
			})
		})
	}
}

func TestCluster_UnreadableDirectoryRaisesACondition(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master, _ := twoRules(c)
		raised := func(want bool) func() string {
			return func() string {
				got := slices.ContainsFunc(master.Health.All(), func(c status.Condition) bool { return c.Name == "files-not-distributed" })
				return mismatch(fmt.Sprint(want), fmt.Sprint(got))
			}
		}
		dir := filepath.Join(master.Home, "etc/rules")
		check.Must(t, os.Rename(dir, dir+".kept"), os.Symlink("rules", dir)) // a link to itself stops root too
		c.Wait(2*inStep, raised(true))
		check.Must(t, os.Remove(dir), os.Rename(dir+".kept", dir))
		c.Wait(inStep, raised(false))
	})
}

// One unreadable file is deleted while another appears, so the manifest doesn't change.
// Workers must still delete the first file.
func TestCluster_UnreadableFileReplacedByAnother(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.Node(clustertest.MasterName)
		for _, f := range []string{"a", "b", "c", "d"} {
			master.Write("etc/rules/"+f, f)
		}
		c.StartMaster()
		worker := c.StartWorker("1")
		c.WaitEqual(inStep)
		replaceFile(t, master, "etc/rules/a", unreadableKinds()["a FIFO"])
		c.Wait(inStep, func() string { return isFailed(master, "etc/rules/a") })
		master.Remove("etc/rules/a")
		if err := unix.Mkfifo(filepath.Join(master.Home, "etc/rules/new"), 0o660); err != nil {
			t.Fatal(err)
		}
		c.Wait(inStep, func() string {
			if _, err := os.Stat(filepath.Join(worker.Home, "etc/rules/a")); err == nil {
				return "the worker still has the deleted file"
			}
			return ""
		})
		c.Verify(`Can't read metadata`)
	})
}

func isFailed(n *clustertest.Node, file string) string {
	if row := n.Store.File(n.Name, file); row.State != filestate.Failed {
		return fmt.Sprintf("%s is %q", file, row.State)
	}
	return ""
}

// If client.keys is unreadable and then reappears empty, the master still doesn't send
// the empty file to workers.
func TestCluster_UnreadableKeysDoNotOpenTheGate(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.Node(clustertest.MasterName)
		const keys = "001 web01 any 0123456789abcdef\n"
		master.Write("etc/client.keys", keys)
		master.Write("etc/rules/a.xml", "a")
		master.Write("etc/rules/b.xml", "b")
		c.StartMaster()
		worker := c.StartWorker("1")
		c.WaitEqual(inStep)

		replaceFile(t, master, "etc/client.keys", unreadableKinds()["a FIFO"])
		master.Write("etc/rules/a.xml", "not held back")
		c.Wait(inStep, func() string { return mismatch("not held back", worker.Read("etc/rules/a.xml")) })
		master.Remove("etc/client.keys")
		master.Write("etc/client.keys", "")
		c.Wait(inStep, held(master, "client.keys has become empty"))
		if got := worker.Read("etc/client.keys"); got != keys {
			t.Errorf("the worker's keys are %q", got)
		}
		master.Write("etc/client.keys", keys)
		c.WaitEqual(inStep)
		c.Verify(`Can't read metadata`, `held back`)
	})
}

// The master's file replaces any unreadable file on a worker.
func TestCluster_UnreadableOnAWorker(t *testing.T) {
	for name, create := range oneIfShort(unreadableKinds(), "a FIFO") {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, c *clustertest.Cluster) {
				master, worker := twoRules(c)
				replaceFile(t, worker, "etc/rules/a.xml", create)
				master.Write("etc/rules/b.xml", "changed")
				c.WaitEqual(inStep)
				if got := worker.Read("etc/rules/a.xml"); got != "a" {
					t.Errorf("the worker's file is %q", got)
				}
				worker.Remove("etc/rules/a.xml.lock")
				c.Verify(`Can't read metadata`)
			})
		})
	}
}

// Files are replaced by directories and directories by files, on the master and on the
// worker.
func TestCluster_FilesAndDirectoriesTradePlaces(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.Node(clustertest.MasterName)
		master.Write("etc/shared/x", "file")
		master.Write("etc/shared/y/one", "below")
		master.Write("etc/shared/y/two/three", "further below")
		master.Write("etc/lists/z", "file")
		for i := range 10 {
			master.Write(fmt.Sprintf("etc/rules/%d.xml", i), "stays")
		}
		c.StartMaster()
		worker := c.StartWorker("1")
		c.WaitEqual(inStep)

		master.Remove("etc/shared/x")
		master.Write("etc/shared/x/inside", "now a directory")
		master.Remove("etc/shared/y")
		master.Write("etc/shared/y", "now a file")
		c.WaitEqual(inStep)

		worker.Remove("etc/shared/y")
		worker.Write("etc/shared/y/own/deep", "own")
		worker.Remove("etc/shared/x")
		worker.Write("etc/shared/x", "own")
		replaceFile(t, worker, "etc/lists/z", func(p string) error { return os.MkdirAll(filepath.Join(p, "empty/below"), 0o770) })
		c.WaitEqual(inStep)
		if got := worker.Read("etc/lists/z"); got != "file" {
			t.Errorf("z at the worker is %q", got)
		}
		c.Verify()
	})
}

// Workers keep the files of a directory that the master can't read.
func TestCluster_UnreadableDirectoryOnTheMaster(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.Node(clustertest.MasterName)
		for i := range 10 {
			master.Write(fmt.Sprintf("etc/lists/%d", i), "list")
		}
		master.Write("etc/rules/a.xml", "a")
		c.StartMaster()
		worker := c.StartWorker("1")
		c.WaitEqual(inStep)
		replaceFile(t, master, "etc/lists", func(p string) error { return os.WriteFile(p, nil, 0o660) })
		master.Write("etc/rules/a.xml", "b")
		c.Wait(inStep, func() string { return mismatch("b", worker.Read("etc/rules/a.xml")) })
		if got := worker.Read("etc/lists/7"); got != "list" {
			t.Errorf("the worker's list is %q", got)
		}
		if row := master.Store.File("1", "etc/lists"); row.State != filestate.Failed || !strings.Contains(row.Reason, "directory") {
			t.Errorf("the directory is %q: %s", row.State, row.Reason)
		}
		master.Remove("etc/lists")
		for i := range 10 {
			master.Write(fmt.Sprintf("etc/lists/%d", i), "list")
		}
		c.WaitEqual(inStep)
		c.Verify(`Can't read metadata`)
	})
}
