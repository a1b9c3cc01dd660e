package alertindex

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math"
	"math/bits"

	"testudo/internal/analysis/alerts/alertquery"
)

// Build returns the table of the block whose text r has read last, and sets the times of its
// extent. The table is valid until r is used for another block. Its Bloom filter accepts
// every word, because building a real one takes longer than one search.
func (r *Reader) Build(e *Extent) *Block {
	b := r.build(e, nil)
	copy(b.filter, bytes.Repeat([]byte{0xff}, minFilter))
	return b
}

// buildWhole is like Build, but also fills in the filter.
func (r *Reader) buildWhole(e *Extent) *Block { return r.build(e, r.builder.addWords) }

func (r *Reader) build(e *Extent, visit func(path, value []byte)) *Block {
	b := &r.builder
	b.reset()
	offset := 0
	for line := range bytes.Lines(r.text) {
		if isRecord := b.record.Read(&b.walker, line, visit); isRecord {
			b.addRecord(&b.record, offset)
		} else if len(bytes.Trim(line, " \t\r\n")) > 0 && !b.endsDamaged() { // a run of damaged lines is one row
			b.addRow(0, Damaged, 0, offset)
		}
		offset += len(line)
	}
	return r.finishBlock(e, offset)
}

// finishBlock makes the table of the rows that r.builder has for a text of this size, and sets the times of e.
func (r *Reader) finishBlock(e *Extent, size int) *Block {
	b := &r.builder
	e.Oldest, e.Newest = b.oldest, b.newest
	b.offset = append(b.offset, uint64(size))
	for row, kind := range b.kind {
		if kind != Damaged {
			b.time[row] -= uint64(e.Oldest)
		}
	}
	r.body = b.appendBody(r.body[:0])
	r.block.parse(r.body, e.Oldest)
	return &r.block
}

// builder collects the columns of a Block.
type builder struct {
	time, kind, source, offset  []uint64
	rule, level, agent, nameEnd []uint64
	names                       []byte
	oldest, newest              int64

	kinds   map[[2]int]uint64
	sources map[string]uint64 // by ID and name
	words   hashSet
	values  hashSet // those whose words are known; most values repeat

	record Record
	walker alertquery.Walker
	key    []byte
	hashes []uint64
}

func (b *builder) reset() {
	b.time, b.kind, b.source, b.offset = b.time[:0], b.kind[:0], b.source[:0], b.offset[:0]
	b.rule, b.level = append(b.rule[:0], 0), append(b.level[:0], 0)                                // for Damaged
	b.agent, b.nameEnd, b.names = append(b.agent[:0], 0), append(b.nameEnd[:0], 0, 0), b.names[:0] // likewise
	b.oldest, b.newest = math.MaxInt64, math.MinInt64
	if b.kinds == nil {
		b.kinds, b.sources = map[[2]int]uint64{}, map[string]uint64{}
	}
	clear(b.kinds)
	clear(b.sources)
	b.words.reset()
	b.values.reset()
}

func (b *builder) endsDamaged() bool { return len(b.kind) > 0 && b.kind[len(b.kind)-1] == Damaged }

func (b *builder) addRecord(rec *Record, offset int) {
	b.oldest, b.newest = min(b.oldest, rec.Time), max(b.newest, rec.Time)
	b.addRow(uint64(rec.Time), b.kindOf(rec), b.sourceOf(rec), offset)
}

func (b *builder) addRow(time, kind, source uint64, offset int) {
	b.time, b.kind = append(b.time, time), append(b.kind, kind)
	b.source, b.offset = append(b.source, source), append(b.offset, uint64(offset))
}

func (b *builder) kindOf(rec *Record) uint64 {
	key := [2]int{rec.Rule, rec.Level}
	kind, ok := b.kinds[key]
	if !ok {
		kind = uint64(len(b.rule))
		b.kinds[key], b.rule, b.level = kind, append(b.rule, uint64(rec.Rule-Absent)), append(b.level, uint64(rec.Level-Absent))
	}
	return kind
}

func (b *builder) sourceOf(rec *Record) uint64 {
	b.key = append(binary.LittleEndian.AppendUint32(b.key[:0], uint32(rec.Agent)), rec.Name...)
	source, ok := b.sources[string(b.key)]
	if !ok {
		source, b.names = uint64(len(b.agent)), append(b.names, rec.Name...)
		b.sources[string(b.key)], b.agent, b.nameEnd = source, append(b.agent, uint64(rec.Agent)), append(b.nameEnd, uint64(len(b.names)))
	}
	return source
}

func (b *builder) addWords(path, value []byte) {
	if !alertquery.IsSearched(string(path)) || !b.values.add(maphash.Bytes(seed, value)) {
		return
	}
	b.hashes = alertquery.AppendWords(b.hashes[:0], value)
	for _, word := range b.hashes {
		b.words.add(word)
	}
}

func (b *builder) appendBody(body []byte) []byte {
	for _, values := range [...][]uint64{b.time, b.kind, b.source, b.offset, b.rule, b.level, b.agent, b.nameEnd} {
		body = appendColumn(body, values)
	}
	body = append(body, b.names...)
	start := len(body)
	body = append(body, make([]byte, max(len(b.words.members)*bitsPerWord/8, minFilter))...)
	filter := body[start:]
	for _, word := range b.words.members {
		eachProbe(filter, word, func(i int, bit byte) bool { filter[i] |= bit; return true })
	}
	return body
}

// These random numbers keep the author of a log from choosing collisions. A collision of two
// values would leave words out of the filter, and many collisions of slots would take quadratic time.
// The index doesn't depend on them.
var (
	seed       = maphash.MakeSeed()
	multiplier = maphash.Bytes(seed, []byte("slots")) | 1
)

// hashSet is a set of hashes. It halves the cost of a map (BenchmarkBuild).
type hashSet struct {
	slots   []uint32 // 1 more than an index of members; 0 is free
	members []uint64
}

func (s *hashSet) reset() {
	s.members = s.members[:0]
	if len(s.slots) == 0 {
		s.slots = make([]uint32, 1<<10)
	}
	clear(s.slots)
}

// add reports whether hash is new.
func (s *hashSet) add(hash uint64) bool {
	i, _ := bits.Mul64(hash*multiplier, uint64(len(s.slots)))
	for ; s.slots[i] != 0; i = (i + 1) & uint64(len(s.slots)-1) {
		if s.members[s.slots[i]-1] == hash {
			return false
		}
	}
	s.members = append(s.members, hash)
	s.slots[i] = uint32(len(s.members))
	if 3*len(s.members) > len(s.slots) {
		members := s.members
		s.slots, s.members = make([]uint32, 2*len(s.slots)), members[:0]
		for _, member := range members {
			s.add(member)
		}
	}
	return true
}
