package filesync_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/installation/deletemark"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/clustertest"
)

const ruleA, ruleB, someList, keys = "etc/rules/a.xml", "etc/rules/b.xml", "etc/lists/l", "etc/client.keys"

// wordChecker is a Checker that removes carriage returns and rejects a file whose
// content is "broken".
type wordChecker struct{}

func (wordChecker) Select() func(string) bool { return func(string) bool { return true } }

const limitedRule = "etc/rules/limited.xml"

// CheckSize refuses limitedRule above 100 bytes.
func (wordChecker) CheckSize(path string, size int64) error {
	if path == limitedRule && size > 100 {
		return errors.New("line 1: too large")
	}
	return nil
}

func (wordChecker) Check(_ context.Context, changes []*filesync.Change) {
	for _, c := range changes {
		if c.Content = bytes.ReplaceAll(c.Content, []byte("\r"), nil); string(c.Content) == "broken" {
			c.Err = errors.New("line 1: the word")
		}
	}
}

// settles waits long enough for several syncs and then checks a node's files. In want,
// "" means that the file must not exist.
func settles(t *testing.T, n *clustertest.Node, want map[string]string) {
	t.Helper()
	time.Sleep(inStep) // fake time
	for path, content := range want {
		if got := n.Read(path); got != content && (content != "" || !strings.Contains(got, "no such file")) {
			t.Fatalf("%s has %q in %s, want %q", n.Name, got, path, content)
		}
	}
}

func TestGate_BrokenFile(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		c.Checker = wordChecker{}
		master, worker := c.StartMaster(), c.StartWorker("1")
		master.Write(ruleA, "good\r")
		settles(t, worker, map[string]string{ruleA: "good"})

		master.Store.AcceptShrink() // approving deletions in advance must not also approve the broken files below
		master.Write(ruleA, "broken")
		master.Write(ruleB, "broken")
		master.Write(someList, "travels")
		whileHeld := map[string]string{ruleA: "good", ruleB: "", someList: "travels"}
		settles(t, worker, whileHeld)
		lines, row := master.Log.Count(`held back: etc/rules/a.xml, line 1: the word`), master.Store.File("1", ruleA)
		if lines != 1 || row.State != filestate.Failed || !strings.Contains(fmt.Sprint(master.Health.All()), ruleB+", line 1") {
			t.Errorf("%d log lines, row %+v, conditions %v", lines, row, master.Health.All())
		}

		master.Stop()
		c.StartMaster()
		fresh := c.StartWorker("2")
		settles(t, fresh, whileHeld)
		if !fresh.Worker.Ready() {
			t.Error("the new worker isn't ready")
		}
		master.Remove("queue/db/testudo-released")
		settles(t, worker, whileHeld)

		master.Write(ruleA, "repaired")
		master.Remove(someList)
		settles(t, worker, map[string]string{ruleA: "repaired", someList: "travels"})
		master.Store.AcceptShrink()
		settles(t, worker, map[string]string{ruleB: "", someList: ""})
		master.Store.AcceptShrink()
		settles(t, worker, map[string]string{ruleB: "broken"})
		if c.Plain && (worker.Log.Count(`sent a broken file: etc/rules/b.xml, line 1`) != 1 || len(worker.Health.All()) != 1) {
			t.Errorf("the worker of a 4.7.5 master says %v", worker.Health.All())
		}
		master.Write(ruleB, "repaired")
		settles(t, worker, map[string]string{ruleB: "repaired"})
		if left := append(master.Health.All(), worker.Health.All()...); len(left) > 0 {
			t.Errorf("conditions: %v", left)
		}
		c.Verify(`held back`, `broken file`, `(?i)connect|session closed`)
	})
}

