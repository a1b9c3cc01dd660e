package filesync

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
	// Is reports whether the file consists of the master's version plus lines that the
	// worker has appended.
	Is func() bool // nil if the worker never appends to a file
}

// aheadTracker remembers the digest of the master's version of the file that the worker
// appends to (Ahead.Path).
type aheadTracker struct {
	Ahead
	masterDigest atomic.Pointer[manifest.Digest] // digest of the master's latest version
	appended     atomic.Bool                     // the worker has appended to the master's latest version

	// These fields cache the last result of forComparison, with the worker's manifest
	// and the master's digest that it was built from.
	source *manifest.Manifest
	digest manifest.Digest
	result *manifest.Manifest
}

// forComparison returns the worker's manifest as it should be compared with the
// master's. If the worker has only appended to the file at a.Path, that file gets the
// digest of the master's version, so it appears unchanged. Without this, each enrolment
// would make the worker fetch the whole file again, possibly without the new key.
func (a *aheadTracker) forComparison(own *manifest.Manifest) *manifest.Manifest {
	given := a.masterDigest.Load()
	if a.Is == nil || given == nil {
		return own
	}
	entry, found := own.Lookup(a.Path)
	if !found || entry.Digest == *given || !a.Is() {
		return own
	}
	a.appended.Store(true)
	if a.source != own || a.digest != *given {
		entry.Digest = *given
		a.source, a.digest, a.result = own, *given, own.With(manifest.Edits{a.Path: &entry})
	}
	return a.result
}

// isEdited reports whether the tracked file has been edited locally: its digest in the
// worker's manifest (own) differs from the master's, but the worker hasn't appended to it.
func (a *aheadTracker) isEdited(own *manifest.Manifest) bool {
	given := a.masterDigest.Load()
	entry, found := own.Lookup(a.Path)
	return given != nil && found && entry.Digest != *given && !a.appended.Load() && !a.Is()
}

// inStep is called when m is known to equal the master's manifest. It takes the
// master's digest of the file from m.
func (a *aheadTracker) inStep(m *manifest.Manifest) {
	if a.Is == nil {
		return
	}
	if entry, found := m.Lookup(a.Path); found && entry != keysPlaceholder {
		a.masterDigest.Store(&entry.Digest)
	} else {
		a.masterDigest.Store(nil)
	}
}

// applied is called after the worker has installed files from the master. If the file
// at a.Path was among them, it records the master's new digest.
func (a *aheadTracker) applied(diff manifest.Difference, problems []filetree.Problem) {
	is := func(e manifest.Entry) bool { return e.Path == a.Path }
	if a.Is == nil || slices.ContainsFunc(problems, func(p filetree.Problem) bool { return p.Path == a.Path }) {
		return
	}
	for _, list := range [][]manifest.Entry{diff.Missing, diff.Shared} {
		if i := slices.IndexFunc(list, is); i >= 0 {
			digest := list[i].Digest
			a.masterDigest.Store(&digest)
			a.appended.Store(false)
		}
	}
	if slices.ContainsFunc(diff.Extra, is) {
		a.masterDigest.Store(nil)
	}
}
