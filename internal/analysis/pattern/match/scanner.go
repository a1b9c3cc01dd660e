package match

import (
	"math"
	"math/bits"

	"testudo/internal/platform/fold"
)

// Scanner finds which of many fixed strings (literals) occur in a text, in one pass and
// ignoring ASCII case. It is safe for concurrent use.
//
// Scan looks at every second position of the text. So each literal is indexed by two keys
// of four consecutive bytes, one at an even and one at an odd offset. A hash of a key's
// first three bytes selects a word of the filter, and its fourth byte a bit. If the bit is
// set, Scan compares the text with the literals that have this key. The odd key of a
// literal of four bytes has only three, and sets the whole word.
type Scanner struct {
	literals []string // in lower case
	filter   []uint32 // its length is a power of two
	buckets  []uint32 // for each word of filter, the index of its first entry; then len(entries)
	entries  []entry
	short    *shortLiterals // those that are shorter than a key; nil if there are none
}

const keySize = 4

// Size of a Scanner's filter, in words.
const (
	wordsPerLiteral = 4
	minFilter       = 1 << 8
	maxFilter       = 1 << 16
)

// entry is a key of a literal.
type entry struct {
	window, mask uint64 // the literal around the key (see windowAt), and the bytes that lie inside it
	id           int32
	offset       int32 // offset of the key in the literal
}

func newEntry(literal string, id, offset int) entry {
	e := entry{window: windowAt(literal, offset), id: int32(id), offset: int32(offset)}
	for i := max(offset-windowBefore, 0); i < min(offset-windowBefore+8, len(literal)); i++ {
		e.mask |= 0xff << (8 * (i - offset + windowBefore))
	}
	e.window &= e.mask
	return e
}

// windowBefore is the number of bytes that a window has before the key.
const windowBefore = 2

// windowAt returns the eight bytes around the key at an index of text, with their case
// bits set. Comparing them rules out most literals that only share the key.
func windowAt(text string, at int) (window uint64) {
	if from := at - windowBefore; from >= 0 && from+8 <= len(text) {
		return uint64(keyOf(text[from:])) | uint64(keyOf(text[from+4:]))<<32
	}
	for i := max(at-windowBefore, 0); i < min(at-windowBefore+8, len(text)); i++ {
		window |= uint64(text[i]|0x20) << (8 * (i - at + windowBefore))
	}
	return window
}

// keyIn returns the key in a window.
func keyIn(window uint64) uint32 { return uint32(window >> (8 * windowBefore)) }

// NewScanner returns a Scanner for the literals, which may be in any case. A literal's
// number is its index in the slice. Duplicates are allowed.
func NewScanner(literals []string) *Scanner {
	s := &Scanner{literals: make([]string, len(literals))}
	for id, l := range literals {
		s.literals[id] = fold.ToLower(l)
	}
	s.short = newShortLiterals(s.literals)
	users := countKeys(s.literals)
	entries := make([]entry, 0, 2*len(literals))
	for id, l := range s.literals {
		if len(l) >= keySize {
			entries = append(entries, newEntry(l, id, users.choose(l, 0)), newEntry(l, id, users.choose(l, 1)))
		}
	}
	s.fill(entries)
	return s
}

// keyCounts tells how often the first three bytes of each key occur in the literals. It is
// indexed by a hash, so a count may be too high.
type keyCounts []uint16

func countKeys(literals []string) keyCounts {
	total := 0
	for _, l := range literals {
		total += len(l)
	}
	users := make(keyCounts, 2<<min(bits.Len(uint(total)), 19))
	for _, l := range literals {
		for i := range len(l) - keySize + 1 {
			if count := users.of(keyOf(l[i:])); *count < math.MaxUint16 {
				*count++
			}
		}
	}
	return users
}

func (k keyCounts) of(key uint32) *uint16 { return &k[int(key<<8*hashFactor>>12)&(len(k)-1)] }

// choose returns the even (0) or odd (1) offset of a literal's key: the one that occurs in
// the fewest literals. Words that are common in literals are also common in logs, so they
// would make poor keys. Among equal candidates it picks the rarest characters.
func (k keyCounts) choose(literal string, parity int) (offset int) {
	offset, lowest := parity, math.MaxInt
	for i := parity; i+keySize <= len(literal); i += 2 {
		if cost := int(*k.of(keyOf(literal[i:])))<<8 - fold.Rarity(literal[i:i+keySize]); cost < lowest {
			offset, lowest = i, cost
		}
	}
	return offset
}

