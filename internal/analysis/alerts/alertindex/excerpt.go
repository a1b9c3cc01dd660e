package alertindex

import (
	"slices"

	"testudo/internal/analysis/alerts/alertquery"
)

// excerpt is a Block with only the rows from some level on, and the damaged ones. It has their columns,
// and reads the whole block only for values or the filter.
//
// Its stored form is the columns origin and Block.end, and a body without values. It is never on disk.
type excerpt struct {
	Block
	origin column // the number of each row in the whole block

	reader *Reader
	file   *File
	extent Extent

	isRead, isReadable bool // the whole block, into reader.block
}

// openExcerpt returns the Block of a stored excerpt, which is valid until r is used for another block.
func (r *Reader) openExcerpt(stored []byte, f *File, e Extent, hasWhole bool) *Block {
	x := &r.excerpt
	var end column
	stored, _ = x.origin.parse(stored) // this process has written it
	stored, _ = end.parse(stored)
	x.parse(stored, e.Oldest)
	x.end = end
	x.excerpt = x
	x.reader, x.file, x.extent = r, f, e
	x.isRead, x.isReadable = hasWhole, hasWhole
	return &x.Block
}

// whole returns the whole block, or nil if its record has been damaged. A search then reads the lines.
func (x *excerpt) whole() *Block {
	if !x.isRead {
		x.isRead = true
		x.isReadable = x.reader.readBody(x.file, &x.extent)
	}
	if !x.isReadable {
		return nil
	}
	return &x.reader.block
}

func (x *excerpt) values(c alertquery.Column) *Values {
	whole := x.whole()
	if whole == nil {
		return nil
	}
	v := whole.Values(c)
	if v != nil {
		v.origin = &x.origin
	}
	return v
}

// excerpter holds the buffers for making excerpts.
type excerpter struct {
	isWanted       []bool // by kind
	rows           []int32
	kinds, sources renumbering
	numbers        []uint64
	out            []byte
}

// renumbering gives consecutive numbers to the kinds or sources that an excerpt keeps.
type renumbering struct {
	kept    []int32  // their numbers in the whole block
	numbers []uint64 // by those numbers: 1 more than the new one, or 0
}

func (r *renumbering) reset(count int) {
	r.kept = r.kept[:0]
	r.numbers = append(r.numbers[:0], make([]uint64, count)...)
}

func (r *renumbering) of(old int) uint64 {
	if r.numbers[old] == 0 {
		r.kept = append(r.kept, int32(old))
		r.numbers[old] = uint64(len(r.kept))
	}
	return r.numbers[old] - 1
}

// store returns the stored form of b's excerpt from a level on.
func (x *excerpter) store(b *Block, level int) []byte {
	x.isWanted = x.isWanted[:0]
	for kind := range b.Kinds() {
		_, own := b.Rule(kind)
		x.isWanted = append(x.isWanted, own >= level || kind == Damaged)
	}
	x.rows = b.AppendRows(x.rows[:0], x.isWanted)
	x.kinds.reset(b.Kinds())
	x.kinds.of(Damaged) // keeps its number
	x.sources.reset(b.Sources())

	x.out = x.out[:0]
	x.addColumn(x.rows, func(row int) uint64 { return uint64(row) })
	x.addColumn(x.rows, b.end.at)
	x.addColumn(x.rows, b.time.at)
	x.addColumn(x.rows, func(row int) uint64 { return x.kinds.of(b.Kind(row)) })
	x.addColumn(x.rows, func(row int) uint64 { return x.sources.of(b.Source(row)) })
	x.addColumn(append(x.rows, int32(b.Rows())), b.offset.at)
	x.addColumn(x.kinds.kept, b.rule.at)
	x.addColumn(x.kinds.kept, b.level.at)
	x.addColumn(x.sources.kept, b.agent.at)
	x.addNames(b)
	x.out = append(x.out, make([]byte, minFilter)...)
	return slices.Clone(x.out)
}

func (x *excerpter) addColumn(keys []int32, valueOf func(key int) uint64) {
	x.numbers = x.numbers[:0]
	for _, key := range keys {
		x.numbers = append(x.numbers, valueOf(int(key)))
	}
	x.out = appendColumn(x.out, x.numbers)
}

func (x *excerpter) addNames(b *Block) {
	x.numbers = append(x.numbers[:0], 0)
	for i, source := range x.sources.kept {
		x.numbers = append(x.numbers, x.numbers[i]+uint64(len(b.Name(int(source)))))
	}
	x.out = appendColumn(x.out, x.numbers)
	for _, source := range x.sources.kept {
		x.out = append(x.out, b.Name(int(source))...)
	}
}
