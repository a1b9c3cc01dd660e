package alertindex

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// Block is the table of a block's lines. Each row refers to a kind (a rule, a level and tags) and
// to a source (an agent). Both are stored once for all rows that share them.
//
// Its stored form is the columns in the order of Block.columns, the values, the names, and the filter.
// The values lie before the start of the first name, where Testudo 0.4 has and reads nothing.
type Block struct {
	oldest                     int64
	time, kind, source, offset column // by row; offset has a further entry for the end
	rule, level                column // by kind
	agent, nameEnd             column // by source
	names                      []byte
	filter                     []byte
	values                     [alertquery.Columns]Values
	hasValues                  bool

	end     column   // by row; outside an excerpt, the offset of the next row
	excerpt *excerpt // nil if the block has all its rows
}

// Damaged is the kind of a line that isn't a record.
const Damaged = 0

func (b *Block) columns() [8]*column {
	return [...]*column{&b.time, &b.kind, &b.source, &b.offset, &b.rule, &b.level, &b.agent, &b.nameEnd}
}

// Rows returns the number of lines.
func (b *Block) Rows() int { return b.time.count }

// Time returns the time of a row, in milliseconds.
func (b *Block) Time(row int) int64 { return b.oldest + int64(b.time.at(row)) }

// Kind returns the number of a row's rule, level and tags, or Damaged.
func (b *Block) Kind(row int) int { return int(b.kind.at(row)) }

// IsDamaged reports whether any row has the kind Damaged.
func (b *Block) IsDamaged() bool {
	for row := range b.Rows() {
		if b.Kind(row) == Damaged {
			return true
		}
	}
	return false
}

// AppendRows appends the rows whose kinds are wanted, in ascending order.
func (b *Block) AppendRows(rows []int32, isWanted []bool) []int32 {
	end := len(rows)
	rows = slices.Grow(rows, b.Rows())[:end+b.Rows()]
	for row := range b.Rows() {
		rows[end] = int32(row) // the compiler then needs no branch, which the processor would often mispredict
		if isWanted[b.Kind(row)] {
			end++
		}
	}
	return rows[:end]
}

// Source returns the number of a row's agent.
func (b *Block) Source(row int) int { return int(b.source.at(row)) }

// Offset returns where a row's line begins in the block's text.
func (b *Block) Offset(row int) int { return int(b.offset.at(row)) }

// End returns where a row's line ends in the block's text.
func (b *Block) End(row int) int { return int(b.end.at(row)) }

// Kinds returns the number of kinds, including Damaged.
func (b *Block) Kinds() int { return b.rule.count }

// Rule returns the rule and the level of a kind. Each is Absent if its records lack it.
func (b *Block) Rule(kind int) (rule, level int) {
	return int(b.rule.at(kind)) + Absent, int(b.level.at(kind)) + Absent
}

// Sources returns the number of sources.
func (b *Block) Sources() int { return b.agent.count }

// Agent returns the agent of a source.
func (b *Block) Agent(source int) agent.ID { return agent.ID(b.agent.at(source)) }

// Name returns the name of a source's agent.
func (b *Block) Name(source int) []byte {
	return b.names[b.nameEnd.at(source):b.nameEnd.at(source+1)]
}

// The filter is a Bloom filter of the hashes of the block's words. It is wrong about one absent
// word in a thousand.
const (
	bitsPerWord = 16
	probes      = 6
	minFilter   = 8 // column.at reads beyond the last column
)

func firstProbe(word uint64) (position, step uint64) {
	high, low := bits.Mul64(word, 0x9e3779b97f4a7c15)
	return high ^ low, low*0xff51afd7ed558ccd | 1
}

// eachProbe calls f with the bits of a word, until it returns false.
func eachProbe(filter []byte, word uint64, f func(index int, bit byte) bool) bool {
	position, step := firstProbe(word)
	for range probes {
		at, _ := bits.Mul64(position, uint64(len(filter))*8)
		if !f(int(at/8), 1<<(at%8)) {
			return false
		}
		position += step
	}
	return true
}

// MayHave reports false if the block lacks one of the words, which come from alertquery.
func (b *Block) MayHave(words []uint64) bool {
	if b.excerpt != nil {
		whole := b.excerpt.whole()
		return whole == nil || whole.MayHave(words)
	}
	for _, word := range words {
		if !eachProbe(b.filter, word, func(i int, bit byte) bool { return b.filter[i]&bit != 0 }) {
			return false
		}
	}
	return true
}

// column is a list of numbers of one width, which is the size of the greatest in bytes.
type column struct {
	data         []byte
	count, width int
	mask         uint64
}

func (c *column) at(i int) uint64 { return binary.LittleEndian.Uint64(c.data[i*c.width:]) & c.mask }

const columnHead = 5 // the count and the width

func appendColumn(dst []byte, values []uint64) []byte {
	var all uint64
	for _, v := range values {
		all |= v
	}
	width := (bits.Len64(all) + 7) / 8
	dst = append(binary.LittleEndian.AppendUint32(dst, uint32(len(values))), byte(width))
	for _, v := range values {
		dst = binary.LittleEndian.AppendUint64(dst, v)[:len(dst)+width]
	}
	return dst
}

// parse points c at the start of data, and returns the rest.
func (c *column) parse(data []byte) (rest []byte, ok bool) {
	if len(data) < columnHead {
		return nil, false
	}
	count, width := int(binary.LittleEndian.Uint32(data)), int(data[4])
	data = data[columnHead:]
	if width > 8 || count > maxLine+1 || count*width+minFilter > len(data) {
		return nil, false
	}
	*c = column{data, count, width, 1<<(8*width) - 1}
	return data[count*width:], true
}

// parse points b at a body, and reports whether the sizes of its parts fit together. The body's
// checksum vouches for the numbers in the columns; Adopt checks those of other nodes.
func (b *Block) parse(body []byte, oldest int64) (ok bool) {
	for _, c := range b.columns() {
		if body, ok = c.parse(body); !ok {
			return false
		}
	}
	rows := b.time.count
	if b.kind.count != rows || b.source.count != rows || b.offset.count != rows+1 || b.level.count != b.rule.count || b.nameEnd.count != b.agent.count+1 {
		return false
	}
	names := b.nameEnd.at(b.agent.count)
	if names > uint64(len(body)-minFilter) || b.nameEnd.at(0) > names {
		return false
	}
	b.oldest, b.names, b.filter = oldest, body[:names], body[names:]
	b.end = b.offset
	b.end.data = b.offset.data[b.offset.width:]
	b.hasValues = b.parseValues(body[:b.nameEnd.at(0)])
	return true
}
