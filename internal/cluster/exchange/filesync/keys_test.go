package filesync_test

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/clustertest"
)

const firstKeys, laterKey = "001 a any aa\n002 b any bb\n", "003 c any cc\n"

// runWithKeys runs a test on a master and the worker "1", which have package keysync and firstKeys.
func runWithKeys(t *testing.T, test func(t *testing.T, c *clustertest.Cluster, master, worker *clustertest.Node)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		defer c.Stop()
		c.KeySync, c.Rescue, c.Checker = true, true, wordChecker{}
		c.Node(clustertest.MasterName).Write(layout.Keys, firstKeys)
		master, worker := c.StartMaster(), c.StartWorker("1")
		awaitKeys(c, firstKeys, worker)
		test(t, c, master, worker)
	})
}

// awaitKeys waits until the workers are ready and have the given client.keys.
func awaitKeys(c *clustertest.Cluster, want string, workers ...*clustertest.Node) {
	c.T.Helper()
	c.Wait(inStep, func() string {
		for _, w := range workers {
			if got := w.Read(layout.Keys); got != want || !w.Worker.Ready() {
				return fmt.Sprintf("worker %s has %q, want %q; ready: %v", w.Name, got, want, w.Worker.Ready())
			}
		}
		return ""
	})
}

func appendKey(t *testing.T, master *clustertest.Node, line string) {
	t.Helper()
	check.Must(t, master.Keys.Apply(master.Keys.Checksum(), []keytable.Edit{{Append: []byte(line)}}))
}

func TestKeys_AreReadOnlyForWorkersThatNeedTheWholeFile(t *testing.T) {
	runWithKeys(t, func(t *testing.T, c *clustertest.Cluster, master, worker *clustertest.Node) {
		wantRead := func(want bool) {
			t.Helper()
			master.Master.Rescan(t.Context())
			accepted, _ := master.Master.Accepted()
			if e, _ := accepted.Files.Lookup(layout.Keys); e.Size > 0 != want {
				t.Errorf("the master's entry is %+v; want read = %v", e, want)
			}
		}
		wantRead(false)
		c.KeySync = false
		older := c.StartWorker("2")
		awaitKeys(c, firstKeys, older)
		appendKey(t, master, laterKey)
		ctx, cancel := context.WithTimeout(t.Context(), inStep)
		defer cancel()
		for _, a := range master.Master.Await(ctx, []string{layout.Keys}) {
			if got := c.Node(a.Worker).Read(layout.Keys); a.Pending != "" || got != firstKeys+laterKey {
				t.Errorf("%+v with %q", a, got)
			}
		}
		wantRead(true)
		older.Stop()
		synctest.Wait()
		wantRead(false)
	})
}

func TestKeys_AnAccidentIsHeldBackUntilItIsRepaired(t *testing.T) {
	for reason, accident := range map[string]func(*clustertest.Node){
		"has become empty": func(n *clustertest.Node) { n.Write(layout.Keys, "") },
		"is gone":          func(n *clustertest.Node) { n.Remove(layout.Keys) },
	} {
		t.Run(reason, func(t *testing.T) {
			runWithKeys(t, func(t *testing.T, c *clustertest.Cluster, master, worker *clustertest.Node) {
				appendKey(t, master, laterKey)
				accident(master)
				c.Wait(inStep, held(master, reason))
				newcomer := c.StartWorker("2")
				time.Sleep(inStep) // fake time
				awaitKeys(c, firstKeys+laterKey, worker, newcomer)

				c.StartMaster() // it has the earlier version only on disk now
				c.Wait(inStep, held(master, reason))
				latecomer := c.StartWorker("3")
				time.Sleep(inStep)
				awaitKeys(c, firstKeys+laterKey, worker, newcomer, latecomer)

				master.Write(layout.Keys, laterKey+firstKeys)
				awaitKeys(c, laterKey+firstKeys, worker, newcomer)
				c.Wait(inStep, held(master, ""))
			})
		})
	}
}

func TestKeys_AWorkerSavesThemBeforeAnAcceptedLoss(t *testing.T) {
	runWithKeys(t, func(t *testing.T, c *clustertest.Cluster, master, worker *clustertest.Node) {
		master.Write(layout.Keys, "")
		c.Wait(inStep, held(master, "has become empty"))
		master.Store.AcceptShrink()
		awaitKeys(c, "", worker)
		if archives, _ := filepath.Glob(filepath.Join(worker.Home, layout.DatabaseBackupDir, "*")); len(archives) != 1 {
			t.Errorf("archives: %q", archives)
		}
	})
}

func TestKeys_AWorkerWithoutThemIsNotReady(t *testing.T) {
	runWithKeys(t, func(t *testing.T, c *clustertest.Cluster, master, _ *clustertest.Node) {
		master.Stop()
		master.Write(layout.Keys, "")
		master.Remove(layout.ReleasedDir + "/" + layout.Keys)
		c.StartMaster()
		newcomer := c.StartWorker("2")
		time.Sleep(inStep) // fake time
		if newcomer.Worker.Ready() {
			t.Errorf("ready with the keys %q", newcomer.Read(layout.Keys))
		}
		master.Write(layout.Keys, firstKeys)
		awaitKeys(c, firstKeys, newcomer)
	})
}

// startEmptyMaster replaces the master with one that has never had keys, nor the given files.
func startEmptyMaster(c *clustertest.Cluster, master *clustertest.Node, without ...string) {
	master.Stop()
	for _, path := range append(without, "queue/db/testudo-accepted.json") {
		master.Remove(path)
	}
	master.Write(layout.Keys, "")
	c.StartMaster()
}

func TestKeys_ShareTheBackupOfAgentsWithLostFiles(t *testing.T) {
	runWithKeys(t, func(t *testing.T, c *clustertest.Cluster, master, _ *clustertest.Node) {
		backups := 0
		c.BackupAgents = func(context.Context) (string, error) {
			backups++
			return fmt.Sprint("backup-", backups), nil
		}
		master.Write(ruleA, "a")
		master.Write(ruleB, "b")
		worker := c.StartWorker("2")
		settles(t, worker, map[string]string{ruleA: "a", ruleB: "b"})
		startEmptyMaster(c, master, ruleA, ruleB)
		settles(t, worker, map[string]string{keys: "", ruleA: "", ruleB: ""})
		if got := fmt.Sprint(worker.Health.All()); !strings.Contains(got, "groups in backup-1. Earlier losses") {
			t.Errorf("conditions: %s", got)
		}
	})
}

func TestKeys_StayUntilTheyAreSavedAlthoughFilesArrive(t *testing.T) {
	runWithKeys(t, func(t *testing.T, c *clustertest.Cluster, master, worker *clustertest.Node) {
		worker.Remove("backup")
		worker.Write("backup", "in the way")
		startEmptyMaster(c, master)
		master.Write(ruleA, "a")
		settles(t, worker, nil)
		settles(t, worker, map[string]string{keys: firstKeys, ruleA: "a"})
		worker.Remove("backup")
		awaitKeys(c, "", worker)
		if got := archives(t, worker, "files-lost-"); len(got) != 1 || got[0][keys] != firstKeys {
			t.Errorf("archives: %v", got)
		}
	})
}
