package daymerge

import (
	"hash/maphash"
	"slices"
)

var seed = maphash.MakeSeed()

func hashOf(record []byte) uint64 { return maphash.Bytes(seed, record) }

// recordSet is a multiset of records, because a log may repeat a line. It takes 12 bytes for each.
type recordSet struct {
	hashes []uint64 // sorted
	taken  []uint32 // at the first of equal hashes: how many of them take has removed
	left   int
}

func newRecordSet(hashes []uint64) *recordSet {
	slices.Sort(hashes)
	return &recordSet{hashes: hashes, taken: make([]uint32, len(hashes)), left: len(hashes)}
}

// take removes a record once, and reports whether the set had it.
func (s *recordSet) take(record []byte) bool {
	hash := hashOf(record)
	first, found := slices.BinarySearch(s.hashes, hash)
	if !found {
		return false
	}
	if next := first + int(s.taken[first]); next == len(s.hashes) || s.hashes[next] != hash {
		return false
	}
	s.taken[first]++
	s.left--
	return true
}

// refill puts all records back.
func (s *recordSet) refill() {
	clear(s.taken)
	s.left = len(s.hashes)
}
