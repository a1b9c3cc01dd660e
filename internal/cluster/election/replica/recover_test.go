package replica

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/cluster/election/replica/content"
	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

func (n *node) setFault(fault func(op string) error) { n.fault.Store(&fault) }

func contentsFull(op string) error {
	if op == content.OpWrite {
		return syscall.ENOSPC
	}
	return nil
}

func (n *node) path(file string) string {
	id, _ := n.current()
	return filepath.Join(n.cfg.raftDir(id), file)
}

func flipBit(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	data[len(data)/2] ^= 1
	return os.WriteFile(path, data, 0o600)
}

func TestPromote_OldLineageGivesWayAndKeepsABackup(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		b := c.nodes["b"]
		c.wantError(b.Promote(t.Context()), "has a master")
		c.put(lease, "1")
		c.converge(two, "1")
		c.isolate("a", true)
		c.put(lease, "only at a")
		time.Sleep(2 * time.Second)
		check.Must(c.t, b.Promote(t.Context()))
		_, promoted := c.master("b")
		c.put(promoted, "2")
		epoch := promoted.Epoch()
		if s := b.Status(); s.Lineage != 2 || s.Term <= lease.Term() || s.Reason != "an operator promoted b by force" {
			t.Errorf("the promoted node: %+v", s)
		}

		c.isolate("a", false)
		c.converge(two, "1", "2")
		if lease.Err() == nil {
			t.Error("the old lineage still has a master")
		}
		backup, err := os.ReadFile(filepath.Join(a.cfg.Dir, "lineage-1.backup"))
		check.Must(c.t, err)
		check.Must(c.t, restore(t, b, bytes.NewReader(backup)))
		c.converge(two, "1", "only at a")
		if _, restored := c.master(); lease.Epoch() != 0 || epoch == 0 || restored.Epoch() == 0 || restored.Epoch() == epoch {
			t.Errorf("epochs: %d, %d, %d", lease.Epoch(), epoch, restored.Epoch())
		}
	})
}

func TestPromote_TwoSurvivorsAgreeOnOne(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		for _, name := range three {
			c.isolate(name, true)
		}
		time.Sleep(2 * time.Second)
		check.Must(c.t, c.nodes["b"].Promote(t.Context()))
		check.Must(c.t, c.nodes["c"].Promote(t.Context()))
		_, atB := c.master("b")
		if _, atC := c.master("c"); atB.Epoch() == atC.Epoch() {
			t.Error("workers can't tell the two ledgers apart")
		}
		for _, name := range three {
			c.isolate(name, false)
		}
		for _, name := range three {
			n := c.nodes[name]
			c.eventually(name+" votes in lineage 2", 20*time.Second, func() bool { return n.Status().Lineage == 2 && len(n.voters()) == 3 })
		}
		_, lease := c.master()
		c.put(lease, "1")
		c.converge(three, "1")
	})
}

func TestPromote_TakesTheNewestLogThatAnswers(t *testing.T) {
	tests := map[string]func(*cluster, *node){
		"lagging": func(*cluster, *node) {},
		"damaged": func(c *cluster, b *node) { check.Must(c.t, flipBit(b.path(snapshotFile))) },
		"wiped":   func(c *cluster, b *node) { c.wipe(b.name) },
	}
	for name, harm := range tests {
		t.Run(name, func(t *testing.T) {
			formed(t, []string{"a", "b", "c", "d", "w"}, func(t *testing.T, c *cluster) {
				_, lease := c.master()
				c.kill("b")
				c.kill("c")
				c.put(lease, "1")
				check.Must(c.t, c.putFile(lease, "file"))
				c.kill("d")
				c.kill("a")
				harm(c, c.nodes["b"])
				b := c.start("b")
				time.Sleep(2 * time.Second)

				c.nodes["w"].setFault(contentsFull)
				check.Must(c.t, b.Promote(t.Context()))
				c.nodes["w"].fault.Store(nil)
				_, promoted := c.master()
				c.checkFile(promoted, "file")
				c.eventually("the witness joins", 5*time.Second, func() bool { return len(b.Status().Members) == 2 })
				c.converge([]string{"b", "w"}, "1")
				_, err := os.Stat(filepath.Join(c.nodes["w"].cfg.Dir, "lineage-1.backup"))
				check.Must(c.t, err)
			})
		})
	}
}

func TestPromote_KeepsRecordsWhoseContentsAreLost(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		b := c.nodes["b"]
		b.setFault(contentsFull)
		check.Must(c.t, c.putFile(lease, "file"))
		time.Sleep(2 * time.Second)
		c.kill("a")
		time.Sleep(2 * time.Second)
		check.Must(c.t, b.Promote(t.Context()))
		_, promoted := c.master()
		record, kept := promoted.Get(ledger.Files, "file")
		if _, err := promoted.Contents().Open(t.Context(), record.Content); !kept || !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the record is kept: %v; its content: %v", kept, err)
		}
	})
}

