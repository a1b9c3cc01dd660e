package alertapi

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// Limits on the caches that a block keeps besides its entries.
const (
	maxBlockSearches = 256
	maxBlockRows     = 256
)

var errChanged = errors.New("it was changed while it was being searched")

// blockID identifies a block. Each file is divided into ranges of Limits.BlockBytes bytes,
// and a block covers the lines that start in one range.
type blockID struct {
	file  fileID
	start int64
}

// block is the index of a part of a file. It grows with the file.
type block struct {
	blockID
	end      int64
	source   fs.FileInfo // the plain file that was indexed; nil if it was compressed
	fileSize int64       // size of the file when it was last indexed
	next     int64       // offset of the first line that isn't indexed yet; 0 until indexing starts
	lastUsed uint64      // number of the last search that used the block

	entries []entry
	newest  int64 // time of the newest entry
	skipped int   // lines that aren't alerts, or are too long

	searches map[string]*matches // cached search results, keyed by matcher.key
	rows     map[uint32]Row      // keyed by entry.offset
}

func newBlock(id blockID, size int64, f *file) *block {
	b := &block{
		blockID: id, end: id.start + size,
		searches: map[string]*matches{}, rows: map[uint32]Row{},
	}
	if !f.compressed {
		b.source = f.info
	}
	return b
}

// describes reports whether f is still the file that b has indexed, or its compressed form.
func (b *block) describes(f *file) bool {
	return f.size >= b.fileSize && (f.compressed || b.source == nil || os.SameFile(b.source, f.info))
}

// update indexes the complete lines that were appended to the file since the last update.
func (b *block) update(f *file) error {
	if b.next >= b.end || b.fileSize == f.size {
		return nil
	}
	var err error
	if b.next > 0 {
		err = f.seek(b.next)
	} else if err = f.seekLine(b.start); err == nil {
		b.next = f.offset
	}
	for err == nil && b.next < b.end {
		var line []byte
		if line, err = f.line(); err == nil {
			b.add(line)
			b.next = f.offset
		}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	b.fileSize = f.size
	return nil
}

func (b *block) add(line []byte) {
	e, ok := readEntry(line)
	if !ok {
		b.skipped++
		return
	}
	e.offset = uint32(b.next - b.start)
	b.entries = append(b.entries, e)
	b.newest = max(b.newest, e.time)
}

// offset returns the offset of an entry's line in the file.
func (b *block) offset(e *entry) int64 { return b.start + int64(e.offset) }

// matches is a bit set of the block's entries that a matcher accepts. It covers the first
// "tested" entries.
type matches struct {
	tested int
	bits   []uint64
}

func (m *matches) has(i int) bool { return m.bits[i/64]&(1<<(i%64)) != 0 }

// search returns the block's entries that match m. It caches the result, so repeating a
// search reads only the new alerts.
func (b *block) search(f *file, m *matcher) (*matches, error) {
	found := b.searches[m.key]
	if found == nil {
		found = &matches{}
		putBounded(b.searches, m.key, found, maxBlockSearches)
	}
	for ; found.tested < len(b.entries); found.tested++ {
		i := found.tested
		line, err := f.lineAt(b.offset(&b.entries[i]))
		if err != nil {
			return nil, err
		}
		if i%64 == 0 {
			found.bits = append(found.bits, 0)
		}
		if m.matches(line) {
			found.bits[i/64] |= 1 << (i % 64)
		}
	}
	return found, nil
}

// row returns the summary of an entry's alert.
func (b *block) row(f *file, e *entry) (Row, error) {
	if row, ok := b.rows[e.offset]; ok {
		return row, nil
	}
	line, err := f.lineAt(b.offset(e))
	if err != nil {
		return Row{}, err
	}
	// Check that the line still holds the indexed alert, because the user's permissions
	// were checked against the index entry.
	if again, ok := readEntry(line); !ok || again.time != e.time || again.agent != e.agent {
		return Row{}, errChanged
	}
	row := readRow(line, *e, b.file.at(b.offset(e)))
	putBounded(b.rows, e.offset, row, maxBlockRows)
	return row, nil
}

// putBounded adds a value to a cache. If the cache is full, it drops a random other value.
func putBounded[K comparable, V any](cache map[K]V, key K, value V, limit int) {
	for old := range cache {
		if len(cache) < limit {
			break
		}
		delete(cache, old)
	}
	cache[key] = value
}
