package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/platform/fileowner"
)

const (
	// firstIndex is the index of a lineage's initial snapshot. Index 1 stays unused,
	// because raft would send that entry to a follower without checking that the logs
	// match.
	firstIndex = 2
	// entryOverhead is the cost of an entry on disk and in a replay, in bytes, on top of
	// the size of its data.
	entryOverhead = 256
	// probeSize is the size of a test write, in bytes. After a disk failure, that write
	// must succeed before the node uses the disk again.
	probeSize = 1 << 20
	// deleteStep is how many compacted entries one transaction deletes. Commits wait for it.
	deleteStep = 4096
)

// keyCurrentTerm is the key under which raft stores its term in the vote file.
var keyCurrentTerm = []byte("CurrentTerm")

// disk holds the log, the vote and the snapshot of one identity.
type disk struct {
	store     *logstore.Store
	snapshots *snapshots
}

func (cfg Config) storeOptions() logstore.Options {
	return logstore.Options{NoSync: cfg.NoSync, Fault: cfg.Disk}
}

// createDisk creates the files for a new identity. If t isn't nil, it also starts a new
// lineage at the given term, with t as the initial tables and this node as the only member.
func createDisk(cfg Config, id identity, t *tables, term uint64) (err error) {
	dir := cfg.raftDir(id)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := fileowner.MkdirAll(dir, dirMode); err != nil {
		return err
	}
	store, err := logstore.Open(dir, cfg.storeOptions())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close(), cfg.syncDir(cfg.Dir)) }()
	if t == nil {
		return nil
	}
	t.lineage, t.index = id.Lineage.Number, firstIndex
	members := raft.Configuration{Servers: []raft.Server{{ID: id.serverID(), Address: raft.ServerAddress(cfg.Address)}}}
	sink, err := (&snapshots{cfg: cfg, dir: dir}).Create(raft.SnapshotVersionMax, firstIndex, term, members, firstIndex, nil)
	if err != nil {
		return err
	}
	if err := t.write(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// openDisk opens and verifies the Raft files of an identity. It returns logstore.ErrDamaged
// if any stored state may have been lost.
func openDisk(cfg Config, id identity) (*disk, error) {
	dir := cfg.raftDir(id)
	// The log may be empty after a snapshot, so the store alone can't detect a missing vote
	// file.
	for _, name := range []string{logstore.LogFile, logstore.VoteFile} {
		path := filepath.Join(dir, name)
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s: %w: it is missing", path, logstore.ErrDamaged)
		}
	}
	snaps, err := openSnapshots(cfg, dir)
	if err != nil {
		return nil, err
	}
	if snaps.latest().Index == 0 && len(id.Members) > 0 {
		return nil, fmt.Errorf("%s: %w: the snapshot is missing", dir, logstore.ErrDamaged)
	}
	store, err := logstore.Open(dir, cfg.storeOptions())
	if err != nil {
		return nil, err
	}
	d := &disk{store: store, snapshots: snaps}
	if err := d.alignLog(); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", dir, err), store.Close())
	}
	return d, nil
}

// alignLog deletes a log that the snapshot has made obsolete. Such a log remains if the
// node crashes right after receiving the master's snapshot.
func (d *disk) alignLog() error {
	snapshot := d.snapshots.latest()
	first, errFirst := d.store.FirstIndex()
	last, errLast := d.store.LastIndex()
	switch err := errors.Join(errFirst, errLast); {
	case err != nil || last == 0 || first == snapshot.Index+1:
		return err
	case first > snapshot.Index:
		return fmt.Errorf("%w: entries %d to %d are missing", logstore.ErrDamaged, snapshot.Index+1, first-1)
	case d.hasEntry(snapshot.Index, snapshot.Term):
		return nil
	}
	return d.store.DeleteRange(first, last)
}

func (d *disk) hasEntry(index, term uint64) bool {
	var e raft.Log
	return d.store.GetLog(index, &e) == nil && e.Term == term
}

// term returns the highest term that the node has seen.
func (d *disk) term() (uint64, error) {
	term, err := d.store.GetUint64(keyCurrentTerm)
	return max(term, d.snapshots.latest().Term), err
}

// position identifies a log entry.
type position struct{ term, index uint64 }

