package alertindex

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math"
	"math/bits"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/dictionary"
)

// Build returns the table of the block whose text r has read last, and sets the times of its
// extent. The table is valid until r is used for another block. It has no Values, and its Bloom
// filter accepts every word, because building them takes longer than one search.
func (r *Reader) Build(e *Extent) *Block {
	r.builder.reset(false)
	b := r.build(e, nil)
	copy(b.filter, bytes.Repeat([]byte{0xff}, minFilter))
	return b
}

// buildWhole is like Build, but also fills in the values and the filter.
func (r *Reader) buildWhole(e *Extent) *Block {
	r.builder.reset(true)
	return r.build(e, r.builder.addValue)
}

func (r *Reader) build(e *Extent, visit func(path, value []byte)) *Block {
	b := &r.builder
	offset := 0
	for line := range bytes.Lines(r.text) {
		b.lists.reset()
		if isRecord := b.record.Read(&b.walker, line, visit); isRecord {
			b.lists.leaveOutEcho(line)
			tags, _ := b.tags.Add(b.lists.of[alertquery.Tags])
			b.addRecord(&b.record, tags, offset)
			b.addLists(b.lists.of[alertquery.Addresses], b.lists.of[alertquery.Accounts], b.lists.of[alertquery.Hosts])
		} else if len(bytes.Trim(line, " \t\r\n")) > 0 && !b.endsDamaged() { // a run of damaged lines is one row
			b.addRow(0, Damaged, 0, offset)
			b.addLists(nil, nil, nil)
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

	kinds   map[kindKey]uint64
	sources dictionary.Dictionary // of IDs with names
	words   hashSet
	values  hashSet // those whose words are known; most values repeat

	hasValues bool
	columns   [alertquery.Columns]valuesWriter
	tags      dictionary.Dictionary // of lists
	notedTags map[string]int        // the numbers in tags, by alert.Outline.Tags

	record Record
	lists  lists
	walker alertquery.Walker
	key    []byte
	hashes []uint64
}

type kindKey struct{ rule, level, tags int }

func (b *builder) reset(hasValues bool) {
	b.time, b.kind, b.source, b.offset = b.time[:0], b.kind[:0], b.source[:0], b.offset[:0]
	b.rule, b.level = append(b.rule[:0], 0), append(b.level[:0], 0)                                // for Damaged
	b.agent, b.nameEnd, b.names = append(b.agent[:0], 0), append(b.nameEnd[:0], 0, 0), b.names[:0] // likewise
	b.oldest, b.newest = math.MaxInt64, math.MinInt64
	if b.kinds == nil {
		b.kinds, b.notedTags = map[kindKey]uint64{}, map[string]int{}
	}
	clear(b.kinds)
	clear(b.notedTags)
	b.sources.Reset()
	b.tags.Reset()
	b.words.reset()
	b.values.reset()
	b.hasValues = hasValues
	for i := range b.columns {
		b.columns[i].reset()
	}
	b.columns[alertquery.Tags].add(nil) // for Damaged
}

func (b *builder) endsDamaged() bool { return len(b.kind) > 0 && b.kind[len(b.kind)-1] == Damaged }

func (b *builder) addRecord(rec *Record, tags, offset int) {
	b.oldest, b.newest = min(b.oldest, rec.Time), max(b.newest, rec.Time)
	b.addRow(uint64(rec.Time), b.kindOf(rec, tags), b.sourceOf(rec), offset)
}

func (b *builder) addRow(time, kind, source uint64, offset int) {
	b.time, b.kind = append(b.time, time), append(b.kind, kind)
	b.source, b.offset = append(b.source, source), append(b.offset, uint64(offset))
}

// addLists adds the values of the last row.
func (b *builder) addLists(addresses, accounts, hosts list) {
	b.columns[alertquery.Addresses].add(addresses)
	b.columns[alertquery.Accounts].add(accounts)
	b.columns[alertquery.Hosts].add(hosts)
}

func (b *builder) kindOf(rec *Record, tags int) uint64 {
	key := kindKey{rec.Rule, rec.Level, tags}
	kind, ok := b.kinds[key]
	if !ok {
		kind = uint64(len(b.rule))
		b.kinds[key] = kind
		b.rule = append(b.rule, uint64(rec.Rule-Absent))
		b.level = append(b.level, uint64(rec.Level-Absent))
		b.columns[alertquery.Tags].add(b.tags.At(tags))
	}
	return kind
}

// tagsOf returns the number in b.tags of an alert.Outline.Tags.
func (b *builder) tagsOf(object string) int {
	tags, ok := b.notedTags[object]
	if !ok {
		b.lists.reset()
		b.lists.addJSON(rulePath, []byte(object))
		tags, _ = b.tags.Add(b.lists.of[alertquery.Tags])
		b.notedTags[object] = tags
	}
	return tags
}

var rulePath = []byte("rule")

func (b *builder) sourceOf(rec *Record) uint64 {
	b.key = append(binary.LittleEndian.AppendUint32(b.key[:0], uint32(rec.Agent)), rec.Name...)
	number, isNew := b.sources.Add(b.key)
	if isNew {
		b.names = append(b.names, rec.Name...)
		b.agent = append(b.agent, uint64(rec.Agent))
		b.nameEnd = append(b.nameEnd, uint64(len(b.names)))
	}
	return uint64(number) + 1 // the first source is for Damaged
}

func (b *builder) addValue(path, value []byte) {
	b.lists.add(path, value)
	if !alertquery.IsSearched(string(path)) || !b.values.add(maphash.Bytes(seed, value)) {
		return
	}
	b.hashes = alertquery.AppendWords(b.hashes[:0], value)
	for _, word := range b.hashes {
		b.words.add(word)
	}
}

func (b *builder) appendBody(body []byte) []byte {
	b.key = b.key[:0]
	if b.hasValues {
		b.key = appendValues(b.key, &b.columns)
	}
	for i := range b.nameEnd {
		b.nameEnd[i] += uint64(len(b.key))
	}
	for _, values := range [...][]uint64{b.time, b.kind, b.source, b.offset, b.rule, b.level, b.agent, b.nameEnd} {
		body = appendColumn(body, values)
	}
	body = append(body, b.key...)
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
