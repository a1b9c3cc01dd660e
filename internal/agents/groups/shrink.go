package groups

import (
	"slices"
	"time"
)

// shrinkWait is how long the Builder avoids writing to a group's directory after a file
// was deleted from it. Someone may be removing the whole directory, and a new merged.mg
// would make their "rm -r" fail.
const shrinkWait = 2 * time.Second

// mustWait reports whether writing to a group's directory must be postponed, because
// files were deleted from it recently (see shrinkWait). t is the directory's listing
// from this scan, and before is its listing from the previous scan. present is true if
// the group's merged.mg exists.
func (s *scan) mustWait(t, before *tree, present bool) bool {
	if before != nil {
		t.writeAfter = before.writeAfter
		if before.hasLostFiles(t) || before.merged && !present {
			t.writeAfter = s.now.Add(s.shrinkWait)
		}
	}
	t.merged = present
	if !s.now.Before(t.writeAfter) {
		return false
	}
	s.result.postponed = true
	return true
}

// hasLostFiles reports whether any file of t is missing from a later listing of the
// same directory.
func (t *tree) hasLostFiles(later *tree) bool {
	if len(later.files) < len(t.files) {
		return true
	}
	names := make(map[string]bool, len(later.files))
	for _, f := range later.files {
		names[f.name] = true
	}
	return slices.ContainsFunc(t.files, func(f file) bool { return !names[f.name] })
}
