// Package setdiff finds the differences between two copies of a large set of numbered records,
// without reading the records. Each copy keeps a Table and updates it with every change.
// Equal totals mean equal copies; otherwise the buckets tell where to look.
//
// The sums detect accidents, not forgery. Nodes send them to each other, so the hash and the
// number of buckets must never change.
package setdiff

import (
	"encoding/binary"
	"fmt"

	"github.com/cespare/xxhash/v2"
)

// Buckets is the number of sums in a Table. Record n belongs to bucket n % Buckets.
const Buckets = 4096

// Table holds the sums of a set of records. The zero value describes the empty set. The
// order of changes doesn't matter.
type Table struct {
	total   uint64
	buckets [Buckets]uint64
}

func hash[T string | []byte](n int, content T) uint64 {
	var d xxhash.Digest
	d.ResetWithSeed(uint64(n))
	switch c := any(content).(type) {
	case string:
		_, _ = d.WriteString(c) // never fails
	case []byte:
		_, _ = d.Write(c)
	}
	return d.Sum64()
}

// Hash returns a hash of data that is equal on all nodes.
func Hash(data []byte) uint64 { return xxhash.Sum64(data) }

func (t *Table) add(n int, h uint64) {
	t.buckets[uint(n)%Buckets] += h
	t.total += h
}

// Add adds record n with the given content.
func Add[T string | []byte](t *Table, n int, content T) { t.add(n, hash(n, content)) }

// Remove undoes Add.
func Remove[T string | []byte](t *Table, n int, content T) { t.add(n, -hash(n, content)) }

// Total returns the sum of all records.
func (t *Table) Total() uint64 { return t.total }

// Differing returns the buckets in which the two tables differ, in ascending order.
func (t *Table) Differing(other *Table) (buckets []int) {
	for i, sum := range &t.buckets {
		if sum != other.buckets[i] {
			buckets = append(buckets, i)
		}
	}
	return buckets
}

// Encode returns the table as 32 KiB: each sum in little-endian order.
func (t *Table) Encode() []byte {
	data := make([]byte, 0, 8*Buckets)
	for _, sum := range &t.buckets {
		data = binary.LittleEndian.AppendUint64(data, sum)
	}
	return data
}

// Decode parses the result of Encode.
func Decode(data []byte) (*Table, error) {
	if len(data) != 8*Buckets {
		return nil, fmt.Errorf("a table of sums has %d bytes instead of %d", len(data), 8*Buckets)
	}
	t := new(Table)
	for i := range Buckets {
		t.add(i, binary.LittleEndian.Uint64(data[8*i:]))
	}
	return t, nil
}
