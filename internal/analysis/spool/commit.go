package spool

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/openfile"
)

// Commits overwrite the two commitFiles in turn, so a torn commit leaves the one before it.
//
//	commit  commitMagic, checksum of the rest (4), length of the rest (8), number (8),
//	        count (8) and sequence numbers (8 each) of the finished records, outputs
//	output  length (8) and text of the path in the home, offset (8), length (8), data
const (
	commitMagic  = "commit\x00v1"
	commitHeader = len(commitMagic) + 12
)

var commitFiles = [2]string{"commit.0", "commit.1"}

// Output is data that will be appended to a file.
type Output struct {
	Path   string // in the home; relative only inside a commit
	Offset int64  // the file's size before that
	Data   []byte
}

// commitLog writes the commits and the file of the rules' memory.
type commitLog struct {
	spool *Spool

	mu      sync.Mutex
	files   [2]*os.File // nil until they are needed
	number  uint64      // number of the last commit
	pending []Output    // outputs of the last commit before Open, until Recover has completed them
	buffer  []byte
	memory  memoryLog
}

// Commit finishes the records of the tickets, and stores what their analysis has produced:
// the changes of the rules' memory, and the outputs. The caller then appends the outputs to
// their files. If it crashes meanwhile, [Spool.Recover] appends the rest.
//
// A commit replaces the one before, so outputs must include all data that is committed
// but not yet written. After an error nothing is finished.
func (s *Spool) Commit(tickets []Ticket, changes []byte, outputs []Output) error {
	c := &s.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.memory.flush(); err != nil {
		return err
	}
	if len(changes) > 0 {
		outputs = append(outputs, c.memory.stage(changes))
	}
	if err := c.write(tickets, outputs); err != nil {
		c.memory.unwritten = c.memory.unwritten[:0]
		return err
	}
	s.mu.Lock()
	s.finish(tickets...)
	s.mu.Unlock()
	_ = c.memory.flush() // the next commit retries, and reports the error
	return nil
}

func (c *commitLog) write(tickets []Ticket, outputs []Output) (err error) {
	slot := (c.number + 1) % 2
	if c.files[slot] == nil {
		if c.files[slot], err = c.spool.create(commitFiles[slot], func(*os.File) error { return nil }); err != nil {
			return err
		}
	}
	b := append(append(c.buffer[:0], commitMagic...), zeros[:commitHeader-len(commitMagic)]...)
	b = order.AppendUint64(order.AppendUint64(b, c.number+1), uint64(len(tickets)))
	for _, t := range tickets {
		b = order.AppendUint64(b, t.sequence)
	}
	c.buffer = b
	parts := [][]byte{b}
	size := len(b)
	for _, o := range outputs {
		path, _ := filepath.Rel(c.spool.o.Home, o.Path) // Recover skips the empty path of a file elsewhere
		head := append(order.AppendUint64(nil, uint64(len(path))), path...)
		head = order.AppendUint64(order.AppendUint64(head, uint64(o.Offset)), uint64(len(o.Data)))
		parts = append(parts, head, o.Data)
		size += len(head) + len(o.Data)
	}
	order.PutUint64(b[commitHeader-8:], uint64(size-commitHeader))
	sum := crc32.Checksum(b[commitHeader-8:], castagnoli)
	for _, part := range parts[1:] {
		sum = crc32.Update(sum, castagnoli, part)
	}
	order.PutUint32(b[len(commitMagic):], sum)
	if n, _ := unix.Pwritev(int(c.files[slot].Fd()), parts, 0); n < size { // WriteAt retries, or reports why
		if _, err := c.files[slot].WriteAt(slices.Concat(parts...), 0); err != nil {
			return fmt.Errorf("write %s: %w", filepath.Join(c.spool.dir, commitFiles[slot]), errors.Unwrap(err))
		}
	}
	c.number++
	return nil
}

// commit is a commit that was read from its file.
type commit struct {
	number    uint64
	sequences []uint64
	outputs   []Output
}

