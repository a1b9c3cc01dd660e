package replica

import (
	"bytes"
	"errors"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

// These tests cover our workarounds for the behaviour of the raft library.

func (n *node) instance() *instance {
	_, in := n.current()
	return in
}

// send passes a request of raft to the node, as if another node had sent it.
func (n *node) send(request raftRequest, body []byte) raftResponse {
	id, _ := n.current()
	request.To, request.Lineage = id.serverID(), id.Lineage
	return n.answerRaft(n.c.t.Context(), &request, bytes.NewReader(body))
}

func (n *node) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.report().ID), Addr: []byte(n.name)}
}

// snapshotFor returns a request in which n offers a snapshot of size bytes at index.
func (n *node) snapshotFor(index, term uint64, size int) raftRequest {
	return raftRequest{Snapshot: &raft.InstallSnapshotRequest{
		RPCHeader: n.header(), SnapshotVersion: raft.SnapshotVersionMax, Term: term, LastLogIndex: index, LastLogTerm: term,
		Configuration: raft.EncodeConfiguration(n.instance().raft.GetConfiguration().Configuration()), Size: int64(size),
	}}
}

func compactEarly(cfg *Config) { cfg.CompactBytes = 1 }

// If a leader reads an entry during its compaction, it must not get a different entry.
func TestLog_HasNoEntryAfterItsCompaction(t *testing.T) {
	simulate(t, one, func(t *testing.T, c *cluster) {
		a := c.start("a", compactEarly)
		_, lease := c.master()
		in := a.instance()
		c.put(lease, "1")
		c.eventually("the log is compacted", 3*time.Second, func() bool { return in.disk.snapshots.latest().Index == in.raft.LastIndex() })
		synctest.Wait() // raft deletes the entries after it has stored the snapshot
		var e raft.Log
		if err := in.log.GetLog(in.raft.LastIndex(), &e); !errors.Is(err, raft.ErrLogNotFound) {
			t.Errorf("GetLog returned %+v, %v", e, err)
		}
	})
}

func TestSnapshot_ReplacesALogOfTheSameLength(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, b := c.nodes["a"], c.nodes["b"]
		c.isolate("b", true)
		index, term := b.report().LastIndex, b.report().Term+1
		var body bytes.Buffer
		check.Must(c.t, a.instance().machine.clone().write(&body))
		if response := b.send(a.snapshotFor(index, term, body.Len()), body.Bytes()); !response.Success {
			t.Fatalf("the snapshot: %+v", response)
		}
		time.Sleep(retryDelay)
		if got := b.instance().raft.Stats(); got["last_log_index"] != "0" {
			t.Errorf("raft still counts the entries that it has deleted: %v", got)
		}
		next := &raft.AppendEntriesRequest{
			RPCHeader: a.header(), Term: term, PrevLogEntry: index, PrevLogTerm: term,
			Entries: []*raft.Log{{Index: index + 1, Term: term, Type: raft.LogNoop}},
		}
		if response := b.send(raftRequest{Append: next}, nil); !response.Success {
			t.Errorf("the entry after the snapshot: %+v", response)
		}
	})
}

// A node must stop raft if it can't load a snapshot. Otherwise it would accept the entries
// after the snapshot, and raft would panic at the gap.
func TestSnapshot_ThatCantBeLoadedStopsRaft(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, b := c.nodes["a"], c.nodes["b"]
		body := []byte("testudo tables 2\n")
		for range 2 {
			if response := b.send(a.snapshotFor(1000, b.report().Term, len(body)), body); response.Success {
				t.Fatal("the node has acknowledged the snapshot")
			}
		}
		c.eventually("b reports a problem", 3*time.Second, func() bool { return b.Status().Problem != "" })
	})
}

// Raft saves a vote's term and its candidate in two writes. A crash in between must not
// turn into a vote for the previous candidate, which raft would grant without comparing the
// logs.
func TestVote_InterruptedOneIsNotForTheLastCandidate(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, b := c.nodes["a"], c.nodes["b"]
		c.isolate("b", true)
		term := b.report().Term + 1
		store := b.instance().disk.store
		check.Must(c.t, store.Set([]byte("LastVoteCand"), []byte("a")))
		check.Must(c.t, store.SetUint64([]byte("LastVoteTerm"), term))
		stale := &raft.RequestVoteRequest{RPCHeader: a.header(), Term: term, LastLogIndex: firstIndex, LastLogTerm: 1}
		if b.send(raftRequest{Vote: stale}, nil).Success {
			t.Error("the node has voted for a candidate that lacks committed entries")
		}
	})
}

func TestVote_MissingFileIsDamageAlsoWithAnEmptyLog(t *testing.T) {
	simulate(t, one, func(_ *testing.T, c *cluster) {
		a := c.start("a", compactEarly)
		_, lease := c.master()
		check.Must(c.t, lease.Commit(c.t.Context(), ledger.Put(ledger.Keys, "1", nil)))
		c.eventually("the log is empty", 3*time.Second, func() bool {
			last, _ := a.instance().disk.store.LastIndex()
			return last == 0
		})
		c.kill("a")
		check.Must(c.t, os.Remove(a.path(logstore.VoteFile)))
		_, err := c.open("a")
		c.wantError(err, "damaged")
	})
}

func TestSnapshot_FullDiskOfAJoiningNodeIsReported(t *testing.T) {
	formed(t, one, func(_ *testing.T, c *cluster) {
		var full atomic.Bool
		full.Store(true)
		b := c.start("b", func(cfg *Config) {
			cfg.Disk = func(op string) error {
				if op == OpSnapshot && full.Load() {
					return syscall.ENOSPC
				}
				return nil
			}
		})
		c.awaitProblem(b, "no space left")
		full.Store(false)
		check.Must(c.t, b.WaitMember(c.within(30*time.Second), "b"))
	})
}
