package replica

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

const (
	// defaultTimeout is the default of Config.Timeout.
	defaultTimeout = 500 * time.Millisecond
	// commitNotice is how soon an idle leader tells the followers of a commit. Raft adds
	// random jitter, which can double it.
	commitNotice = 250 * time.Millisecond
	// stallTimeouts is how many times the timeout one write may take before the disk
	// counts as hung.
	stallTimeouts = 4
	// retryDelay is the pause between attempts that are expected to succeed soon.
	retryDelay = 100 * time.Millisecond

	// A snapshot replaces the log once the log has grown by compactBytes or by a quarter of
	// the last snapshot, whichever is larger. So a change costs the same for tables of any
	// size. The newest entries stay, for a lagging follower.
	compactBytes    = 8 << 20
	trailingEntries = 1024
	trailingBytes   = 2 << 20

	cachedEntries = 256
)

var errStalled = errors.New("the disk has stalled")

// instance is one run of raft. A node starts a new instance after a disk failure, and
// whenever its identity changes.
type instance struct {
	r   *Replica
	cfg Config
	id  identity // a copy from the start; its Members and Former may be stale

	ctx     context.Context
	stop    context.CancelCauseFunc
	tasks   sync.WaitGroup
	started chan struct{} // closed once the Replica has published the instance
	wake    chan struct{}

	disk      *disk
	log       *guardedLog
	machine   *machine
	transport *transport
	raft      *raft.Raft

	configuring sync.Mutex // serialises calls of configure

	startIndex uint64        // the last entry at the start
	startMarks ledger.Record // the marks at startIndex, which raft applies only once it has a leader
	peersAsked time.Time     // see beforeCandidacy

	leadership atomic.Pointer[leadership] // the most recent leadership; it may have ended
	invitation atomic.Pointer[takeOver]   // why this node last called an election
}

// startInstance starts raft on d, which it then owns. reason, if not empty, says why the
// node calls its first election.
func (r *Replica) startInstance(ctx context.Context, id identity, d *disk, reason string) (*instance, error) {
	in := &instance{r: r, cfg: r.cfg, id: id, disk: d, started: make(chan struct{}), wake: make(chan struct{}, 1)}
	in.ctx, in.stop = context.WithCancelCause(ctx)
	d.snapshots.onDamage = in.stop
	in.log = &guardedLog{Store: d.store, snapshots: d.snapshots, fail: in.stop, committed: in.committed, beforeTerm: in.beforeCandidacy}
	in.machine = &machine{
		onEntry: in.applied, onError: in.stop, notable: in.wake, newWants: make(chan struct{}, 1),
		feed: r.cfg.Feed, tables: newTables(), wanted: map[manifest.Digest]bool{},
	}
	in.cfg.Feed.Replace(in.machine.all)
	in.transport = newTransport(in)
	context.AfterFunc(in.ctx, d.store.StopWrites)
	cache, err := raft.NewLogCache(cachedEntries, in.log)
	if err == nil {
		in.raft, err = raft.NewRaft(in.raftConfig(), in.machine, cache, in.log, d.snapshots, in.transport)
	}
	if err != nil {
		in.stop(err)
		in.cfg.Feed.Replace(nil)
		return nil, errors.Join(context.Cause(in.ctx), d.store.Close())
	}
	if t, err := in.loggedTables(); err == nil { // otherwise raft runs into the same error
		in.startIndex = t.index
		in.startMarks, _ = t.records[tableCluster].get(keyMarks)
	}
	in.log.running.Store(true)
	in.raft.RegisterObserver(raft.NewObserver(nil, false, func(*raft.Observation) bool {
		wakeup.Notify(in.wake)
		return false
	}))
	in.tasks.Go(in.watch)
	in.tasks.Go(in.compact)
	in.tasks.Go(in.keepContents)
	if isOnlyVoter(in.servers(), id.serverID()) {
		in.tasks.Go(func() { in.callElection(takeOver{Term: in.raft.CurrentTerm(), Reason: reason}) })
	}
	return in, nil
}

func (in *instance) raftConfig() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = in.id.serverID()
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = in.cfg.Timeout, in.cfg.Timeout, in.cfg.Timeout
	c.CommitTimeout = commitNotice
	c.BatchApplyCh = true
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true
	// Disable raft's automatic snapshots; instance.compact takes them.
	c.SnapshotInterval, c.SnapshotThreshold = time.Hour, 1<<62
	c.Logger = hclog.NewNullLogger()
	if in.cfg.Log.Enabled(in.ctx, logging.LevelDebug2) {
		c.Logger = hclog.New(&hclog.LoggerOptions{Name: "raft", Level: hclog.Info, DisableTime: true, Output: debugWriter{in.cfg.Log}})
	}
	return c
}

// debugWriter forwards the raft library's log output at debug level. That output never
// contains the data of an entry.
type debugWriter struct{ log *slog.Logger }

func (w debugWriter) Write(line []byte) (int, error) {
	w.log.Log(context.Background(), logging.LevelDebug2, strings.TrimSpace(string(line)))
	return len(line), nil
}

// close stops the instance and waits for it. It returns the first cause for which the
// instance was stopped.
func (in *instance) close() error {
	in.stop(ErrClosed)
	in.tasks.Wait()
	in.cfg.Feed.Replace(nil)
	if err := in.disk.store.Close(); err != nil {
		in.cfg.Log.Warn("Closing the log of the masters failed", "error", err)
	}
	return context.Cause(in.ctx)
}