// end returns the position of the newest entry, or zero if it can't be read.
func (d *disk) end() position {
	last, err := d.store.LastIndex()
	if snapshot := d.snapshots.latest(); err == nil && last <= snapshot.Index {
		return position{snapshot.Term, snapshot.Index}
	}
	var e raft.Log
	if d.store.GetLog(last, &e) != nil {
		return position{}
	}
	return position{e.Term, e.Index}
}

// newestTables returns the tables after all entries, including uncommitted ones.
func (d *disk) newestTables() (*tables, error) {
	_, body, err := d.snapshots.Open("")
	if err != nil {
		return nil, err
	}
	t, err := readTables(body)
	if err := errors.Join(err, body.Close()); err != nil {
		return nil, err
	}
	return t, t.replay(d.store)
}

// probeDisk checks that the disk accepts writes again.
func probeDisk(cfg Config) error {
	if err := cfg.writeFile(logstore.OpAppend, probeFile, make([]byte, probeSize)); err != nil {
		return err
	}
	return os.Remove(filepath.Join(cfg.Dir, probeFile))
}

// guardedLog is the log as raft sees it. After a failed write, raft's memory and the disk
// disagree. So any failure stops the instance, and the next instance reloads from disk.
type guardedLog struct {
	*logstore.Store
	snapshots  *snapshots
	fail       func(error)
	committed  func() uint64 // see instance.committed
	beforeTerm func()        // called before a new term is saved; may block
	running    atomic.Bool   // raft has started, so all calls come from its goroutines
	growth     atomic.Int64  // bytes appended since the last snapshot
}

// IsMonotonic implements raft.MonotonicLogStore. It makes raft delete the whole log when it
// installs a snapshot, because the old entries may never have been committed.
func (*guardedLog) IsMonotonic() bool { return true }

// GetLog implements raft.LogStore.
func (g *guardedLog) GetLog(index uint64, e *raft.Log) error {
	err := g.Store.GetLog(index, e)
	if errors.Is(err, raft.ErrLogNotFound) {
		return raft.ErrLogNotFound // return it unwrapped, because raft compares errors with ==
	}
	if err != nil {
		g.fail(err)
		if g.running.Load() {
			// End only this goroutine. Given the error, raft would panic and bring down the
			// whole node with its agents' connections.
			runtime.Goexit()
		}
	}
	return err
}

// StoreLog implements raft.LogStore.
func (g *guardedLog) StoreLog(e *raft.Log) error { return g.StoreLogs([]*raft.Log{e}) }

// StoreLogs implements raft.LogStore.
func (g *guardedLog) StoreLogs(entries []*raft.Log) error {
	for _, e := range entries {
		g.growth.Add(int64(len(e.Data) + entryOverhead))
	}
	return g.check(g.Store.StoreLogs(entries))
}

// DeleteRange implements raft.LogStore.
func (g *guardedLog) DeleteRange(first, last uint64) error {
	if first == 0 {
		return nil // raft passes 0 if the log is already empty
	}
	if first > g.snapshots.latest().Index && first <= g.committed() {
		g.fail(errRewritten)
		return errRewritten
	}
	for ; last <= g.snapshots.latest().Index && first+deleteStep < last; first += deleteStep {
		if err := g.Store.DeleteRange(first, first+deleteStep-1); err != nil {
			return g.check(err)
		}
	}
	return g.check(g.Store.DeleteRange(first, last))
}

var errRewritten = errors.New("the leader's log contradicts committed entries")

// SetUint64 implements raft.StableStore.
func (g *guardedLog) SetUint64(key []byte, value uint64) error {
	if g.running.Load() && string(key) == string(keyCurrentTerm) {
		g.beforeTerm()
	}
	return g.Store.SetUint64(key, value)
}

// GetUint64 implements raft.StableStore. For the current term it also consults the
// snapshot, because a new lineage has saved its term only there.
func (g *guardedLog) GetUint64(key []byte) (uint64, error) {
	if string(key) == string(keyCurrentTerm) {
		return (&disk{store: g.Store, snapshots: g.snapshots}).term()
	}
	return g.Store.GetUint64(key)
}

func (g *guardedLog) check(err error) error {
	if err != nil {
		g.fail(fmt.Errorf("can't write the log: %w", err))
	}
	return err
}