func TestPromote_FoundsIfNoNodeHasALedger(t *testing.T) {
	simulate(t, three, func(t *testing.T, c *cluster) {
		c.start("c")
		b := c.start("b")
		check.Must(c.t, b.Promote(t.Context()))
		check.Must(c.t, b.WaitMember(c.within(5*time.Second), "c"))
	})
}

func TestRestore_OldBackupSupersedesTheSurvivors(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.put(lease, "1")
		var backup bytes.Buffer
		check.Must(c.t, a.Backup(t.Context(), &backup))
		for _, pair := range [][2]string{{"a", "b"}, {"b", "a"}} {
			c.kill(pair[0])
			time.Sleep(2 * time.Second)
			check.Must(c.t, c.nodes[pair[1]].Promote(t.Context()))
			check.Must(c.t, c.start(pair[0]).WaitMember(c.within(20*time.Second), pair[0]))
		}
		c.kill("a")
		c.wipe("a")
		time.Sleep(2 * time.Second)
		a = c.start("a")
		check.Must(c.t, restore(t, a, &backup))
		c.eventually("b joins", 10*time.Second, func() bool { return c.nodes["b"].Status().Master == "a" })
	})
}

func TestRestore_InterruptedOneChangesNothing(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		c.put(lease, "1")
		backup := newTables()
		backup.change(ledger.Put(ledger.Keys, "staged", nil))
		check.Must(c.t, lease.stage(t.Context(), backup))
		c.kill("a")
		next, nextLease := c.master()
		if !slices.Equal(next.keys(), []string{"1"}) || nextLease.Epoch() != 0 || next.instance().machine.has(stagedPrefix+ledger.Keys, "staged") {
			t.Errorf("the next master has the keys %v, or still the staged ones", next.keys())
		}
	})
}

func TestDamage_NodeCopiesFromAnother(t *testing.T) {
	tests := map[string]func(*node) error{
		"damaged snapshot": func(n *node) error { return flipBit(n.path(snapshotFile)) },
		"missing snapshot": func(n *node) error { return os.Remove(n.path(snapshotFile)) },
		"truncated log":    func(n *node) error { return os.Truncate(n.path(logstore.LogFile), 100) },
		"missing vote":     func(n *node) error { return os.Remove(n.path(logstore.VoteFile)) },
		"missing files":    func(n *node) error { return os.RemoveAll(n.path("")) },
	}
	for name, damage := range tests {
		t.Run(name, func(t *testing.T) {
			formed(t, three, func(t *testing.T, c *cluster) {
				old, lease := c.master()
				c.put(lease, "1")
				c.kill("a")
				check.Must(c.t, damage(old))
				a := c.start("a", func(cfg *Config) { cfg.Seeds = nil })
				c.converge(three, "1")
				c.awaitVoters(a, three...)
				if a.report().ID == old.report().ID || !strings.Contains(a.log.String(), "is damaged") {
					t.Error("the node has kept its ID, or hasn't logged the damage")
				}
			})
		})
	}
}

func TestDamage_OnlyMemberRefuses(t *testing.T) {
	formed(t, one, func(_ *testing.T, c *cluster) {
		c.kill("a")
		check.Must(c.t, flipBit(c.nodes["a"].path(snapshotFile)))
		_, err := c.open("a")
		c.wantError(err, "no other master has a copy; move ")
	})
}

func TestOpen_RefusesTheStateOfAnotherNode(t *testing.T) {
	formed(t, one, func(_ *testing.T, c *cluster) {
		c.kill("a")
		_, err := c.open("a", func(cfg *Config) { cfg.Name = "b" })
		c.wantError(err, `belongs to node "a" of cluster "test"`)
		_, err = c.open("a", func(cfg *Config) { cfg.Witness = true })
		c.wantError(err, "a witness can't become")
	})
}

func TestDisk_MasterIsReplacedAndReturns(t *testing.T) {
	tests := map[string]func(repaired <-chan struct{}) error{
		"full": func(<-chan struct{}) error { return syscall.ENOSPC },
		"hung": func(repaired <-chan struct{}) error { <-repaired; return nil },
	}
	for name, fault := range tests {
		t.Run(name, func(t *testing.T) {
			formed(t, three, func(t *testing.T, c *cluster) {
				a, lease := c.master()
				repaired := make(chan struct{})
				a.setFault(func(string) error { return fault(repaired) })
				start := time.Now()
				err := lease.Commit(t.Context(), ledger.Put(ledger.Keys, "lost", nil))
				if !errors.Is(err, ledger.ErrDeposed) || time.Since(start) > stallTimeouts*defaultTimeout+time.Second {
					t.Errorf("Commit returned %v after %v", err, time.Since(start))
				}
				next, nextLease := c.master("b", "c")
				c.put(nextLease, "1")
				if m, _ := next.Survey(t.Context()).Member("a"); m.Problem == "" || !a.hasCondition(ConditionProblem.Name) {
					t.Errorf("the failed node: %+v", m)
				}
				a.fault.Store(nil)
				close(repaired)
				c.converge(three, "1")
				c.wantError(next.Transfer(t.Context(), "a"), "its disk has just failed")
				time.Sleep(unfitTime)
				check.Must(c.t, next.Transfer(t.Context(), "a"))
			})
		})
	}
}

