package alertbucket

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"testudo/internal/analysis/alerts/alertindex"
)

// An object is a sequence of gzip members:
//
//	text    one member for each block; a summary has none
//	index   the columns of all blocks, the stripes of their filters, and the head
//	footer
//
// The head is a preamble, an entry for each block and a checked for each stripe. The index and the
// footer lie in the extra fields of empty members, so zcat prints only the text.
const (
	version = 1

	chunkSize  = 32 << 10 // of the index, in one member
	chunkStart = 16       // the bytes of a member before its chunk
	chunkEnd   = "\x03\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00"
	wrapping   = chunkStart + int64(len(chunkEnd))

	stripeSize = 4 << 10 // roughly, until there are maxStripes
	maxStripes = 256

	maxBlocks = 4096 // of one object
	maxHead   = 256 << 10
	maxStripe = 2 << 20
	maxPart   = alertindex.MaxBlock + 1<<20 // the columns or the compressed text of a block

	// Times must fit the years 0 to 9999, which JSON can hold.
	minTime, maxTime = -62_167_219_200_000, 253_402_300_799_999
)

var order = binary.LittleEndian

// checked holds the size and the CRC-32 of a part of the index.
type checked struct{ Size, Sum uint32 }

func checkedOf(data []byte) checked { return checked{uint32(len(data)), crc32.ChecksumIEEE(data)} }

type footer struct {
	Head      checked
	IndexSize uint32
	Version   uint32 // last, so that later versions can change the rest
}

const footerSize = 16

type preamble struct {
	Previous        Link
	Blocks, Stripes uint32
}

type entry struct {
	TextSize, PackedSize, FilterSize uint32
	Columns                          checked
	Oldest, Newest                   int64 // as in alertindex.Extent

	Settled   int64 // the file's later records are newer than this
	PieceSum  uint32
	EndsPiece bool
}

func (e *entry) isValid() bool {
	hasTimes := e.Oldest > e.Newest || minTime <= e.Oldest && e.Newest <= maxTime
	hasSizes := 0 < e.TextSize && e.TextSize <= alertindex.MaxBlock && min(e.PackedSize, e.FilterSize, e.Columns.Size) > 0
	return hasTimes && hasSizes && max(e.PackedSize, e.Columns.Size) <= maxPart && e.Settled <= maxTime
}

// stripeOf returns the bytes of a filter that belong to a stripe. A word's probes lie at the same
// fractions of all filters, so one stripe answers a probe for all blocks.
func stripeOf(filterSize uint32, stripe, stripes int) (from, to int64) {
	size, i, n := int64(filterSize), int64(stripe), int64(stripes)
	return size * i / n, (size*(i+1) + n - 1) / n
}

// appendWrapped appends empty gzip members that carry data.
func appendWrapped(dst, data []byte) []byte {
	for chunk := range slices.Chunk(data, chunkSize) {
		dst = append(dst, "\x1f\x8b\x08\x04\x00\x00\x00\x00\x00\xff"...)
		dst = order.AppendUint16(dst, uint16(len(chunk)+4))
		dst = append(dst, "TI"...)
		dst = order.AppendUint16(dst, uint16(len(chunk)))
		dst = append(dst, chunk...)
		dst = append(dst, chunkEnd...)
	}
	return dst
}

// wrappedAt returns where appendWrapped puts a byte of its data.
func wrappedAt(offset int64) int64 { return offset + offset/chunkSize*wrapping + chunkStart }

// unwrap returns the data in the wrapped bytes that begin at wrappedAt(offset).
func unwrap(wrapped []byte, offset int64) []byte {
	data := make([]byte, 0, len(wrapped))
	for room := chunkSize - offset%chunkSize; int64(len(wrapped)) > room; room = chunkSize {
		data = append(data, wrapped[:room]...)
		wrapped = wrapped[room+wrapping:]
	}
	return append(data, wrapped...)
}

// Empty returns the content of an object that only has a name.
func Empty() []byte { return appendWrapped(nil, order.AppendUint32(nil, version)) }
