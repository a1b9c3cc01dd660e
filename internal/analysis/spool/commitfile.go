package spool

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// Each of the two commitFiles holds a sequence of commits, and then leftovers of its earlier use.
//
//	commit  commitMagic, checksum of the rest (4), length of the rest (8), number (8),
//	        count (8) and sequence numbers (8 each) of the finished records, outputs
//	output  length (8) and text of the path in the home, offset (8), length (8), data
//
// Each checksum is seeded with the previous commit's, so a leftover is never valid. In version 1, a
// file holds one commit.
const (
	commitMagic   = "commit\x00v2"
	commitMagicV1 = "commit\x00v1"
	commitHeader  = len(commitMagic) + 12

	// spareBytes is the unused space that a commit file may always keep.
	spareBytes = 256 << 10
	// spareCheckpoints is how many of its checkpoints a file keeps more for the next burst. A sync costs
	// more while the file grows.
	spareCheckpoints = 60
)

var commitFiles = [2]string{"commit.0", "commit.1"}

// Output is data that will be appended to a file.
type Output struct {
	Path   string // in the home; relative only inside a commit
	Offset int64  // the file's size before Data is appended
	Data   []byte
}

// commitFile is one of commitFiles. It is overwritten in place, because that makes a sync cheap.
type commitFile struct {
	path   string
	open   *os.File // nil until it is needed
	length int64    // of the file
	end    int64    // where the last commit ends
	sum    uint32   // checksum of the last commit
	unused int      // checkpoints in a row at which most of the file was unused

	targets map[string]*target // the files of the commits' outputs, by path
	// hasAllOutputs is set once this file has a final commit, which repeats the unwritten outputs of
	// the other file.
	hasAllOutputs bool
}

// write appends a commit. If shouldSync is set, it also syncs the file. After an error, the next
// commit takes the same place.
func (f *commitFile) write(home string, head []byte, outputs []Output, shouldSync bool) error {
	parts := append(make([][]byte, 0, 1+2*len(outputs)), head)
	size := len(head)
	for _, o := range outputs {
		path, _ := filepath.Rel(home, o.Path) // Recover skips the empty path of a file elsewhere
		place := order.AppendUint64(nil, uint64(len(path)))
		place = append(place, path...)
		place = order.AppendUint64(place, uint64(o.Offset))
		place = order.AppendUint64(place, uint64(len(o.Data)))
		parts = append(parts, place, o.Data)
		size += len(place) + len(o.Data)
	}
	order.PutUint64(head[commitHeader-8:], uint64(size-commitHeader))
	sum := crc32.Update(f.sum, castagnoli, head[commitHeader-8:])
	for _, part := range parts[1:] {
		sum = crc32.Update(sum, castagnoli, part)
	}
	order.PutUint32(head[len(commitMagic):], sum)

	f.length = max(f.length, f.end+int64(size))
	if n, _ := unix.Pwritev(int(f.open.Fd()), parts, f.end); n < size { // WriteAt retries, or reports why
		if _, err := f.open.WriteAt(slices.Concat(parts...), f.end); err != nil {
			return fmt.Errorf("write %s: %w", f.path, errors.Unwrap(err))
		}
	}
	if shouldSync {
		if err := SyncFile(f.open); err != nil {
			return fmt.Errorf("sync %s: %w", f.path, errors.Unwrap(err))
		}
	}
	f.end += int64(size)
	f.sum = sum
	for _, o := range outputs {
		if f.targets[o.Path] == nil {
			f.targets[o.Path] = openTarget(o.Path)
		}
		f.targets[o.Path].size = o.Offset + int64(len(o.Data))
	}
	return nil
}

// appendHead appends the part of a commit that precedes its outputs, without checksum and length.
func appendHead(b []byte, number uint64, tickets []Ticket) []byte {
	b = append(b, commitMagic...)
	b = append(b, zeros[:commitHeader-len(commitMagic)]...)
	b = order.AppendUint64(b, number)
	b = order.AppendUint64(b, uint64(len(tickets)))
	for _, t := range tickets {
		b = order.AppendUint64(b, t.sequence)
	}
	return b
}

// empty discards the commits, and frees the space that a past flood has taken. It ignores errors,
// because the next start would only find commits whose effects are complete.
func (f *commitFile) empty() {
	if f.end > 0 {
		_, _ = f.open.WriteAt(zeros[:len(commitMagic)], 0)
	}
	f.unused++
	if f.length <= 4*f.end+spareBytes {
		f.unused = 0
	}
	if f.unused > spareCheckpoints {
		f.length = f.end + spareBytes
		_ = f.open.Truncate(f.length)
	}
	f.end = 0
	f.sum = 0
	f.hasAllOutputs = false
	f.closeTargets()
}

func (f *commitFile) closeTargets() {
	for _, t := range f.targets {
		t.close()
	}
	clear(f.targets)
}

func (f *commitFile) close() {
	if f.open != nil {
		_ = f.open.Close() // every write has reported its own error
	}
	*f = commitFile{path: f.path, targets: f.targets}
}

// commit is a commit that was read from its file.
type commit struct {
	number    uint64
	sequences []uint64
	outputs   []Output
}

// parseCommits returns the complete commits with which a file's data begins.
func parseCommits(data []byte) (commits []commit) {
	sum := uint32(0)
	for len(data) >= commitHeader {
		magic := string(data[:len(commitMagic)])
		r := reader{rest: data[commitHeader-8:]}
		body := r.field()
		hasMagic := magic == commitMagic || magic == commitMagicV1
		if r.isShort || !hasMagic {
			break
		}
		sum = crc32.Update(sum, castagnoli, data[commitHeader-8:commitHeader+len(body)])
		if sum != order.Uint32(data[len(commitMagic):]) {
			break
		}
		c, ok := parseCommit(body)
		if !ok {
			break
		}
		commits = append(commits, c)
		data = r.rest
	}
	return commits
}

func parseCommit(body []byte) (c commit, ok bool) {
	r := reader{rest: body}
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