// parseCommit returns false if data doesn't start with a complete commit.
func parseCommit(data []byte) (c commit, ok bool) {
	if len(data) < commitHeader || !bytes.HasPrefix(data, []byte(commitMagic)) {
		return c, false
	}
	r := reader{rest: data[commitHeader-8:]}
	body := r.field()
	if r.isShort || order.Uint32(data[len(commitMagic):]) != crc32.Checksum(data[commitHeader-8:commitHeader+len(body)], castagnoli) {
		return c, false
	}
	r.rest = body
	c.number = r.number()
	for n := r.number(); n > 0 && !r.isShort; n-- {
		c.sequences = append(c.sequences, r.number())
	}
	for len(r.rest) > 0 {
		c.outputs = append(c.outputs, Output{Path: string(r.field()), Offset: int64(r.number()), Data: r.field()})
	}
	return c, !r.isShort
}

// reader reads numbers of 8 bytes, and fields that start with their length.
type reader struct {
	rest    []byte
	isShort bool // the data ended too early
}

func (r *reader) take(n uint64) (data []byte) {
	if n > uint64(len(r.rest)) {
		r.rest = nil
		r.isShort = true
		return zeros[:8]
	}
	data, r.rest = r.rest[:n], r.rest[n:]
	return data
}

func (r *reader) number() uint64 { return order.Uint64(r.take(8)) }
func (r *reader) field() []byte  { return r.take(r.number()) }

// load reads the last commits, and returns the sequence numbers that they have finished.
func (c *commitLog) load(files []fs.DirEntry) (finished map[uint64]bool, err error) {
	finished = map[uint64]bool{}
	for _, name := range commitFiles {
		data, err := os.ReadFile(filepath.Join(c.spool.dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if last, ok := parseCommit(data); ok {
			for _, sequence := range last.sequences {
				finished[sequence] = true
			}
			if last.number > c.number {
				c.number = last.number
				c.pending = last.outputs
			}
		}
	}
	c.memory.find(c.spool.dir, files)
	return finished, nil
}

// Recover completes the outputs that a crash has interrupted. It must succeed before the
// output files are opened, and before the first Commit.
func (s *Spool) Recover() error {
	c := &s.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range c.pending {
		if !filepath.IsLocal(o.Path) {
			continue
		}
		if err := complete(filepath.Join(s.o.Home, o.Path), o); err != nil {
			return fmt.Errorf("complete the last write before the node ended: %w", err)
		}
	}
	c.pending = nil
	// Two empty commits create both files while there is space, and make sure that the outputs
	// aren't appended again if their files are emptied later.
	if err := c.write(nil, nil); err != nil {
		return err
	}
	if err := c.write(nil, nil); err != nil {
		return err
	}
	return s.createMark()
}

// complete appends the part of o.Data that a file lacks. It leaves the file alone unless it
// ends with the beginning of o.Data, at o.Offset.
func complete(path string, o Output) error {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || o.Offset < 0 || info.Size() < o.Offset || info.Size()-o.Offset >= int64(len(o.Data)) {
		return err
	}
	written := make([]byte, info.Size()-o.Offset)
	if _, err = file.ReadAt(written, o.Offset); err == nil && bytes.HasPrefix(o.Data, written) {
		_, err = file.Write(o.Data[len(written):])
	}
	return err
}

// reopenDeleted reports whether the commit files were deleted. The next commits then create
// new ones.
func (c *commitLog) reopenDeleted() (isDeleted bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, file := range c.files {
		if file != nil && !openfile.HasName(file, filepath.Join(c.spool.dir, commitFiles[i])) {
			_ = file.Close() // its content no longer matters
			c.files[i] = nil
			isDeleted = true
			c.memory.limit = 0
		}
	}
	return isDeleted
}

func (c *commitLog) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, file := range append(c.files[:], c.memory.file) {
		if file != nil {
			_ = file.Close() // every write has reported its own error
		}
	}
	c.files = [2]*os.File{}
	c.memory.file = nil
}
