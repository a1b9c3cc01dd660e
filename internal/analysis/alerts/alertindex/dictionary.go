package alertindex

import (
	"bytes"
	"hash/maphash"
)

// dictionary numbers different texts from 0, in the order in which they are added. Unlike a map, it
// doesn't allocate for each text. Call reset first.
type dictionary struct {
	slots []uint32 // 1 more than the number of a text; 0 is free
	text  []byte
	ends  []uint32 // 0, and the end of each text
}

func (d *dictionary) reset() {
	if len(d.slots) == 0 {
		d.slots = make([]uint32, 1<<8)
	}
	clear(d.slots)
	d.text = d.text[:0]
	d.ends = append(d.ends[:0], 0)
}

func (d *dictionary) at(number int) []byte { return d.text[d.ends[number]:d.ends[number+1]] }

// slotOf returns the slot that has text, or else the free one that would get it.
func (d *dictionary) slotOf(text []byte) *uint32 {
	for i := maphash.Bytes(seed, text); ; i++ {
		slot := &d.slots[i&uint64(len(d.slots)-1)]
		if *slot == 0 || bytes.Equal(d.at(int(*slot)-1), text) {
			return slot
		}
	}
}

func (d *dictionary) has(text []byte) bool { return *d.slotOf(text) != 0 }

// add returns the number of a text.
func (d *dictionary) add(text []byte) (number int, isNew bool) {
	slot := d.slotOf(text)
	if *slot != 0 {
		return int(*slot) - 1, false
	}
	d.text = append(d.text, text...)
	d.ends = append(d.ends, uint32(len(d.text)))
	count := len(d.ends) - 1
	*slot = uint32(count)
	if 3*count > len(d.slots) {
		d.slots = make([]uint32, 2*len(d.slots))
		for i := range count {
			*d.slotOf(d.at(i)) = uint32(i + 1)
		}
	}
	return count - 1, true
}
