package filesync_test

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/installation/deletemark"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/clustertest"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/pairtest"
)

// undone returns the latest saved version of each file in a node's backup/undone.
func undone(n *clustertest.Node) map[string]string {
	files := map[string]string{}
	_ = fs.WalkDir(os.DirFS(n.Home), "backup/undone", func(path string, d fs.DirEntry, _ error) error {
		if d != nil && !d.IsDir() && d.Name() != ".notice.json" {
			files[strings.SplitN(path, "/", 4)[3]] = n.Read(path)
		}
		return nil
	})
	return files
}

func wantUndone(t *testing.T, n *clustertest.Node, want map[string]string) {
	t.Helper()
	if got := undone(n); !maps.Equal(got, want) {
		t.Errorf("%s has saved %q, want %q", n.Name, got, want)
	}
}

func startStandby(c *clustertest.Cluster, name string) *clustertest.Node {
	c.Node(name).Standby.Store(true)
	return c.StartWorker(name)
}

// removeOnPurpose deletes files as the API does, marking the deletion as deliberate.
func removeOnPurpose(t *testing.T, n *clustertest.Node, paths ...string) {
	t.Helper()
	home, err := confine.Open(n.Home)
	if err != nil {
		t.Fatal(err)
	}
	defer home.Close()
	for _, path := range paths {
		deletemark.Announce(home, path)
		n.Remove(path)
	}
}

func TestAdopt_ALaggingStandbyCatchesUp(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		first := c.Node("1")
		for _, path := range []string{ruleA, ruleB, someList} {
			first.Write(path, "old")
		}
		first.Write(keys, twoKeys)
		c.Elect("1", l.Elect())
		second := startStandby(c, "2")
		waitConfirmed(c)

		second.Stop()
		large := strings.Repeat("large", 10_000)
		first.Write(someList, large)
		first.Write("etc/shared/web/agent.conf", "web")
		removeOnPurpose(t, first, ruleA, ruleB)
		commit(t, first)
		second.Write("etc/decoders/mine.xml", "edited on the standby")

		c.Elect("2", l.Elect())
		has(t, second, map[string]string{
			ruleA: "", ruleB: "", someList: large, "etc/shared/web/agent.conf": "web", "etc/decoders/mine.xml": "", keys: twoKeys,
		})
		wantUndone(t, second, map[string]string{"etc/decoders/mine.xml": "edited on the standby"})
		before := l.Commits()
		startStandby(c, "1")
		waitConfirmed(c)
		if conditions := second.Health.All(); len(conditions) > 0 || l.Commits() != before {
			t.Errorf("the takeover caused %d commits and the conditions %v", l.Commits()-before, conditions)
		}
		wantUndone(t, first, nil)
		c.Verify(`connect`)
	})
}

func TestAdopt_ANodeWithoutAPastSavesAllDifferences(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		c.Node("1").Write(ruleA, "committed")
		c.Elect("1", l.Elect())
		c.Node("2").Write(ruleA, "mine")
		second := c.Elect("2", l.Elect())
		has(t, second, map[string]string{ruleA: "committed"})
		wantUndone(t, second, map[string]string{ruleA: "mine"})
	})
}

func TestAdopt_TheGateContinuesFromTheLedger(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		first := c.Node("1")
		for _, path := range []string{ruleA, someList, "etc/decoders/a", "etc/decoders/b"} {
			first.Write(path, "good")
		}
		first.Write(keys, twoKeys)
		c.Elect("1", l.Elect())
		first.Write(someList, "broken")
		commit(t, first)
		first.Store.AcceptShrink()
		commit(t, first, someList)

		second := c.Elect("2", l.Elect())
		commit(t, second, someList)
		if content, _ := second.Master.Released(someList); string(content) != "broken" || len(second.Health.All()) > 0 {
			t.Errorf("a file that the operator has accepted is released as %q; conditions: %v", content, second.Health.All())
		}

		second.Write(ruleA, "broken")
		second.Remove("etc/decoders")
		commit(t, second)
		if !hasCondition(second, "shrink-held") || !hasCondition(second, "broken-file-held:"+ruleA) {
			t.Errorf("conditions: %v", second.Health.All())
		}
		has(t, second, map[string]string{"queue/db/testudo-released/" + ruleA: "good"})
		settles(t, c.StartWorker("3"), map[string]string{ruleA: "good", "etc/decoders/a": "good", "etc/decoders/b": "good"})

		// Simulate the key store emptying client.keys, because another master removed all
		// agents. That must not be reported as an accidental loss.
		first.Write(keys, "")
		commit(t, c.Elect("1", l.Elect()))
		if conditions := first.Health.All(); len(conditions) > 0 {
			t.Errorf("conditions: %v", conditions)
		}
	})
}

func TestAdopt_WorkersSaveFilesOnlyForAnotherEpoch(t *testing.T) {
	for epoch, wantArchives := range map[uint64]int{0: 0, 1: 1} {
		elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
			first := c.Node("1")
			first.Write(keys, twoKeys)
			first.Write(ruleA, "old")
			c.Elect("1", l.Elect())
			worker := c.StartWorker("3")
			waitConfirmed(c)
			worker.Stop()
			// This connection transfers no files, only digests. The worker must still keep
			// its saved history (see layout.FilesOrigin).
			c.StartWorker("3")
			synctest.Wait()
			worker.Stop()
			first.Write(ruleA, "new")
			commit(t, first)

			c.ChangeMaster = func(cfg *filesync.MasterConfig) { cfg.Epoch = epoch }
			c.Node("2").Write(keys, "001 aa any 1\n")
			c.Elect("2", l.Elect())
			settles(t, c.StartWorker("3"), map[string]string{ruleA: "new", keys: "001 aa any 1\n"})
			if got := archives(t, worker, "files-"); len(got) != wantArchives {
				t.Errorf("epoch %d: archives %q, want %d", epoch, got, wantArchives)
			}
		})
	}
}

