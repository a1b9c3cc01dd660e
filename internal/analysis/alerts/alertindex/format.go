package alertindex

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/openfile"
)

// An index is a head, followed by a record for each block:
//
//	head    magic, identity
//	record  fields (see Extent.fields), their checksum, body (see Block)
//
// Numbers are little-endian. An index of another version is built again. A body has a version
// of its own for its values; see valuesVersion.
const (
	magic      = "testudo-index 1\n"
	fieldCount = 10
	recordHead = 8*fieldCount + 4
	maxBody    = 64 << 20
)

func (d Dir) indexPath(id dayfile.ID, isCompressed bool) string {
	return filepath.Join(d.indexFolder(), indexName(id, isCompressed))
}

func (d Dir) indexFolder() string { return d.path(d.String() + "/" + indexDir) }

// IndexNames returns the paths in the home that the indexes of a file may have.
func (d Dir) IndexNames(id dayfile.ID) []string {
	relative := Dir{Archives: d.Archives}
	return []string{relative.indexPath(id, false), relative.indexPath(id, true)}
}

func indexName(id dayfile.ID, isCompressed bool) string {
	if isCompressed {
		return fmt.Sprintf("%d-%d.gz.index", id.Day, id.Number)
	}
	return fmt.Sprintf("%d-%d.index", id.Day, id.Number)
}

func (f *File) head() []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64([]byte(magic), f.identity[0]), f.identity[1])
}

func (e *Extent) fields() [fieldCount]int64 {
	return [...]int64{
		e.Start, int64(e.Size), e.Oldest, e.Newest, e.packed.Offset, int64(e.packed.Size),
		int64(e.textSum), int64(e.endSum), int64(e.bodySize), int64(e.bodySum),
	}
}

func appendRecord(dst []byte, e *Extent, body []byte) []byte {
	e.bodySize, e.bodySum = len(body), sum(body)
	start := len(dst)
	for _, field := range e.fields() {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(field))
	}
	return append(binary.LittleEndian.AppendUint32(dst, sum(dst[start:])), body...)
}

func parseRecordHead(head *[recordHead]byte) (e Extent, ok bool) {
	field := func(i int) int64 { return int64(binary.LittleEndian.Uint64(head[8*i:])) }
	e = Extent{
		Start: field(0), Size: int(field(1)), Oldest: field(2), Newest: field(3),
		textSum: uint32(field(6)), endSum: uint32(field(7)), bodySize: int(field(8)), bodySum: uint32(field(9)),
	}
	e.packed.Offset, e.packed.Size = field(4), int(field(5))
	return e, sum(head[:8*fieldCount]) == binary.LittleEndian.Uint32(head[8*fieldCount:]) &&
		0 < e.Size && e.Size <= maxLine && 0 < e.bodySize && e.bodySize <= maxBody && e.packed.Size >= 0
}

// ReadIndex fills in f.Blocks. They stay empty if the index is missing or belongs to another
// file, and end early if the rest of it is damaged.
func (f *File) ReadIndex() { f.readIndexAfter(nil) }

// readIndexAfter is like ReadIndex, but skips the known blocks if the index still has the last of them.
func (f *File) readIndexAfter(known []Extent) {
	head, isWhole := f.readIndex(f.dir.indexPath(f.ID, f.Compressed), known)
	switch {
	case !bytes.Equal(head, f.head()), f.Compressed && !isWhole, !f.Compressed && !f.endsAsIndexed():
		f.Blocks, f.indexEnd = nil, 0
	}
}

// endMark follows the last record in the index of a compressed file.
const endMark = "end\n"

// readIndex reads the index at path, whatever file it belongs to.
func (f *File) readIndex(path string, known []Extent) (head []byte, isWhole bool) {
	index, info, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return nil, false
	}
	head = f.head()
	if _, err := index.ReadAt(head, 0); err != nil || !bytes.HasPrefix(head, []byte(magic)) {
		_ = index.Close() // it was only read
		return nil, false
	}
	f.index, f.indexEnd = index, int64(len(head))
	var fields [recordHead]byte
	read := func(at int64) (e Extent, ok bool) {
		n, _ := index.ReadAt(fields[:], at) // an error ends the index
		isWhole = string(fields[:n]) == endMark
		e, ok = parseRecordHead(&fields)
		e.bodyAt = at + recordHead
		return e, ok && n == recordHead && e.bodyEnd() <= info.Size()
	}
	if len(known) > 0 {
		last := known[len(known)-1]
		if e, ok := read(last.bodyAt - recordHead); ok && e == last {
			f.Blocks = known
			f.indexEnd = last.bodyEnd()
		}
	}
	for {
		e, ok := read(f.indexEnd)
		if !ok || e.Start != f.Indexed() {
			return head, isWhole
		}
		f.Blocks = append(f.Blocks, e)
		f.indexEnd = e.bodyEnd()
	}
}

func (e *Extent) bodyEnd() int64 { return e.bodyAt + int64(e.bodySize) }

// endsAsIndexed reports whether a plain file still has the end of its last indexed block. After
// a power cut it may be shorter, or may have other records there.
func (f *File) endsAsIndexed() bool {
	if len(f.Blocks) == 0 {
		return true
	}
	last := &f.Blocks[len(f.Blocks)-1]
	end := make([]byte, min(last.Size, endBytes))
	_, err := f.data.ReadAt(end, last.End()-int64(len(end)))
	return err == nil && sum(end) == last.endSum
}

func (f *File) dropIndex() {
	f.cache.set(f, nil)
	_ = os.Remove(f.dir.indexPath(f.ID, f.Compressed)) // if this fails, the next reader notices the damage again
}

func (r *Reader) readBody(f *File, e *Extent) bool {
	r.body = resize(r.body, e.bodySize)
	_, err := f.index.ReadAt(r.body, e.bodyAt)
	return err == nil && sum(r.body) == e.bodySum && r.block.parse(r.body, e.Oldest)
}

// Load returns the table of one of f.Blocks, which is valid until r is used for another block.
// If its record is damaged, Load reads the text instead, and deletes the index.
func (r *Reader) Load(f *File, e Extent) (*Block, error) {
	if r.readBody(f, &e) {
		return &r.block, nil
	}
	f.dropIndex()
	if err := r.ReadText(f, &e); err != nil {
		return nil, err
	}
	return r.Build(&e), nil
}
