package match

import (
	"cmp"
	"math/bits"
	"slices"

	"testudo/internal/platform/fold"
)

// Scanner finds which of many fixed strings (literals) occur in a text, in one pass and
// ignoring ASCII case. It is safe for concurrent use.
//
// Each literal is indexed by four consecutive bytes, its key. At each position, Scan
// hashes the last four bytes and looks the hash up in a bitmap that fits in the L1
// cache. If the bit is set, it compares the text with the literals whose key has that
// hash. Literals shorter than a key are searched for one by one; Pattern.Literals
// rarely returns such literals.
type Scanner struct {
	count   int // number of literals
	short   []shortLiteral
	filter  [filterSize]uint64 // bitmap with a bit set for the hash of each entry's key
	rank    [filterSize]uint16 // number of set bits before each word of filter; maps a bit to its bucket
	buckets []bucket           // one for each bit set in filter, in the same order
	entries []entry            // sorted by hash
}

const (
	keySize    = 4
	hashBits   = 16
	filterSize = 1 << hashBits / 64
)

// entry is a literal that is long enough to have a key.
type entry struct {
	text string // in lower case
	id   int32
	key  int32 // index of the key in text
}

// shortLiteral is a literal that is too short to have a key.
type shortLiteral struct {
	fold.Needle
	id int32
}

// bucket locates the entries that share a hash.
type bucket struct {
	key   uint32 // the key, if all of these entries have the same one; otherwise 0
	first uint32 // index of the first entry; the bucket ends where the next one starts
}

// NewScanner returns a Scanner for the literals, which may be in any case. A literal's
// number is its index in the slice. Duplicates are allowed.
func NewScanner(literals []string) *Scanner {
	s := &Scanner{count: len(literals)}
	users := make(map[uint32]int) // number of times that each key occurs in the literals
	for id, l := range literals {
		l = fold.ToLower(l)
		if len(l) < keySize {
			s.short = append(s.short, shortLiteral{fold.NewNeedle(l), int32(id)})
			continue
		}
		s.entries = append(s.entries, entry{text: l, id: int32(id)})
		for i := range len(l) - keySize + 1 {
			users[keyOf(l[i:])]++
		}
	}
	for i := range s.entries {
		s.entries[i].chooseKey(users)
	}
	slices.SortStableFunc(s.entries, func(a, b entry) int {
		return cmp.Compare(hashOf(a.keyText()), hashOf(b.keyText()))
	})
	s.fill()
	return s
}

// keyText returns the four bytes of the key.
func (e *entry) keyText() uint32 { return keyOf(e.text[e.key:]) }

// chooseKey picks the entry's key: the four consecutive bytes that occur in the fewest
// literals. Words that are common in literals are also common in logs, so they would
// make poor keys. Among equal candidates it picks the rarest characters.
func (e *entry) chooseKey(users map[uint32]int) {
	rarity := func(i int32) int { return fold.Rarity(e.text[i : i+keySize]) }
	for i := range int32(len(e.text) - keySize + 1) {
		if cmp.Or(users[e.keyText()]-users[keyOf(e.text[i:])], rarity(i)-rarity(e.key)) > 0 {
			e.key = i
		}
	}
}

// fill builds filter, buckets and rank from s.entries, which must be sorted by hash.
func (s *Scanner) fill() {
	for i := range s.entries {
		key := s.entries[i].keyText()
		h := hashOf(key)
		if i == 0 || h != hashOf(s.entries[i-1].keyText()) {
			s.filter[h/64] |= 1 << (h % 64)
			s.buckets = append(s.buckets, bucket{key, uint32(i)})
		} else if last := &s.buckets[len(s.buckets)-1]; last.key != key {
			last.key = 0
		}
	}
	s.buckets = append(s.buckets, bucket{first: uint32(len(s.entries))})
	for i := 1; i < len(s.rank); i++ {
		s.rank[i] = s.rank[i-1] + uint16(bits.OnesCount64(s.filter[i-1]))
	}
}

// caseBits has, in each of four bytes, the bit that distinguishes lower-case from
// upper-case ASCII letters. Setting these bits makes a key case-insensitive. It also
// makes a few pairs of non-letters equal, which only costs an extra comparison.
const caseBits = 0x20202020

// keyOf returns the first four characters of text as a key.
func keyOf(text string) uint32 { return fold.Load4(text) | caseBits }

func hashOf(key uint32) uint32 { return key * 0x9E3779B1 >> (32 - hashBits) }

// Scan sets found to the numbers of the literals that occur in text. It allocates only
// if found has to grow.
func (s *Scanner) Scan(text string, found *Set) {
	found.reset(s.count)
	for i := range s.short {
		if s.short[i].In(text) {
			found.add(s.short[i].id)
		}
	}
	var key uint32 // the last four characters
	for i := range len(text) {
		key = key>>8 | uint32(text[i])<<24 | caseBits
		if h := hashOf(key); s.filter[h/64]>>(h%64)&1 != 0 {
			s.check(text, i+1-keySize, key, found)
		}
	}
}

// check adds to found the literals with this key that really occur in text. The key
// starts at index at of text. That index is negative while Scan has read fewer than
// four bytes.
func (s *Scanner) check(text string, at int, key uint32, found *Set) {
	h := hashOf(key)
	below := s.filter[h/64] & (1<<(h%64) - 1)
	n := int(s.rank[h/64]) + bits.OnesCount64(below)
	b := s.buckets[n]
	if b.key != key && b.key != 0 {
		return
	}
	for i := b.first; i < s.buckets[n+1].first; i++ {
		e := &s.entries[i]
		from := at - int(e.key)
		to := from + len(e.text)
		if from >= 0 && to <= len(text) && !found.Has(int(e.id)) && fold.Equal(text[from:to], e.text) {
			found.add(e.id)
		}
	}
}