func TestAdopt_AForcedPromotionSurvivesLostContents(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		first, large := c.Node("1"), strings.Repeat("x", 40_000)
		for _, path := range []string{ruleA, ruleB, someList} {
			first.Write(path, large+path)
		}
		c.Elect("1", l.Elect())

		second := c.Node("2")
		second.Write(ruleA, large+ruleA)
		second.Write(ruleB, "older")
		c.ChangeMaster = func(cfg *filesync.MasterConfig) { cfg.Epoch = 2 }
		c.Elect("2", &hookedLease{Lease: l.Elect(), lostContents: true})
		if second.Log.Count("was lost in the forced promotion") != 2 {
			t.Errorf("want two files logged as lost: %q", second.Log.All())
		}
		has(t, c.Elect("3", l.Elect()), map[string]string{ruleA: large + ruleA, ruleB: "older", someList: ""})
	})
}

func TestStandby_SavesLocalEdits(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		const merged = "etc/shared/default/merged.mg"
		master := c.Node("1")
		for _, path := range []string{ruleA, ruleB, someList, merged, keys} {
			master.Write(path, "one")
		}
		c.Elect("1", l.Elect())
		c.Node("2").Ahead = filesync.Ahead{Path: keys, Is: func() bool { return false }}
		standby := c.StartWorker("2")
		waitConfirmed(c)
		standby.Write(ruleB, "edited on a plain worker")
		waitConfirmed(c)
		wantUndone(t, standby, map[string]string{ruleB: "edited on a plain worker"})
		check.Must(t, os.RemoveAll(filepath.Join(standby.Home, "backup/undone")))

		standby.Standby.Store(true)
		for _, content := range []string{"two", "three"} {
			master.Write(ruleB, content)
			master.Write(keys, content)
			commit(t, master)
		}
		waitConfirmed(c)
		wantUndone(t, standby, nil)

		for _, path := range []string{ruleA, merged, keys, "etc/rules/new.xml"} {
			standby.Write(path, "edited")
		}
		standby.Remove(someList)
		waitConfirmed(c)
		wantUndone(t, standby, map[string]string{ruleA: "edited", keys: "edited", "etc/rules/new.xml": "edited"})
		for _, line := range []string{
			`Undoing a local change to etc/rules/a.xml; the edited file is saved as backup/undone/files-\S+/etc/rules/a.xml. Make the change on the master, 1\.`,
			`Undoing a local change to etc/lists/l; the file was deleted`,
		} {
			if standby.Log.Count(line) != 1 {
				t.Errorf("want one log line %q", line)
			}
		}
		c.Verify()
	})
}

func TestStandby_AFormerMasterSavesUncommittedEdits(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		first := c.Elect("1", l.Elect())
		first.Write(ruleA, "committed")
		first.Write(ruleB, "committed")
		commit(t, first)
		second := c.Elect("2", l.Elect())
		first.Write(ruleA, "too late")
		second.Write(ruleB, "newer")
		commit(t, second)
		startStandby(c, "1")
		waitConfirmed(c)
		wantUndone(t, first, map[string]string{ruleA: "too late"})
	})
}

func TestWorker_KeepsAnEditThatItCannotSave(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		c.Elect("1", l.Elect())
		worker := c.StartWorker("2")
		waitConfirmed(c)
		check.Must(t, os.RemoveAll(filepath.Join(worker.Home, "backup/undone")))
		worker.Write("backup/undone", "not a directory")
		worker.Write(ruleA, "edited")
		time.Sleep(time.Minute) // fake time
		has(t, worker, map[string]string{ruleA: "edited"})
		if !worker.Log.Has(ruleA + " was edited on this node") {
			t.Error("the log doesn't name the file")
		}
		worker.Remove("backup/undone")
		waitConfirmed(c)
		wantUndone(t, worker, map[string]string{ruleA: "edited"})
	})
}

func TestStandby_UndoneEditsAreBounded(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		c.Elect("1", l.Elect())
		standby := startStandby(c, "2")
		synctest.Wait()
		time.Sleep(time.Second) // fake time
		for i := range 50 {
			standby.Write(fmt.Sprintf("backup/undone/files-1999%02d/a", i), "old")
		}
		standby.Write("backup/undone/client.keys", "not ours")
		for i := range 22 {
			standby.Write(fmt.Sprintf("etc/rules/%d.xml", i), "edited")
		}
		waitConfirmed(c)
		if dirs, _ := filepath.Glob(filepath.Join(standby.Home, "backup/undone/files-*")); len(dirs) != 50 {
			t.Errorf("%d directories, want 50", len(dirs))
		}
		has(t, standby, map[string]string{"backup/undone/files-199900/a": "", "backup/undone/client.keys": "not ours"})
		if standby.Log.Count("Undoing a local change") != 20 || !standby.Log.Has("Undoing local changes to 2 more files") {
			t.Error("want 20 files logged by name, and one line for the rest")
		}
	})
}

// waitConfirmed waits until all nodes have the same files and the workers' next check has
// confirmed that. Only then does a standby have the baseline with which it finds local edits.
func waitConfirmed(c *clustertest.Cluster) {
	c.T.Helper()
	c.WaitEqual(inStep)
	pairtest.Quiet(2 * time.Second)
}
