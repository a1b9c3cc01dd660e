package keysync

import (
	"bytes"
	"iter"

	"testudo/internal/installation/home"
	"testudo/internal/platform/sums"
)

// A chunk ends after a line whose hash says so, so an added or deleted line changes only its own
// chunk. One of usual lines has about 16 KiB.
const (
	minChunk, maxChunk = 4 << 10, 256 << 10
	chunkLines         = 128 // average number of lines after minChunk
)

// chunk identifies a part of client.keys by its content.
type chunk struct {
	hash uint64
	size int
}

func chunkOf(data []byte) chunk { return chunk{sums.Hash(data), len(data)} }

// split cuts the content of client.keys into chunks.
func split(data []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(data) > 0 {
			size := 0
			for line := range bytes.Lines(data[:min(len(data), maxChunk)]) {
				if size += len(line); size >= minChunk && sums.Hash(line)%chunkLines == 0 {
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
func (r *reader) chunks() (list []chunk, total int) {
	for r.more() {
		c := chunk{r.number(), r.size(maxChunk)}
		if total += c.size; total > home.MaxKeysSize || c.size < minChunk && r.more() {
			r.fail()
		}
		list = append(list, c)
	}
	return list, total
}
