// Package dictionary numbers different texts. Unlike a map, it doesn't allocate for each text, and it
// keeps the texts close together in memory.
package dictionary

import (
	"bytes"
	"hash/maphash"
)

// seed keeps the author of the texts from choosing collisions.
var seed = maphash.MakeSeed()

const minSlots = 1 << 8

// Dictionary numbers texts from 0, in the order in which they are added. It holds up to 4 GiB. Its
// zero value is empty.
type Dictionary struct {
	slots []uint32 // 1 more than the number of a text; 0 is free
	text  []byte
	ends  []uint32 // of each text
}

// Reset empties d, and keeps its memory.
func (d *Dictionary) Reset() {
	clear(d.slots)
	d.text = d.text[:0]
	d.ends = d.ends[:0]
}

// Len returns the number of texts.
func (d *Dictionary) Len() int { return len(d.ends) }

// Bytes returns the size of all texts.
func (d *Dictionary) Bytes() int { return len(d.text) }

// At returns the text with a number. It is valid until Reset.
func (d *Dictionary) At(number int) []byte {
	if number == 0 {
		return d.text[:d.ends[0]]
	}
	return d.text[d.ends[number-1]:d.ends[number]]
}

// Find returns the number of a text, or false if d lacks it.
func (d *Dictionary) Find(text []byte) (number int, ok bool) {
	if len(d.slots) == 0 {
		return 0, false
	}
	slot := *d.slotOf(text)
	return int(slot) - 1, slot != 0
}

// Add returns the number of a text, and adds a copy if it is new.
func (d *Dictionary) Add(text []byte) (number int, isNew bool) {
	if 2*d.Len() >= len(d.slots) {
		d.grow()
	}
	slot := d.slotOf(text)
	if *slot != 0 {
		return int(*slot) - 1, false
	}
	d.text = append(d.text, text...)
	d.ends = append(d.ends, uint32(len(d.text)))
	*slot = uint32(d.Len())
	return d.Len() - 1, true
}

// slotOf returns the slot that has text, or else the free one that would get it.
func (d *Dictionary) slotOf(text []byte) *uint32 {
	for i := maphash.Bytes(seed, text); ; i++ {
		slot := &d.slots[i&uint64(len(d.slots)-1)]
		if *slot == 0 || bytes.Equal(d.At(int(*slot)-1), text) {
			return slot
		}
	}
}

func (d *Dictionary) grow() {
	d.slots = make([]uint32, max(4*len(d.slots), minSlots))
	for number := range d.Len() {
		*d.slotOf(d.At(number)) = uint32(number + 1)
	}
}
