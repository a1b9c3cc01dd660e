package keystore

import "hash/maphash"

// index is a chained hash table for looking up lines of client.keys by id, name or
// address. It stores only the lines' positions, and so takes about ten bytes per line.
type index struct {
	key   func(*line) string // extracts a line's lookup key; "" leaves the line out of the index
	seed  maphash.Seed
	heads []int32 // for each hash: 1 + position of the last line with that hash, or 0
	next  []int32 // for each line: 1 + position of the previous line with the same hash
	count int
}

func newIndex(size int, key func(*line) string) index {
	heads := 16
	for heads < size {
		heads *= 2
	}
	return index{key: key, seed: maphash.MakeSeed(), heads: make([]int32, heads), next: make([]int32, 0, size)}
}

func (x *index) hash(key string) int {
	return int(maphash.String(x.seed, key) & uint64(len(x.heads)-1))
}

// add indexes the last element of lines.
func (x *index) add(lines []line) {
	at := len(lines) - 1
	x.next = append(x.next, 0)
	key := x.key(&lines[at])
	if key == "" {
		return
	}
	if x.count++; x.count > len(x.heads) {
		x.grow(lines)
		return
	}
	x.link(key, at)
}

func (x *index) link(key string, at int) {
	h := x.hash(key)
	x.next[at], x.heads[h] = x.heads[h], int32(at+1)
}

// grow doubles the table and reindexes all lines.
func (x *index) grow(lines []line) {
	x.heads = make([]int32, 2*len(x.heads))
	for at := range lines {
		if key := x.key(&lines[at]); key != "" {
			x.link(key, at)
		}
	}
}

// find returns the position of the first line whose index key equals key, or -1. It
// skips the positions listed in the map gone.
func (x *index) find(lines []line, key string, gone map[int]bool) int {
	found := -1
	if key == "" {
		return found
	}
	for at := int(x.heads[x.hash(key)]) - 1; at >= 0; at = int(x.next[at]) - 1 {
		if _, left := gone[at]; !left && x.key(&lines[at]) == key {
			found = at // lines are visited last to first, so an earlier match may follow
		}
	}
	return found
}
