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
	"iter"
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
//
// A manifest shares its unchanged chunks with the one that it was derived from (see With).
// Compare and Fingerprint skip shared chunks, so their cost depends on the size of the change.
type Manifest struct {
	chunks      []*chunk
	len         int
	entries     func() []Entry
	fingerprint func() Digest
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
	m := fromChunks(appendChunks(nil, entries))
	m.entries = func() []Entry { return entries }
	return m, nil
}

// Empty returns a manifest without entries.
func Empty() *Manifest { return fromChunks(nil) }

func fromChunks(chunks []*chunk) *Manifest {
	m := &Manifest{chunks: chunks}
	for _, c := range chunks {
		m.len += len(c.entries)
	}
	m.entries = sync.OnceValue(func() []Entry { return flatten(chunks) })
	m.fingerprint = sync.OnceValue(m.computeFingerprint)
	return m
}

// Len returns the number of entries.
func (m *Manifest) Len() int { return m.len }

// Entries returns all entries, sorted by path. The caller must not modify the slice. The
// first call may copy all entries; WithPrefix never does.
func (m *Manifest) Entries() []Entry { return m.entries() }

// WithPrefix returns the entries whose paths begin with prefix, sorted by path.
func (m *Manifest) WithPrefix(prefix string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for _, c := range m.chunks[m.chunkOf(prefix):] {
			first, _ := c.index(prefix)
			for _, e := range c.entries[first:] {
				if !strings.HasPrefix(e.Path, prefix) || !yield(e) {
					return
				}
			}
		}
	}
}

// Lookup returns the entry with the given path.
func (m *Manifest) Lookup(path string) (Entry, bool) {
	if m.len > 0 {
		c := m.chunks[m.chunkOf(path)]
		if i, found := c.index(path); found {
			return c.entries[i], true
		}
	}
	return Entry{}, false
}

// Fingerprint returns a digest of the whole tree. It covers each entry's path, item key and
// digest, but not its modification time or size. Trees with equal fingerprints need no
// synchronisation. It adds up the hashes of the entries, so after a change only the changed
// chunks are read.
func (m *Manifest) Fingerprint() Digest { return m.fingerprint() }

func (m *Manifest) computeFingerprint() (total Digest) {
	for _, c := range m.chunks {
		total.add(c.fingerprint())
	}
	return total
}

// appendIdentity appends the fields that Fingerprint covers.
func (e *Entry) appendIdentity(b []byte) []byte {
	b = append(binary.AppendUvarint(b, uint64(len(e.Path))), e.Path...)
	b = append(binary.AppendUvarint(b, uint64(len(e.ItemKey))), e.ItemKey...)
	return append(b, e.Digest[:]...)
}

func byPath(a, b Entry) int { return strings.Compare(a.Path, b.Path) }
