package list

import (
	"hash/maphash"
	"strings"
)

// table is a hash table of strings with linear probing. It takes a third of a map's memory, and has
// no pointers for the garbage collector to follow.
type table struct {
	seed  maphash.Seed
	text  strings.Builder // each key followed by its value, after one unused byte
	slots []slot          // a power of two, at most half of them used
	count int
}

// slot locates an entry in table.text. The zero value is a free slot.
type slot struct {
	start      uint32
	key, value uint16 // lengths; see maxLine
}

// newTable returns an empty table with room for textBytes of keys and values.
func newTable(textBytes int) *table {
	t := &table{seed: maphash.MakeSeed(), slots: make([]slot, 8)}
	t.text.Grow(1 + textBytes)
	t.text.WriteByte(0)
	return t
}

func (t *table) keyOf(s slot) string { return t.text.String()[s.start:][:s.key] }

// find returns the slot of a key, or the free slot where it belongs.
func (t *table) find(key string) *slot {
	for i := maphash.String(t.seed, key); ; i++ {
		s := &t.slots[i&uint64(len(t.slots)-1)]
		if s.start == 0 || t.keyOf(*s) == key {
			return s
		}
	}
}

func (t *table) get(key string) (value string, ok bool) {
	s := t.find(key)
	return t.text.String()[s.start+uint32(s.key):][:s.value], s.start != 0
}

// add stores an entry, unless the table has the key.
func (t *table) add(key, value string) {
	s := t.find(key)
	if s.start != 0 {
		return
	}
	*s = slot{uint32(t.text.Len()), uint16(len(key)), uint16(len(value))}
	t.text.WriteString(key)
	t.text.WriteString(value)
	t.count++
	if 2*t.count > len(t.slots) {
		t.grow()
	}
}

func (t *table) grow() {
	old := t.slots
	t.slots = make([]slot, 2*len(old))
	for _, s := range old {
		if s.start != 0 {
			*t.find(t.keyOf(s)) = s
		}
	}
}

// keys is an iterator over the keys, in no order.
func (t *table) keys(yield func(string) bool) {
	for _, s := range t.slots {
		if s.start != 0 && !yield(t.keyOf(s)) {
			return
		}
	}
}