func TestGate_TruncatedBeforeABrokenWrite(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		c.Checker = wordChecker{}
		master, worker := c.StartMaster(), c.StartWorker("1")
		master.Write(ruleA, "good")
		settles(t, worker, map[string]string{ruleA: "good"})

		master.Write(ruleA, "")
		go master.Master.Rescan(t.Context())
		time.Sleep(200 * time.Millisecond) // fake time
		master.Write(ruleA, "broken")
		settles(t, worker, map[string]string{ruleA: "good"})

		master.Write(ruleA, "")
		time.Sleep(inStep)
		if worker.Read(ruleA) != "" {
			t.Error("a file that stays empty hasn't arrived")
		}
	})
}

func TestGate_LossOfOneDirectory(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		c.Checker = wordChecker{}
		master, worker := c.StartMaster(), c.StartWorker("1")
		files := map[string]string{ruleA: "a", someList: "l", keys: "many keys"}
		for path, content := range files {
			master.Write(path, content)
		}
		settles(t, worker, files)

		master.Stop()
		home, err := os.OpenRoot(master.Home)
		if err != nil {
			t.Fatal(err)
		}
		defer home.Close()
		deletemark.Announce(home, someList)
		master.Remove(someList)
		master.Remove(ruleA)
		master.Write(ruleB, "new")
		master.Write(keys, "")
		c.StartMaster()
		files[someList], files[ruleB] = "", "new"
		settles(t, worker, files)

		master.Stop()
		master.Write(keys, "one")
		c.StartMaster()
		settles(t, c.StartWorker("2"), files)
		if notes := deletemark.Notes(home); len(notes) > 0 {
			t.Errorf("notes are left: %v", notes)
		}
		master.Store.AcceptShrink()
		c.WaitEqual(inStep)
		c.Verify(`held back`, `(?i)connect|session closed`)
	})
}

func TestGate_OnlyFileOfADirectory(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master, worker := c.StartMaster(), c.StartWorker("1")
		master.Write(ruleA, "a")
		settles(t, worker, map[string]string{ruleA: "a"})
		master.Write(ruleB, "renamed and edited")
		master.Remove(ruleA)
		settles(t, worker, map[string]string{ruleA: ""})

		master.Remove(ruleB)
		settles(t, worker, nil)
		if master.Health.Worst() != status.Warning {
			t.Errorf("conditions: %v", master.Health.All())
		}
		master.Write(ruleA, "later")
		settles(t, worker, map[string]string{ruleA: "later", ruleB: "renamed and edited"})

		master.Stop() // simulate a period as a worker, which calls ForgetReleased
		home, err := os.OpenRoot(master.Home)
		if err != nil {
			t.Fatal(err)
		}
		defer home.Close()
		if err := filesync.ForgetReleased(home); err != nil {
			t.Fatal(err)
		}
		c.StartMaster()
		settles(t, worker, map[string]string{ruleB: ""})
	})
}

func TestGate_OversizedFile(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		c.Checker = wordChecker{}
		master, worker := c.StartMaster(), c.StartWorker("1")
		master.Write(limitedRule, "good")
		settles(t, worker, map[string]string{limitedRule: "good"})

		large := strings.Repeat("a\r", 100) // Check would convert it, if the gate read it
		master.Write(limitedRule, large)
		settles(t, worker, map[string]string{limitedRule: "good"})
		master.Store.AcceptShrink()
		settles(t, worker, map[string]string{limitedRule: large})

		master.Stop()
		c.StartMaster()
		settles(t, c.StartWorker("2"), map[string]string{limitedRule: large})
	})
}

// The gate frees the content of large files of groups, but still keeps their last good versions.
func TestGate_LargeGroupFile(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		const conf = "etc/shared/web/agent.conf"
		c.Checker = wordChecker{}
		master := c.StartMaster()
		large := strings.Repeat("a", 9<<20)
		for _, content := range []string{large, "broken"} {
			master.Write(conf, content)
			settles(t, master, nil)
		}
		if got := master.Read("queue/db/testudo-released/" + conf); got != large {
			t.Errorf("the copy has %d bytes: %.80s", len(got), got)
		}
	})
}
