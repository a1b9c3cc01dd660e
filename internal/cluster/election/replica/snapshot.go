package replica

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

const (
	snapshotFile    = "snapshot"
	snapshotPattern = "snapshot-*.tmp"
	// syncBytes is how much of a snapshot is written between two syncs. One sync of a large
	// snapshot would hold up those of the log, and the disk would count as hung.
	syncBytes = 4 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// snapshots is a raft.SnapshotStore that keeps only the newest snapshot. Its file holds a
// line with raft's metadata in JSON, the tables, and a CRC-32C of both.
type snapshots struct {
	cfg      Config
	dir      string
	onDamage func(error) // may be nil

	publishing sync.Mutex
	newest     atomic.Pointer[raft.SnapshotMeta] // nil if there is none
}

// openSnapshots verifies the snapshot in dir, if there is one.
func openSnapshots(cfg Config, dir string) (*snapshots, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if unfinished, _ := filepath.Match(snapshotPattern, e.Name()); unfinished {
			if err := os.Remove(filepath.Join(dir, e.Name())); err != nil {
				return nil, err
			}
		}
	}
	s := &snapshots{cfg: cfg, dir: dir}
	meta, body, err := s.Open("")
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	s.newest.Store(meta)
	return s, body.Close()
}

// latest returns the snapshot's metadata, with Index 0 if there is none. It never waits for
// the disk.
func (s *snapshots) latest() raft.SnapshotMeta {
	if meta := s.newest.Load(); meta != nil {
		return *meta
	}
	return raft.SnapshotMeta{}
}

// List implements raft.SnapshotStore.
func (s *snapshots) List() ([]*raft.SnapshotMeta, error) {
	if meta := s.latest(); meta.Index > 0 {
		return []*raft.SnapshotMeta{&meta}, nil
	}
	return nil, nil
}

// Open implements raft.SnapshotStore. It returns the newest snapshot, after verifying it.
func (s *snapshots) Open(string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	f, err := os.Open(filepath.Clean(filepath.Join(s.dir, snapshotFile)))
	if err != nil {
		return nil, nil, err
	}
	meta, body, err := verifySnapshot(f)
	if err != nil {
		err = fmt.Errorf("%s: %w: %w", f.Name(), logstore.ErrDamaged, err)
		if s.onDamage != nil {
			s.onDamage(err)
		}
		return nil, nil, errors.Join(err, f.Close())
	}
	return meta, struct {
		io.Reader
		io.Closer
	}{body, f}, nil
}

func verifySnapshot(f *os.File) (*raft.SnapshotMeta, io.Reader, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	size, sum := info.Size()-crc32.Size, crc32.New(castagnoli)
	var saved [crc32.Size]byte
	if _, err := f.ReadAt(saved[:], max(size, 0)); err != nil {
		return nil, nil, err
	}
	if _, err := io.Copy(sum, io.NewSectionReader(f, 0, size)); err != nil {
		return nil, nil, err
	}
	if sum.Sum32() != binary.BigEndian.Uint32(saved[:]) {
		return nil, nil, errors.New("wrong checksum")
	}
	body := bufio.NewReader(io.NewSectionReader(f, 0, size))
	line, err := body.ReadBytes('\n')
	if err != nil {
		return nil, nil, err
	}
	meta := new(raft.SnapshotMeta)
	if err := json.Unmarshal(line, meta); err != nil {
		return nil, nil, err
	}
	meta.Size = size - int64(len(line))
	return meta, body, nil
}

// Create implements raft.SnapshotStore.
func (s *snapshots) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	meta := raft.SnapshotMeta{
		Version: version, ID: snapshotFile, Index: index, Term: term,
		Configuration: members, ConfigurationIndex: membersIndex,
	}
	line, err := json.Marshal(meta)
	if err != nil {
		return nil, err
	}
	if err := s.cfg.beforeWrite(OpSnapshot); err != nil {
		return nil, err
	}
	f, err := fileowner.CreateTemp(s.dir, snapshotPattern) // mode 0600
	if err != nil {
		return nil, err
	}
	sink := &snapshotSink{store: s, file: f, sum: crc32.New(castagnoli), meta: meta}
	if _, err := sink.Write(append(line, '\n')); err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	sink.meta.Size = 0
	return sink, nil
}

// snapshotSink writes a snapshot to a temporary file.
type snapshotSink struct {
	store *snapshots
	file  *os.File
	sum   hash.Hash32
	meta  raft.SnapshotMeta
}

// ID implements raft.SnapshotSink.
func (k *snapshotSink) ID() string { return k.meta.ID }

// Write implements raft.SnapshotSink.
func (k *snapshotSink) Write(p []byte) (int, error) {
	before := k.meta.Size
	if k.meta.Size += int64(len(p)); k.meta.Size/syncBytes > before/syncBytes && !k.store.cfg.NoSync {
		if err := k.file.Sync(); err != nil {
			return 0, err
		}
	}
	return io.MultiWriter(k.sum, k.file).Write(p)
}

// Cancel implements raft.SnapshotSink.
func (k *snapshotSink) Cancel() error {
	return errors.Join(k.file.Close(), os.Remove(k.file.Name()))
}

// Close implements raft.SnapshotSink. It replaces the store's snapshot durably.
func (k *snapshotSink) Close() error {
	_, err := k.file.Write(k.sum.Sum(nil))
	if err == nil && !k.store.cfg.NoSync {
		err = k.file.Sync()
	}
	if err == nil {
		err = k.publish()
	}
	if err != nil {
		return errors.Join(err, k.Cancel())
	}
	return errors.Join(k.file.Close(), k.store.cfg.syncDir(k.store.dir))
}

func (k *snapshotSink) publish() error {
	s := k.store
	s.publishing.Lock()
	defer s.publishing.Unlock()
	// If the master sends the same snapshot twice, accepting it again would make raft
	// delete the entries after it.
	if k.meta.Index <= s.latest().Index {
		return errors.New("another snapshot has arrived meanwhile")
	}
	if err := os.Rename(k.file.Name(), filepath.Join(s.dir, snapshotFile)); err != nil {
		return err
	}
	s.newest.Store(&k.meta)
	return nil
}

func (cfg Config) syncDir(dir string) error {
	if cfg.NoSync {
		return nil
	}
	return openfile.Sync(os.OpenFile, dir)
}
