package alertindex

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"sort"
)

// MaxBlock bounds the text of a block, in bytes.
const MaxBlock = maxLine

// Table is the index of one block, in the form in which it leaves its node.
type Table struct {
	Oldest, Newest  int64 // as in Extent
	Rows            int
	Columns, Filter []byte
}

// Table returns the table of the block that r has read last. If the block ends within the first
// indexed bytes of f, it takes the record of f's index instead of parsing the text, unless
// that record lacks the values.
func (r *Reader) Table(f *File, e Extent, indexed int64) Table {
	known := f.blockAt(e.Start)
	isKnown := known != nil && known.Start == e.Start && known.Size == e.Size && known.textSum == e.textSum
	if isKnown && e.End() <= indexed && r.readBody(f, known) && r.block.hasValues {
		e = *known
	} else {
		r.buildWhole(&e)
	}
	body := bytes.Clone(r.body)
	cut := len(body) - len(r.block.filter)
	return Table{Oldest: e.Oldest, Newest: e.Newest, Rows: r.block.Rows(), Columns: body[:cut], Filter: body[cut:]}
}

// blockAt returns the indexed block that holds an offset, or nil.
func (f *File) blockAt(offset int64) *Extent {
	i := sort.Search(len(f.Blocks), func(i int) bool { return f.Blocks[i].End() > offset })
	if i == len(f.Blocks) {
		return nil
	}
	return &f.Blocks[i]
}

// ErrColumns means that the columns of a Table don't describe its block.
var ErrColumns = errors.New("its index is damaged")

// Adopt is like Build, for Table.Columns from a source that isn't trusted.
func (r *Reader) Adopt(columns []byte, e Extent) (*Block, error) {
	r.body = append(r.body[:0], columns...)
	r.body = binary.LittleEndian.AppendUint64(r.body, math.MaxUint64)
	b := &r.block
	if !b.parse(r.body, e.Oldest) || len(b.filter) != minFilter || !b.hasValidKeys() || !b.hasValidRows(e) {
		return nil, ErrColumns
	}
	return b, nil
}

func (b *Block) hasValidKeys() bool {
	if b.Kinds() > b.Rows()+1 || b.Sources() > b.Rows()+1 {
		return false
	}
	for kind := range b.Kinds() {
		if max(b.rule.at(kind), b.level.at(kind)) > math.MaxInt32-Absent {
			return false
		}
	}
	for source := range b.Sources() {
		if b.agent.at(source) > math.MaxInt32 || b.nameEnd.at(source) > b.nameEnd.at(source+1) {
			return false
		}
	}
	return true
}

func (b *Block) hasValidRows(e Extent) bool {
	for row := range b.Rows() {
		hasKeys := b.kind.at(row) < uint64(b.Kinds()) && b.source.at(row) < uint64(b.Sources())
		hasTime := b.Kind(row) == Damaged || e.Oldest <= e.Newest && b.time.at(row) <= uint64(e.Newest-e.Oldest)
		if !hasKeys || !hasTime || b.offset.at(row) >= b.offset.at(row+1) {
			return false
		}
	}
	return b.offset.at(b.Rows()) == uint64(e.Size)
}

// Probes returns the bits that a word sets in every filter, each as a fraction of 2^64 of the
// filter's length.
func Probes(word uint64) (positions [probes]uint64) {
	position, step := firstProbe(word)
	for i := range positions {
		positions[i] = position + uint64(i)*step
	}
	return positions
}
