package manifest

import (
	"maps"
	"slices"

	"testudo/internal/platform/sorted"
)

// Edits are changes to a manifest, by path. A nil value deletes the path.
type Edits map[string]*Entry

// With returns m with the edits applied. It copies only the chunks that they touch.
func (m *Manifest) With(edits Edits) *Manifest {
	if len(edits) == 0 {
		return m
	}
	chunks, done := make([]*chunk, 0, len(m.chunks)+1), 0
	for paths := sorted.Keys(edits); len(paths) > 0; {
		at, n := m.chunkOf(paths[0]), len(paths)
		if at+1 < len(m.chunks) {
			n, _ = slices.BinarySearch(paths, m.chunks[at+1].first())
		}
		var old []Entry
		if m.len > 0 {
			chunks, old, done = append(chunks, m.chunks[done:at]...), m.chunks[at].entries, at+1
		}
		chunks, paths = appendChunks(chunks, edits.merge(old, paths[:n])), paths[n:]
	}
	return fromChunks(append(chunks, m.chunks[done:]...))
}

// merge returns a copy of old with the edits of paths applied. Both lists are sorted.
func (edits Edits) merge(old []Entry, paths []string) []Entry {
	merged := make([]Entry, 0, len(old)+len(paths))
	for _, path := range paths {
		for ; len(old) > 0 && old[0].Path <= path; old = old[1:] {
			if old[0].Path != path {
				merged = append(merged, old[0])
			}
		}
		if e := edits[path]; e != nil {
			merged = append(merged, *e)
		}
	}
	return append(merged, old...)
}

// Edits returns the edits that turn the worker's manifest into the master's.
func (d Difference) Edits() Edits {
	edits := make(Edits, d.Len())
	for _, e := range d.Extra {
		edits[e.Path] = nil
	}
	for _, entries := range [][]Entry{d.Missing, d.Shared} {
		for i := range entries {
			edits[entries[i].Path] = &entries[i]
		}
	}
	return edits
}

// Rebase returns a manifest with the paths and digests of m that shares its chunks with base
// wherever the two agree. Comparing the result with later versions of base is cheap.
func (m *Manifest) Rebase(base *Manifest) *Manifest { return base.With(Compare(m, base).Edits()) }

// Subset filters successive versions of a manifest, at a cost that depends on their
// difference. The zero value is ready to use. It is not safe for concurrent use.
type Subset struct{ source, kept *Manifest }

// Of returns the entries of m whose paths keep accepts. Each call must pass the same keep.
func (s *Subset) Of(m *Manifest, keep func(path string) bool) *Manifest {
	if s.source == nil {
		s.source, s.kept = Empty(), Empty()
	}
	edits := Compare(m, s.source).Edits()
	maps.DeleteFunc(edits, func(path string, _ *Entry) bool { return !keep(path) })
	s.source, s.kept = m, s.kept.With(edits)
	return s.kept
}
