package filesync_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/clustertest"
	"testudo/internal/testkit/ledgertest"
)

// elected runs a test on the fake clock, with an empty ledger.
func elected(t *testing.T, test func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger)) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		c.Rescue, c.Checker = true, wordChecker{}
		defer c.Stop()
		test(t, c, new(ledgertest.Ledger))
	})
}

// commit commits the master's files, and lets Testudo workers fetch them.
func commit(t *testing.T, master *clustertest.Node, paths ...string) {
	t.Helper()
	if err := master.Master.Commit(t.Context(), paths...); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// has checks a node's files. In want, "" means that the file must not exist.
func has(t *testing.T, n *clustertest.Node, want map[string]string) {
	t.Helper()
	for path, content := range want {
		if got := n.Read(path); got != content && (content != "" || !strings.Contains(got, "no such file")) {
			t.Fatalf("%s has %.40q in %s, want %.40q", n.Name, got, path, content)
		}
	}
}

func hasCondition(n *clustertest.Node, name string) bool {
	return slices.ContainsFunc(n.Health.All(), func(c status.Condition) bool { return c.Name == name })
}

// hookedLease calls a function before each commit with changes, and before each Put.
type hookedLease struct {
	ledger.Lease
	beforeCommit atomic.Pointer[func(ctx context.Context) error]
	beforePut    atomic.Pointer[func()]
	lostContents bool // Open fails for all files
}

func (h *hookedLease) Commit(ctx context.Context, changes ...ledger.Change) error {
	if hook := h.beforeCommit.Load(); hook != nil && len(changes) > 0 {
		if err := (*hook)(ctx); err != nil {
			return err
		}
	}
	return h.Lease.Commit(ctx, changes...)
}

func (h *hookedLease) Contents() ledger.Contents { return h }

func (h *hookedLease) Put(digest manifest.Digest, r io.Reader) error {
	if hook := h.beforePut.Swap(nil); hook != nil {
		(*hook)()
	}
	return h.Lease.Contents().Put(digest, r)
}

func (h *hookedLease) Open(ctx context.Context, digest manifest.Digest) (io.ReadCloser, error) {
	if h.lostContents {
		return nil, fs.ErrNotExist
	}
	return h.Lease.Contents().Open(ctx, digest)
}

func TestCommit_OneForEachGeneration(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		lease := l.Elect()
		master := c.Elect("1", lease)
		c.StartWorker("2")
		synctest.Wait()
		before := l.Commits()
		master.Write(someList, strings.Repeat("x", 32<<10+1))
		for i := range 34 {
			master.Write(fmt.Sprintf("etc/rules/%02d.xml", i), strings.Repeat(fmt.Sprintf("%02d", i), 16<<10))
		}
		c.WaitEqual(inStep)
		if got := l.Commits() - before; got != 1 {
			t.Errorf("%d commits, want 1", got)
		}
		for path, inline := range map[string]bool{someList: false, "etc/rules/31.xml": true, "etc/rules/32.xml": false} {
			if r, ok := lease.Get(ledger.Files, path); !ok || r.Content.IsZero() != inline {
				t.Errorf("%s: committed %t, in the log %t, want %t", path, ok, r.Content.IsZero(), inline)
			}
		}
		c.Verify()
	})
}

func TestCommit_KeysCostNoCommit(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		var calls atomic.Int32
		var failing atomic.Bool
		c.ChangeMaster = func(cfg *filesync.MasterConfig) {
			cfg.KeysChanged = func(context.Context) error {
				calls.Add(1)
				if failing.Load() {
					return errors.New("no room")
				}
				return nil
			}
		}
		c.Node("1").Write(keys, "001 aa any 1\n")
		lease := l.Elect()
		master, worker := c.Elect("1", lease), c.StartWorker("2")
		c.WaitEqual(inStep)
		before := l.Commits()

		failing.Store(true)
		master.Write(keys, twoKeys)
		settles(t, worker, map[string]string{keys: "001 aa any 1\n"})
		failing.Store(false)
		c.WaitEqual(inStep)
		if _, ok := lease.Get(ledger.Files, keys); ok || l.Commits() != before {
			t.Errorf("%d commits; client.keys in the table: %t", l.Commits()-before, ok)
		}

		calls.Store(0)
		master.Write(ruleA, "a")
		commit(t, master)
		if calls.Load() != 0 {
			t.Error("the key store was asked although client.keys is unchanged")
		}
		c.Verify(`Can't replicate client.keys`)
	})
}

func TestCommit_WorkersGetOnlyCommittedFiles(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		lease := &hookedLease{Lease: l.Elect()}
		large := strings.Repeat("old", 20_000)
		c.Node("1").Write(ruleA, "old")
		c.Node("1").Write(someList, large)
		master := c.Elect("1", lease)

		transferred := make(chan struct{})
		lease.beforeCommit.Store(new(func(ctx context.Context) error {
			select {
			case <-transferred:
			case <-ctx.Done():
			}
			return ctx.Err()
		}))
		for _, path := range []string{ruleA, ruleB, someList} {
			master.Write(path, "new")
		}
		done := make(chan error, 1)
		go func() { done <- master.Master.Commit(t.Context(), ruleA) }()
		synctest.Wait()
		master.Write(keys, twoKeys)
		worker := c.StartWorker("2")
		settles(t, worker, map[string]string{ruleA: "old", ruleB: "", someList: large, keys: twoKeys})
		if len(done) > 0 {
			t.Fatalf("Commit returned before the commit: %v", <-done)
		}

		close(transferred)
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		c.WaitEqual(time.Second)
		c.Verify()
	})
}

