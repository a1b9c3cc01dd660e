package keysync

import (
	"bytes"
	"cmp"
	"iter"

	"testudo/internal/installation/home"
	"testudo/internal/platform/setdiff"
)

// A chunk ends after a line whose hash says so, so an added or deleted line changes only its own
// chunk. One of usual lines has about 16 KiB.
const minChunk, maxChunk = 4 << 10, 256 << 10

// ChunkSize replaces minChunk if it isn't 0, so that a test's small file takes several requests.
// It must be at least 32, and equal at both ends.
type ChunkSize int

func (s ChunkSize) bytes() int { return cmp.Or(int(s), minChunk) }

// lines returns the average number of lines that a chunk has after its minimum size.
func (s ChunkSize) lines() uint64 { return uint64(s.bytes()) / 32 }

// perFetch returns how many chunks one cmdFetch asks for at most.
func (s ChunkSize) perFetch() int { return s.bytes() * maxPieces / minChunk }

// chunk identifies a part of client.keys by its content.
type chunk struct {
	hash uint64
	size int
}

func chunkOf(data []byte) chunk { return chunk{setdiff.Hash(data), len(data)} }

// split cuts the content of client.keys into chunks.
func (s ChunkSize) split(data []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(data) > 0 {
			size := 0
			for line := range bytes.Lines(data[:min(len(data), maxChunk)]) {
				if size += len(line); size >= s.bytes() && setdiff.Hash(line)%s.lines() == 0 {
					break
				}
			}
			if !yield(data[:size]) {
				return
			}
			data = data[size:]
		}
	}
}

// chunks reads a list of chunks, and returns their total size too.
func (r *reader) chunks(s ChunkSize) (list []chunk, total int) {
	for r.more() {
		c := chunk{r.number(), r.size(maxChunk)}
		if total += c.size; total > home.MaxKeysSize || c.size < s.bytes() && r.more() {
			r.fail()
		}
		list = append(list, c)
	}
	return list, total
}
