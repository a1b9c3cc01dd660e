package spool

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// The file memory.N holds what the rules remember: memoryMagic, a frame with a snapshot, and
// a frame for each commit that has changed the memory. A frame is a checksum (8), a length
// (8) and the data. Each snapshot starts a file with the next N. The node writes one at its start, and when the
// file has grown too much. The analysis pauses for that, for about a second if the memory is full.
const (
	memoryPrefix = "memory."
	memoryMagic  = "memory\x00v4"
	// maxChanges is how many bytes a file may grow beyond twice its snapshot. On a small disk
	// it is at most a sixteenth of the spool's limit.
	maxChanges = 64 << 20
)

// memoryMagics lists the readable versions. They differ only in their kinds of records: version 2
// has added Sigma's correlations, version 3 the agents of events, and version 4 delays and logins.
var memoryMagics = []string{"memory\x00v1", "memory\x00v2", "memory\x00v3", memoryMagic}

// memoryLog is the current file of the rules' memory.
type memoryLog struct {
	dir        string
	generation int      // N of the file; 0 if there is none
	file       *os.File // nil until the first snapshot
	size       int64
	limit      int64  // size below which no snapshot is due; 0 if the file was deleted
	unwritten  []byte // committed, but not yet in the file
}

func (m *memoryLog) path() string {
	return filepath.Join(m.dir, memoryPrefix+strconv.Itoa(m.generation))
}

// find selects the latest file, and deletes the others.
func (m *memoryLog) find(dir string, files []fs.DirEntry) {
	m.dir = dir
	for _, file := range files {
		digits, ok := strings.CutPrefix(file.Name(), memoryPrefix)
		if n, err := strconv.Atoi(digits); ok && err == nil {
			older := memoryLog{dir: dir, generation: min(n, m.generation)}
			_ = os.Remove(older.path()) // the next start tries again
			m.generation = max(n, m.generation)
		}
	}
}

func appendFrameHeader(b, data []byte) []byte {
	return order.AppendUint64(order.AppendUint64(b, uint64(crc32.Checksum(data, castagnoli))), uint64(len(data)))
}

// stage prepares the frame of a commit, which flush writes.
func (m *memoryLog) stage(changes []byte) Output {
	start := len(m.unwritten)
	m.unwritten = append(appendFrameHeader(m.unwritten, changes), changes...)
	return Output{m.path(), m.size + int64(start), m.unwritten[start:]}
}

func (m *memoryLog) flush() error {
	if len(m.unwritten) == 0 {
		return nil
	}
	n, err := m.file.Write(m.unwritten)
	m.size += int64(n)
	m.unwritten = m.unwritten[:copy(m.unwritten, m.unwritten[n:])]
	if err != nil {
		return fmt.Errorf("write %s: %w", m.path(), errors.Unwrap(err))
	}
	return nil
}

// LoadMemory calls apply with the last snapshot of the rules' memory, and then with the
// changes of each later commit. It stops at a damaged frame, and logs that.
func (s *Spool) LoadMemory(apply func([]byte) error) error {
	path := s.commits.memory.path()
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	r := reader{}
	magic := data[:min(len(data), len(memoryMagic))]
	ok := slices.Contains(memoryMagics, string(magic))
	for r.rest = data[len(magic):]; ok && len(r.rest) > 0; {
		sum := r.number()
		frame := r.field()
		ok = !r.isShort && sum == uint64(crc32.Checksum(frame, castagnoli)) && apply(frame) == nil
	}
	if !ok {
		s.o.Log.Warn("The saved counts of frequency rules are damaged; the rules forget the events from the damaged part on.", slog.String("file", path))
	}
	return nil
}

// IsSnapshotDue reports whether the changes of the rules' memory should be replaced by a snapshot.
// remembered is the size of that memory, which determines the cost of a snapshot.
func (s *Spool) IsSnapshotDue(remembered int64) bool {
	worthwhile := min(2*remembered, s.Statistics().Limit/2)
	c := &s.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.memory.limit == 0 || c.memory.size >= max(c.memory.limit, worthwhile)
}

// SaveMemory replaces the saved memory of the rules with a snapshot. The snapshot must
// reflect exactly the committed events. It must be called before the first Commit that has changes.
func (s *Spool) SaveMemory(snapshot []byte) error {
	slack := min(maxChanges, s.Statistics().Limit/16)
	c := &s.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	old := &c.memory
	header := appendFrameHeader([]byte(memoryMagic), snapshot)
	next := memoryLog{dir: s.dir, generation: old.generation + 1, size: int64(len(header) + len(snapshot))}
	next.limit = 2*next.size + slack
	old.limit = old.size + slack // after a failure, don't retry at once
	var err error
	next.file, err = s.create(filepath.Base(next.path()), func(file *os.File) error {
		if _, err := file.Write(header); err != nil {
			return err
		}
		if _, err := file.Write(snapshot); err != nil {
			return err
		}
		return SyncFile(file)
	})
	if err != nil {
		return fmt.Errorf("save the counts of frequency rules: %w", err)
	}
	if old.file != nil {
		_ = old.file.Close() // its content no longer matters
	}
	err = s.syncDirectory()
	if err == nil {
		_ = os.Remove(old.path()) // Open deletes it otherwise
	}
	c.memory = next
	return err
}