func TestCommit_FileChangesWhileItIsCopied(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		lease := &hookedLease{Lease: l.Elect()}
		master := c.Elect("1", lease)
		synctest.Wait()
		second := strings.Repeat("2", 50_000)
		master.Write(someList, strings.Repeat("1", 50_000))
		lease.beforePut.Store(new(func() { master.Write(someList, second) }))
		commit(t, master, someList)
		if r, _ := lease.Get(ledger.Files, someList); r.Content != manifest.DigestOf([]byte(second)) {
			t.Error("the ledger lacks the second version")
		}
	})
}

func TestCommit_TwoEditsDoNotMix(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		lease := &hookedLease{Lease: l.Elect()}
		master := c.Elect("1", lease)
		synctest.Wait()
		edit := func(text string) {
			master.Write("etc/lists/a-small", text)
			master.Write("etc/lists/b-large", strings.Repeat(text, 50_000))
		}
		edit("1")
		lease.beforePut.Store(new(func() { edit("2") }))
		// Simulate a master that dies after one more commit: all later commits fail.
		var commits atomic.Int32
		lease.beforeCommit.Store(new(func(context.Context) error {
			if commits.Add(1) > 1 {
				return ledger.ErrDeposed
			}
			return nil
		}))
		commit(t, master, "etc/lists/a-small")
		has(t, c.Elect("2", l.Elect()), map[string]string{"etc/lists/a-small": "2", "etc/lists/b-large": strings.Repeat("2", 50_000)})
	})
}

func TestCommit_HeldBackFilesAreNotAcknowledged(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		c.Node("1").Write(ruleA, "good")
		master := c.Elect("1", l.Elect())
		master.Write(ruleA, "broken")
		master.Write(ruleB, "fine")
		master.Write("etc/lists/l.tmp", "never synchronised")
		for path, want := range map[string]string{ruleA: "line 1: the word", "etc/lists/l.tmp": "excluded from synchronisation"} {
			if err := master.Master.Commit(t.Context(), path); !errcode.Has(err, errcode.NotReplicated) || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v", path, err)
			}
		}
		commit(t, master, ruleB)
		commit(t, master)
		has(t, c.Elect("2", l.Elect()), map[string]string{ruleA: "good", ruleB: "fine"})
	})
}

func TestCommit_IsRepeatedAfterAFailure(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		lease := &hookedLease{Lease: l.Elect()}
		master, worker := c.Elect("1", lease), c.StartWorker("2")
		lease.beforeCommit.Store(new(func(context.Context) error { return ledger.ErrContents }))
		master.Write(ruleA, "a")
		if err := master.Master.Commit(t.Context(), ruleA); !errcode.Has(err, errcode.NotReplicated) {
			t.Fatal(err)
		}
		settles(t, worker, map[string]string{ruleA: ""})
		if !hasCondition(master, "files-not-replicated") || master.Log.Count("Can't replicate changed files") != 1 {
			t.Errorf("want a condition and one log line: %v", master.Health.All())
		}
		lease.beforeCommit.Store(nil)
		c.WaitEqual(3 * time.Second)
		if hasCondition(master, "files-not-replicated") {
			t.Error("the condition is still raised")
		}
	})
}

func TestCommit_AtTheEndOfTheTerm(t *testing.T) {
	tests := map[string]func(l *ledgertest.Ledger, lease *hookedLease, master *clustertest.Node){
		"nothing has changed": func(l *ledgertest.Ledger, _ *hookedLease, _ *clustertest.Node) { l.Elect() },
		"during the commit": func(l *ledgertest.Ledger, lease *hookedLease, master *clustertest.Node) {
			master.Write(ruleA, "a")
			lease.beforeCommit.Store(new(func(context.Context) error { l.Elect(); return nil }))
		},
		"the role has stopped": func(_ *ledgertest.Ledger, _ *hookedLease, master *clustertest.Node) { master.Stop() },
	}
	for name, end := range tests {
		t.Run(name, func(t *testing.T) {
			elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
				lease := &hookedLease{Lease: l.Elect()}
				master, worker := c.Elect("1", lease), c.StartWorker("2")
				synctest.Wait()
				end(l, lease, master)
				if err := master.Master.Commit(t.Context()); !errors.Is(err, ledger.ErrDeposed) {
					t.Errorf("got %v, want ErrDeposed", err)
				}
				synctest.Wait()
				has(t, worker, map[string]string{ruleA: ""})
			})
		})
	}
}

func TestAwait_IncludesTheCommit(t *testing.T) {
	elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
		master, worker := c.Elect("1", l.Elect()), c.StartWorker("2")
		synctest.Wait()
		master.Write(ruleA, "a")
		if got := master.Master.Await(t.Context(), []string{ruleA}); !slices.Equal(got, []filesync.Arrival{{Worker: "2"}}) {
			t.Errorf("got %v", got)
		}
		has(t, worker, map[string]string{ruleA: "a"})
	})
}

func TestCommit_LostKeysCannotBeReleased(t *testing.T) {
	for name, lose := range map[string]func(*clustertest.Node){
		"empty":   func(n *clustertest.Node) { n.Write(keys, "") },
		"missing": func(n *clustertest.Node) { n.Remove(keys) },
	} {
		t.Run(name, func(t *testing.T) {
			elected(t, func(t *testing.T, c *clustertest.Cluster, l *ledgertest.Ledger) {
				c.ChangeMaster = func(cfg *filesync.MasterConfig) { cfg.HasKeys = func() bool { return true } }
				c.Node("1").Write(keys, twoKeys)
				master, worker := c.Elect("1", l.Elect()), c.StartWorker("2")
				c.WaitEqual(inStep)
				lose(master)
				master.Store.AcceptShrink()
				settles(t, worker, map[string]string{keys: twoKeys})
				if master.Log.Has("accept") {
					t.Errorf("the log speaks of accepting the loss: %q", master.Log.All())
				}
			})
		})
	}
}
