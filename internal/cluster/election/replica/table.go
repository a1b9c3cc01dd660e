package replica

import (
	"encoding/binary"
	"iter"
	"slices"
	"sort"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
)

// pageBytes is the size at which a page is split. Only a single record can exceed it.
const pageBytes = 4 << 10

// table holds records in little more memory than their bytes, without a pointer for each.
// They are packed into pages, ordered by the length of the key and then by its bytes, so
// that agents' ids are in numeric order and a new agent comes last.
//
// Stored bytes never change: a change appends to the last page, or replaces one page. So a
// clone shares the pages, and a record's value stays valid for ever. A table isn't safe for
// concurrent use. A nil table is empty, and can only be read.
type table struct {
	pages    [][]byte // none is empty
	highest  string   // no key is greater
	contents int      // the number of records that have a content
}

// packed is a record inside a page: the key's length, the key, twice the value's length plus
// 1 if there is a content, the value, and the content's digest.
type packed struct{ key, value, content []byte }

func appendPacked(page []byte, r ledger.Record) []byte {
	size, content := uint64(len(r.Value))<<1, []byte(nil)
	if !r.Content.IsZero() {
		size, content = size|1, r.Content[:]
	}
	page = append(binary.AppendUvarint(page, uint64(len(r.Key))), r.Key...)
	return append(append(binary.AppendUvarint(page, size), r.Value...), content...)
}

// unpack returns the record at offset at, and the offset of the next.
func unpack(page []byte, at int) (p packed, next int) {
	size, n := binary.Uvarint(page[at:])
	key := at + n
	at = key + int(size)
	size, n = binary.Uvarint(page[at:])
	value := at + n
	content := value + int(size>>1)
	next = content + int(size&1)*manifest.DigestSize
	return packed{page[key:at], page[value:content:content], page[content:next]}, next
}

func (p packed) record(key string) ledger.Record {
	r := ledger.Record{Key: key}
	if len(p.value) > 0 {
		r.Value = p.value
	}
	copy(r.Content[:], p.content)
	return r
}

// follows reports whether key a comes after key b.
func follows[A, B string | []byte](a A, b B) bool {
	return len(a) > len(b) || len(a) == len(b) && string(a) > string(b)
}

// find returns the page for key, and the offsets at which its record starts and ends. They
// are equal if there is no such record. The table must not be empty.
func (t *table) find(key string) (page, start, end int) {
	page = sort.Search(len(t.pages)-1, func(i int) bool {
		first, _ := unpack(t.pages[i+1], 0)
		return follows(first.key, key)
	})
	for start < len(t.pages[page]) {
		p, next := unpack(t.pages[page], start)
		if string(p.key) == key {
			return page, start, next
		} else if follows(p.key, key) {
			break
		}
		start = next
	}
	return page, start, start
}

func (t *table) isPastEnd(key string) bool {
	return t == nil || len(t.pages) == 0 || follows(key, t.highest)
}

func (t *table) get(key string) (ledger.Record, bool) {
	if t.isPastEnd(key) {
		return ledger.Record{}, false
	}
	page, start, end := t.find(key)
	if start == end {
		return ledger.Record{}, false
	}
	p, _ := unpack(t.pages[page], start)
	return p.record(key), true
}

// change stores a copy of the change's record, or deletes the record with its key.
func (t *table) change(c ledger.Change) {
	var record []byte
	if !c.Delete {
		record = appendPacked(make([]byte, 0, 256), c.Record)
		if !c.Content.IsZero() {
			t.contents++
		}
	}
	if !t.isPastEnd(c.Key) {
		t.splice(c.Key, record)
	} else if !c.Delete {
		if n := len(t.pages); n == 0 || len(t.pages[n-1])+len(record) > pageBytes {
			t.pages = append(t.pages, make([]byte, 0, max(pageBytes, len(record))))
		}
		last := &t.pages[len(t.pages)-1]
		*last, t.highest = append(*last, record...), c.Key
	}
}

// splice replaces the page of key with a copy that has record, which may be empty, in place
// of that key's record.
func (t *table) splice(key string, record []byte) {
	i, start, end := t.find(key)
	page := t.pages[i]
	if start < end {
		if old, _ := unpack(page, start); len(old.content) > 0 {
			t.contents--
		}
	}
	t.pages = slices.Replace(t.pages, i, i+1, split(slices.Concat(page[:start], record, page[end:]))...)
}

// split cuts packed records into pages. Each page gets memory of its own, so that it doesn't
// keep the others alive.
func split(records []byte) [][]byte {
	if len(records) == 0 {
		return nil
	}
	_, middle := unpack(records, 0)
	if len(records) <= pageBytes || middle == len(records) {
		return [][]byte{records}
	}
	for _, next := unpack(records, middle); next <= len(records)/2; _, next = unpack(records, middle) {
		middle = next
	}
	return append(split(slices.Clone(records[:middle])), split(slices.Clone(records[middle:]))...)
}

// clone returns an independent table. It copies only the list of pages.
func (t *table) clone() *table {
	if t == nil {
		return nil
	}
	c := *t
	c.pages = slices.Clone(t.pages)
	for i, page := range c.pages {
		c.pages[i] = slices.Clip(page) // the spare capacity stays with t
	}
	return &c
}

// all returns the records in order. The table must not change meanwhile.
func (t *table) all() iter.Seq[ledger.Record] {
	return func(yield func(ledger.Record) bool) {
		if t == nil {
			return
		}
		for _, page := range t.pages {
			for at := 0; at < len(page); {
				var p packed
				if p, at = unpack(page, at); !yield(p.record(string(p.key))) {
					return
				}
			}
		}
	}
}
