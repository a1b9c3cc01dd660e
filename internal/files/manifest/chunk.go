package manifest

import (
	"slices"
	"strings"
	"sync"
)

// maxChunk is the largest number of entries in a chunk, and so bounds what one edit copies.
const maxChunk = 32

// chunk is an immutable, sorted and non-empty run of a manifest's entries.
type chunk struct {
	entries     []Entry
	fingerprint func() Digest
}

// appendChunks splits entries into chunks of about equal size, and appends them.
func appendChunks(chunks []*chunk, entries []Entry) []*chunk {
	for n := (len(entries) + maxChunk - 1) / maxChunk; n > 0; n-- {
		size := len(entries) / n
		c := &chunk{entries: entries[:size:size]}
		c.fingerprint = sync.OnceValue(c.computeFingerprint)
		chunks, entries = append(chunks, c), entries[size:]
	}
	return chunks
}

func (c *chunk) computeFingerprint() (total Digest) {
	buf := make([]byte, 0, 512)
	for i := range c.entries {
		total.add(DigestOf(c.entries[i].appendIdentity(buf)))
	}
	return total
}

func (c *chunk) first() string { return c.entries[0].Path }

// index returns the position of path in c, or where it would be inserted.
func (c *chunk) index(path string) (int, bool) {
	return slices.BinarySearchFunc(c.entries, path, func(e Entry, p string) int { return strings.Compare(e.Path, p) })
}

// chunkOf returns the index of the chunk where path belongs; 0 if m is empty.
func (m *Manifest) chunkOf(path string) int {
	i, found := slices.BinarySearchFunc(m.chunks, path, func(c *chunk, p string) int { return strings.Compare(c.first(), p) })
	if found {
		return i
	}
	return max(i-1, 0)
}

func flatten(chunks []*chunk) []Entry {
	parts := make([][]Entry, len(chunks))
	for i, c := range chunks {
		parts[i] = c.entries
	}
	return slices.Concat(parts...)
}

// cursor is a position in a manifest.
type cursor struct {
	rest   []Entry  // the remaining entries of the current chunk
	chunks []*chunk // the chunks after it
}

// entry returns the entry at the position, or nil at the end.
func (c *cursor) entry() *Entry {
	if len(c.rest) == 0 {
		if len(c.chunks) == 0 {
			return nil
		}
		c.rest, c.chunks = c.chunks[0].entries, c.chunks[1:]
	}
	return &c.rest[0]
}
