// Package manifest lists a node's synchronised files with their digests, and compares two
// such lists. It also defines the synchronised directories (items). It does no file I/O,
// and every value that it returns may be shared between goroutines.
//
// Its JSON is the format of files_metadata.json (docs/files.md,
// docs/internals/integrity-exchange.md).
package manifest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// ErrDuplicatePath is returned when two entries of a manifest have the same path.
var ErrDuplicatePath = errors.New("path given twice")

// SizeUnknown is the Size of an entry received from a peer, since the JSON has no
// sizes.
const SizeUnknown int64 = -1

// Entry describes one synchronised file on one node.
type Entry struct {
	// Path is relative to the installation directory, clean and slash-separated:
	// "etc/rules/local_rules.xml".
	Path string
	// ItemKey is the [Item.Key] of the synchronised directory that the file belongs to:
	// "etc/rules/".
	ItemKey string
	// ModTime is the modification time in Unix seconds. It is informational and never
	// compared between nodes.
	ModTime float64
	// Digest is the BLAKE2b-512 of the content.
	Digest Digest
	// Merged is the "merged" flag received from a peer
	// (docs/reference/files.md#what-is-synchronised). We treat merged files as ordinary ones
	// and always write false.
	Merged bool
	// Size is the file's length in bytes, or SizeUnknown if the entry came from a peer.
	Size int64
}

// Manifest lists the files of one tree, sorted by path and without duplicates. It is
// immutable and safe for concurrent use.
type Manifest struct {
	entries []Entry
	sum     func() Digest
}

// New returns a manifest of entries. It takes ownership of the slice and sorts it by
// path, in byte order. It returns ErrDuplicatePath if a path occurs twice.
func New(entries []Entry) (*Manifest, error) {
	if !slices.IsSortedFunc(entries, byPath) {
		slices.SortFunc(entries, byPath)
	}
	for i := 1; i < len(entries); i++ {
		if entries[i].Path == entries[i-1].Path {
			return nil, fmt.Errorf("building a manifest: %q: %w", entries[i].Path, ErrDuplicatePath)
		}
	}
	m := &Manifest{entries: entries}
	m.sum = sync.OnceValue(m.computeSum)
	return m, nil
}

// Empty returns a manifest without entries.
func Empty() *Manifest {
	m := &Manifest{}
	m.sum = sync.OnceValue(m.computeSum)
	return m
}

// Len returns the number of entries.
func (m *Manifest) Len() int { return len(m.entries) }

// Entries returns all entries, sorted by path. The caller must not modify the slice.
func (m *Manifest) Entries() []Entry { return m.entries }

// Lookup returns the entry with the given path.
func (m *Manifest) Lookup(path string) (Entry, bool) {
	i, found := m.index(path)
	if !found {
		return Entry{}, false
	}
	return m.entries[i], true
}

// Sum returns a digest of the whole tree. It covers each entry's path, item key and
// digest, but not its modification time or size. Trees with equal sums need no
// synchronisation. The sum is computed once and cached.
func (m *Manifest) Sum() Digest { return m.sum() }

func (m *Manifest) computeSum() Digest {
	h := NewHasher()
	buf := make([]byte, 0, 512)
	for i := range m.entries {
		e := &m.entries[i]
		buf = binary.AppendUvarint(buf[:0], uint64(len(e.Path)))
		buf = append(buf, e.Path...)
		buf = binary.AppendUvarint(buf, uint64(len(e.ItemKey)))
		buf = append(buf, e.ItemKey...)
		buf = append(buf, e.Digest[:]...)
		_, _ = h.Write(buf)
	}
	return h.Digest()
}

func (m *Manifest) index(path string) (int, bool) {
	return slices.BinarySearchFunc(m.entries, path, func(e Entry, p string) int {
		return strings.Compare(e.Path, p)
	})
}

func byPath(a, b Entry) int { return strings.Compare(a.Path, b.Path) }
