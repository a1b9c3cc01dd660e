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

// unshared returns the entries of a and b, without those in chunks that both have.
func unshared(a, b *Manifest) (ofA, ofB []Entry) {
	var onlyA, onlyB []*chunk
	x, y := a.chunks, b.chunks
	for len(x) > 0 && len(y) > 0 {
		switch {
		case x[0] == y[0]:
			x, y = x[1:], y[1:]
		case x[0].first() <= y[0].first():
			onlyA, x = append(onlyA, x[0]), x[1:]
		default:
			onlyB, y = append(onlyB, y[0]), y[1:]
		}
	}
	if len(onlyA)+len(x) == len(a.chunks) {
		return a.Entries(), b.Entries() // cached, so that all new workers share one copy
	}
	return flatten(append(onlyA, x...)), flatten(append(onlyB, y...))
}