func TestCommit_Refusals(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		if err := lease.Commit(t.Context(), ledger.Put(ledger.Keys, "big", make([]byte, ledger.MaxCommit))); !errors.Is(err, ledger.ErrTooLarge) {
			t.Errorf("a large commit: %v", err)
		}
		c.nodes["b"].setFault(contentsFull)
		check.Must(c.t, c.putFile(lease, "on two disks"))
		c.nodes["c"].setFault(contentsFull)
		if err := c.putFile(lease, "on one disk"); !errors.Is(err, ledger.ErrContents) {
			t.Errorf("a file without a majority: %v", err)
		}
		if files := slices.Collect(lease.All(ledger.Files)); len(files) != 1 {
			t.Errorf("%d files were committed", len(files))
		}
		c.put(lease, "the term goes on")
	})
}

func TestCompaction_OldMasterGetsASnapshot(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		check.Must(c.t, c.putFile(lease, "file"))
		// Isolate a and fill its log with uncommitted entries, so that it gets longer than
		// the new master's.
		c.isolate("a", true)
		for range 50 {
			go lease.Commit(t.Context(), ledger.Put(ledger.Keys, "lost", nil))
		}
		next, nextLease := c.master("b", "c")
		_, in := next.current()
		elected := in.raft.LastIndex()
		for range 3 {
			check.Must(c.t, nextLease.Commit(t.Context(), ledger.Put(ledger.Keys, "big", make([]byte, compactBytes/3))))
		}
		c.eventually("the log is compacted", 3*time.Second, func() bool {
			first, _ := in.disk.store.FirstIndex()
			return first == 0 || first > elected // the members' marks may follow the compaction
		})
		c.isolate("a", false)
		c.put(nextLease, "next")
		c.converge(three, "big", "next")
		check.Must(c.t, next.Transfer(t.Context(), "a"))
		c.checkFile(a.lease(), "file")
	})
}

func TestBackup_RestoresAndFounds(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.put(lease, "1")
		check.Must(c.t, c.putFile(lease, "file"))
		var backup bytes.Buffer
		check.Must(c.t, a.Backup(t.Context(), &backup))
		c.put(lease, "2")

		c.wantError(restore(t, c.nodes["b"], bytes.NewReader(backup.Bytes())), "isn't the master")
		for _, bad := range [][]byte{
			nil,
			backup.Bytes()[:backup.Len()/2],
			bytes.Replace(backup.Bytes(), []byte("secret of 1"), []byte("secret of 9"), 1),
			bytes.Replace(backup.Bytes(), []byte("filefile"), []byte("pilefile"), 1),
		} {
			c.wantError(restore(t, a, bytes.NewReader(bad)), "can't read the backup")
		}
		c.converge(three, "1", "2")

		check.Must(c.t, restore(t, a, bytes.NewReader(backup.Bytes())))
		if _, next := c.master(); lease.Err() == nil || next.Term() <= lease.Term() {
			t.Error("the restore hasn't ended the term")
		}
		c.converge(three, "1")

		for _, name := range three {
			c.kill(name)
			c.wipe(name)
		}
		check.Must(c.t, restore(t, c.start("b"), &backup))
		_, founded := c.master()
		c.checkFile(founded, "file")
		c.start("a")
		c.converge(two, "1")
	})
}

func TestSecrets_StayInPrivateFiles(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		c.put(lease, "1")
		check.Must(c.t, c.putFile(lease, "file"))
		c.converge(two, "1")
		for _, n := range c.nodes {
			check.Must(c.t, filepath.Walk(n.cfg.Dir, func(path string, info fs.FileInfo, err error) error {
				if err == nil && info.Mode().Perm()&^0o750 != 0 {
					t.Errorf("%s has the mode %v", path, info.Mode())
				}
				return err
			}))
			if strings.Contains(n.log.String(), "secret") {
				t.Errorf("%s has logged a value", n.name)
			}
		}
	})
}

// restore calls Replica.Restore with the default access.
func restore(t *testing.T, n *node, backup io.Reader) error {
	_, err := n.Restore(t.Context(), backup, ledger.AccessOfBoth)
	return err
}
