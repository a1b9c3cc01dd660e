package logstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// An entry's key is its index. Its value has these fields; all numbers are big-endian:
//
//	index         8 bytes
//	term          8
//	appended at   8, Unix time in nanoseconds, or 0
//	type          1
//	data length   4
//	data
//	extensions    the rest
//	checksum      4, CRC-32C of everything before it
const (
	entryHeader  = 29
	checksumSize = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// seal appends the checksum of b.
func seal(b []byte) []byte {
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// unseal returns b without its checksum, or nil if the checksum is wrong.
func unseal(b []byte) []byte {
	n := len(b) - checksumSize
	if n < 0 || binary.BigEndian.Uint32(b[n:]) != crc32.Checksum(b[:n], castagnoli) {
		return nil
	}
	return b[:n]
}

func entryKey(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }

func encodeEntry(entry *raft.Log) []byte {
	var appendedAt int64
	if !entry.AppendedAt.IsZero() {
		appendedAt = entry.AppendedAt.UnixNano()
	}
	b := make([]byte, 0, entryHeader+len(entry.Data)+len(entry.Extensions)+checksumSize)
	b = binary.BigEndian.AppendUint64(b, entry.Index)
	b = binary.BigEndian.AppendUint64(b, entry.Term)
	b = binary.BigEndian.AppendUint64(b, uint64(appendedAt))
	b = append(b, byte(entry.Type))
	b = binary.BigEndian.AppendUint32(b, uint32(len(entry.Data)))
	b = append(b, entry.Data...)
	return seal(append(b, entry.Extensions...))
}

// decodeEntry decodes value into entry, copying its data. It returns ErrDamaged if value is
// corrupt or holds an entry with another index.
func decodeEntry(index uint64, value []byte, entry *raft.Log) error {
	b := unseal(value)
	if len(b) < entryHeader || binary.BigEndian.Uint64(b) != index ||
		int64(binary.BigEndian.Uint32(b[25:])) > int64(len(b)-entryHeader) {
		return fmt.Errorf("%w: entry %d is missing or fails its checksum", ErrDamaged, index)
	}
	*entry = raft.Log{Index: index, Term: binary.BigEndian.Uint64(b[8:]), Type: raft.LogType(b[24])}
	if appendedAt := int64(binary.BigEndian.Uint64(b[16:])); appendedAt != 0 {
		entry.AppendedAt = time.Unix(0, appendedAt)
	}
	end := entryHeader + int(binary.BigEndian.Uint32(b[25:]))
	if end > entryHeader {
		entry.Data = bytes.Clone(b[entryHeader:end])
	}
	if end < len(b) {
		entry.Extensions = bytes.Clone(b[end:])
	}
	return nil
}

// span is a range of indexes, including both ends. The zero value is empty.
//
// The log stores its own span with a checksum, so that it notices missing entries at either
// end. The span's key sorts last, so it lies on the page that an append rewrites anyway.
type span struct{ first, last uint64 }

var spanKey = entryKey(math.MaxUint64)

func (s span) has(index uint64) bool { return index != 0 && s.first <= index && index <= s.last }

func putSpan(b *bbolt.Bucket, s span) error {
	return b.Put(spanKey, seal(binary.BigEndian.AppendUint64(entryKey(s.first), s.last)))
}

func getSpan(b *bbolt.Bucket) (span, error) {
	value := unseal(b.Get(spanKey))
	if len(value) != 16 {
		return span{}, fmt.Errorf("%w: the range of its entries is missing or fails its checksum", ErrDamaged)
	}
	return span{binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])}, nil
}