// fill builds the filter, and sorts the entries into their buckets.
func (s *Scanner) fill(entries []entry) {
	size := minFilter
	for size < min(wordsPerLiteral*len(entries)/2, maxFilter) {
		size *= 2
	}
	s.filter, s.buckets, s.entries = make([]uint32, size), make([]uint32, size+1), make([]entry, len(entries))
	for _, e := range entries {
		word := hashOf(keyIn(e.window)) & (size - 1)
		s.buckets[word]++
		s.filter[word] |= 1 << (keyIn(e.window) >> 24 % 32)
		if keyIn(e.mask) != math.MaxUint32 {
			s.filter[word] = math.MaxUint32
		}
	}
	for word := range size {
		s.buckets[word+1] += s.buckets[word]
	}
	for _, e := range entries { // each bucket fills from its end
		next := &s.buckets[hashOf(keyIn(e.window))&(size-1)]
		*next--
		s.entries[*next] = e
	}
}

// caseBits has, in each of four bytes, the bit that distinguishes lower-case from
// upper-case ASCII letters. Setting these bits makes a key case-insensitive. It also
// makes a few pairs of non-letters equal, which only costs an extra comparison.
const caseBits = 0x20202020

const hashFactor = 0x9E3779B1

// keyOf returns the first four characters of text as a key.
func keyOf(text string) uint32 { return fold.Load4(text) | caseBits }

// hashOf returns a hash of 16 bits for the first three bytes of a key.
func hashOf(key uint32) int { return int(key * (hashFactor << 8 & math.MaxUint32) >> 16) }

// stride is the number of bytes for which Scan tests the filter without a branch.
const stride = 16

// Scan sets found to the numbers of the literals that occur in text. It allocates only
// if found has to grow.
func (s *Scanner) Scan(text string, found *Set) {
	found.reset(len(s.literals))
	if s.short != nil {
		s.short.scan(text, found)
	}
	if len(s.entries) == 0 {
		return
	}
	at := 0
	for at+stride+2 <= len(text) {
		hits, length := probe(s.filter, text[at:])
		for at += length; hits != 0; hits &= hits - 1 {
			s.check(text, at-2-2*bits.TrailingZeros64(hits), found)
		}
	}
	for ; at+keySize <= len(text); at += 2 {
		if passes(s.filter, text[at:]) != 0 {
			s.check(text, at, found)
		}
	}
	if at+keySize-1 == len(text) {
		s.check(text, at, found)
	}
}

// passes returns 1 if the filter has the key at the start of text, else 0.
func passes(filter []uint32, text string) uint64 {
	return uint64(filter[hashOf(keyOf(text))&(len(filter)-1)] >> (text[3] % 32) & 1)
}

// probe tests the filter at up to 64 even positions of text, and returns how many bytes it
// has covered. The lowest bit of hits belongs to the last position.
func probe(filter []uint32, text string) (hits uint64, length int) {
	_ = filter[len(filter)-1] // spares the bounds checks below
	for ; length < 2*64 && len(text) >= stride+2; length, text = length+stride, text[stride:] {
		hits = hits*2 + passes(filter, text[0:4])
		hits = hits*2 + passes(filter, text[2:6])
		hits = hits*2 + passes(filter, text[4:8])
		hits = hits*2 + passes(filter, text[6:10])
		hits = hits*2 + passes(filter, text[8:12])
		hits = hits*2 + passes(filter, text[10:14])
		hits = hits*2 + passes(filter, text[12:16])
		hits = hits*2 + passes(filter, text[14:18])
	}
	return hits, length
}

// check adds to found the literals that really occur in text with their key at this index.
func (s *Scanner) check(text string, at int, found *Set) {
	window := windowAt(text, at)
	word := hashOf(keyIn(window)) & (len(s.filter) - 1)
	entries := s.entries[s.buckets[word]:s.buckets[word+1]]
	for i := range entries {
		if e := &entries[i]; window&e.mask == e.window && !found.Has(int(e.id)) {
			s.confirm(text, at-int(e.offset), e.id, found)
		}
	}
}

// confirm adds a literal to found if it starts at this index of text.
func (s *Scanner) confirm(text string, from int, id int32, found *Set) {
	if from >= 0 && fold.HasPrefix(text[from:], s.literals[id]) {
		found.add(id)
	}
}