// watch follows raft's state and the disk, and shuts raft down when the instance stops.
func (in *instance) watch() {
	ticker := time.NewTicker(in.cfg.Timeout)
	defer ticker.Stop()
	for in.ctx.Err() == nil {
		in.applyTimeout()
		in.followLeadership()
		in.r.refresh()
		select {
		case <-in.wake:
		case <-ticker.C:
		case <-in.disk.store.Damaged():
			in.stop(in.disk.store.Problem())
		case <-in.ctx.Done():
		}
		// Stop a leader whose disk hangs. It would go on sending heartbeats, so no other
		// node would replace it.
		if in.isStalled() && in.leadingTerm() != 0 && !isOnlyVoter(in.servers(), in.id.serverID()) {
			in.stop(errStalled)
		}
	}
	done := in.raft.Shutdown()
	in.transport.client.close()
	in.r.noteStop(context.Cause(in.ctx))
	_ = done.Error() // blocks until raft's goroutines have ended; always returns nil
}

func (in *instance) isStalled() bool {
	return in.disk.store.Stalled() > stallTimeouts*in.r.timeout.get()
}

// leadingTerm returns the term in which this node is raft's leader, or 0.
func (in *instance) leadingTerm() uint64 {
	term := in.raft.CurrentTerm()
	if in.raft.State() != raft.Leader || in.raft.CurrentTerm() != term {
		return 0
	}
	return term
}

func (in *instance) followLeadership() {
	term, last := in.leadingTerm(), in.leadership.Load()
	if last != nil && last.term == term {
		return
	}
	if last != nil {
		last.end(errors.New("this node has lost contact with the majority"))
	}
	if term != 0 {
		next := newLeadership(in, term)
		in.leadership.Store(next)
		in.tasks.Go(next.run)
		in.tasks.Go(next.stayAwake)
	}
}

// leading returns the current leadership, or nil. in may be nil.
func (in *instance) leading() *leadership {
	if in == nil {
		return nil
	}
	if l := in.leadership.Load(); l != nil && l.ctx.Err() == nil {
		return l
	}
	return nil
}

// leader returns raft's leader, which may be a witness. The receiver may be nil.
func (in *instance) leader() (server, bool) {
	if in == nil || in.ctx.Err() != nil {
		return server{}, false
	}
	address, id := in.raft.LeaderWithID()
	return server{ID: id, Address: string(address), Voter: true}, id != ""
}

func (in *instance) applied(term, sequence uint64) {
	if l := in.leadership.Load(); l != nil && l.term == term {
		l.finish(sequence)
	}
}

// servers returns the members, including a change that isn't committed yet.
func (in *instance) servers() []server {
	list := in.raft.GetConfiguration().Configuration().Servers
	servers := make([]server, len(list))
	for i, s := range list {
		servers[i] = server{ID: s.ID, Address: plainAddress(s.Address), Voter: s.Suffrage == raft.Voter}
	}
	return servers
}

// lastLogged returns the "index" or the "term" of the last entry that raft has appended, or
// 0. Unlike raft.LastIndex, it ignores the snapshot.
func (in *instance) lastLogged(field string) uint64 {
	n, _ := strconv.ParseUint(in.raft.Stats()["last_log_"+field], 10, 64) // can't fail: the value is always a number
	return n
}

// end returns the position of the newest entry.
func (in *instance) end() position {
	return position{max(in.lastLogged("term"), in.disk.snapshots.latest().Term), in.raft.LastIndex()}
}

// compact takes a snapshot whenever the log has grown enough.
func (in *instance) compact() {
	var failures logging.Recurring
	limit := func() int64 { return max(in.cfg.CompactBytes, in.disk.snapshots.latest().Size/4) }
	_, earlier := in.measureTail(in.disk.snapshots.latest().Index, limit())
	in.log.growth.Add(earlier)
	for lifecycle.Sleep(in.ctx, time.Second) {
		growth := in.log.growth.Load()
		if growth < limit() {
			continue
		}
		if applied, _ := in.machine.progress(); applied <= in.disk.snapshots.latest().Index {
			continue
		}
		if err := in.snapshot(); err == nil {
			in.log.growth.Add(-growth)
			failures.Recovered(in.cfg.Log, "The log of the masters is compacted again")
		} else if lifecycle.Sleep(in.ctx, 5*time.Second) {
			failures.Fail(in.cfg.Log, slog.LevelWarn, "Can't compact the log of the masters; it keeps growing", slog.Any("error", err))
		}
	}
}

func (in *instance) snapshot() error {
	last := in.raft.LastIndex()
	trailing, _ := in.measureTail(last-min(last, trailingEntries), min(trailingBytes, in.cfg.CompactBytes/4))
	in.configure(func(c *raft.Config) { c.TrailingLogs = trailing })
	return in.raft.Snapshot().Error()
}

// measureTail counts how many of the newest entries, with an index above floor, fit into
// limit bytes. size is their total size, including the first entry that doesn't fit.
func (in *instance) measureTail(floor uint64, limit int64) (entries uint64, size int64) {
	for index := in.raft.LastIndex(); index > floor; index-- {
		var e raft.Log
		if in.disk.store.GetLog(index, &e) != nil {
			break
		}
		if size += int64(len(e.Data) + entryOverhead); size > limit {
			break
		}
		entries++
	}
	return entries, size
}
