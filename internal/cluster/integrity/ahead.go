package integrity

import (
	"slices"
	"sync/atomic"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// Ahead describes a file in which the worker may be ahead of the master, because it
// appends to the file before the master's new version arrives. In practice this is
// client.keys, to which the worker adds the keys of agents that enrol through it.
type Ahead struct {
	Path string
	// Is reports whether the file is the master's version plus the worker's additions.
	Is func() bool // nil if the worker appends to no file
}

// aheadTracker remembers the master's version of the Ahead file.
type aheadTracker struct {
	Ahead
	masterDigest atomic.Pointer[manifest.Digest] // digest of the master's latest version

	// Cache for forComparison: result is a copy of source in which the file's digest is
	// replaced by digest.
	source *manifest.Manifest
	digest manifest.Digest
	result *manifest.Manifest
}

// forComparison returns the manifest to compare with the master's. If the worker has
// only appended to the file, the manifest lists the digest of the master's version
// instead of the real one. Otherwise each enrolment would make the worker fetch the
// whole file again, possibly without the new key.
func (a *aheadTracker) forComparison(own *manifest.Manifest) *manifest.Manifest {
	given := a.masterDigest.Load()
	if a.Is == nil || given == nil {
		return own
	}
	entry, found := own.Lookup(a.Path)
	if !found || entry.Digest == *given || !a.Is() {
		return own
	}
	if a.source != own || a.digest != *given {
		entries := slices.Clone(own.Entries())
		for i := range entries {
			if entries[i].Path == a.Path {
				entries[i].Digest = *given
			}
		}
		m, err := manifest.New(entries)
		if err != nil {
			return own
		}
		a.source, a.digest, a.result = own, *given, m
	}
	return a.result
}

// inStep records that m equals the master's manifest.
func (a *aheadTracker) inStep(m *manifest.Manifest) {
	if a.Is == nil {
		return
	}
	if entry, found := m.Lookup(a.Path); found {
		a.masterDigest.Store(&entry.Digest)
	} else {
		a.masterDigest.Store(nil)
	}
}

// applied records the master's version of the file after a package was applied.
func (a *aheadTracker) applied(diff manifest.Difference, problems []filetree.Problem) {
	is := func(e manifest.Entry) bool { return e.Path == a.Path }
	if a.Is == nil || slices.ContainsFunc(problems, func(p filetree.Problem) bool { return p.Path == a.Path }) {
		return
	}
	for _, list := range [][]manifest.Entry{diff.Missing, diff.Shared} {
		if i := slices.IndexFunc(list, is); i >= 0 {
			digest := list[i].Digest
			a.masterDigest.Store(&digest)
		}
	}
	if slices.ContainsFunc(diff.Extra, is) {
		a.masterDigest.Store(nil)
	}
}
