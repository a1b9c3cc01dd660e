package filesync

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
)

const (
	sharedDir      = layout.SharedDir + "/"
	defaultGroup   = sharedDir + "default/"
	multigroupsDir = layout.MultigroupsDir + "/"
)

var emptyDigest = manifest.DigestOf(nil)

// losses lists the deletions that look accidental. The key is a directory (with a trailing
// slash) or layout.Keys, and the value is a description for the operator.
type losses map[string]string

// of returns the description of the accidental deletion that affects a file, or "" if
// none does. A multigroup's files are built from several groups, so they are affected
// by a deletion in any of those groups. If members doesn't know the groups of a
// multigroup, a deletion in any group counts.
func (l losses) of(e manifest.Entry, members func(hash string) []string) string {
	if e.ItemKey == multigroupsDir {
		var groups []string
		if members != nil {
			groups = members(path.Base(path.Dir(e.Path)))
		}
		for dir := range l {
			if dir == sharedDir || groupOf(dir) != "" && (groups == nil || slices.Contains(groups, path.Base(dir))) {
				return "files of groups are gone"
			}
		}
	}
	return cmp.Or(l[e.Path], l[e.ItemKey], l[groupOf(e.Path)])
}

// groupOf returns the directory of a file's group with a trailing slash, or "" if it
// has none.
func groupOf(file string) string {
	below, shared := strings.CutPrefix(file, sharedDir)
	if slash := strings.IndexByte(below, '/'); shared && slash >= 0 {
		return file[:len(sharedDir)+slash+1]
	}
	return ""
}

// tally counts the files that a directory had before, and how many of them are gone or
// have been emptied.
type tally struct{ files, gone, emptied int }

// isAccident reports whether the fraction of deleted and emptied files exceeds ratio.
// The loss of just one file is an accident only if it was the directory's only file and
// was deleted rather than emptied.
func (t tally) isAccident(ratio float64) bool {
	lost := t.gone + t.emptied
	return float64(lost) > ratio*float64(t.files) && (lost > 1 || t.gone == t.files)
}

// IsUserFile reports whether deleting a file counts towards an accidental loss.
// Generated files don't count, because they come and go. Hidden files don't, because
// "rm *" leaves them. client.keys is checked separately.
func IsUserFile(file string) bool {
	return file != layout.Keys && path.Base(file) != layout.MergedName && path.Ext(file) != ".cdb" && !strings.Contains(file, "/.")
}

// tallies counts the deleted and emptied files of each synchronised directory and of
// each group. A file that was renamed within its synchronised directory doesn't count
// as deleted. Directories without losses are left out, and the count of a directory's files stops
// once its losses are no more than ratio.
func tallies(before, now *manifest.Manifest, ratio float64) map[string]tally {
	type content struct {
		dir    string
		digest manifest.Digest
	}
	added, diff := map[content]int{}, manifest.Compare(before, now)
	for _, e := range diff.Extra {
		added[content{e.ItemKey, e.Digest}]++
	}
	byDir := map[string]tally{}
	for _, old := range slices.Concat(diff.Missing, diff.Shared) {
		if !IsUserFile(old.Path) {
			continue
		}
		gone, emptied := 0, 0
		switch e, there := now.Lookup(old.Path); {
		case !there && added[content{old.ItemKey, old.Digest}] > 0:
			added[content{old.ItemKey, old.Digest}]--
		case !there:
			gone = 1
		case e.Digest == emptyDigest && old.Digest != emptyDigest:
			emptied = 1
		}
		for _, dir := range []string{old.ItemKey, groupOf(old.Path)} {
			t := byDir[dir]
			if dir != "" && gone+emptied > 0 {
				byDir[dir] = tally{0, t.gone + gone, t.emptied + emptied}
			}
		}
	}
	for dir, t := range byDir {
		for e := range before.WithPrefix(dir) {
			if !IsUserFile(e.Path) || e.ItemKey != dir && groupOf(e.Path) != dir {
				continue
			}
			t.files++
			if float64(t.gone+t.emptied) <= ratio*float64(t.files) {
				break
			}
		}
		byDir[dir] = t
	}
	return byDir
}

// findLosses returns the directories in which so many files are gone that it looks
// accidental. Deleting a group's directory is the normal way to remove the group. That
// counts as an accident only in these cases:
//   - the group is "default";
//   - many groups are deleted at once;
//   - the group held most of all synchronised files.
func findLosses(before, now *manifest.Manifest, ratio float64, exists func(dir string) bool) losses {
	byDir, found := tallies(before, now, ratio), losses{}
	shared, groups := byDir[sharedDir], 0
	for dir, t := range byDir {
		if groupOf(dir) != "" && t.gone+t.emptied > 0 {
			groups++
		}
	}
	wholeShared := shared.isAccident(ratio) && (groups != 1 || float64(shared.gone) > ratio*float64(before.Len()))
	for dir, t := range byDir {
		switch {
		case !t.isAccident(ratio), dir == sharedDir && !wholeShared:
		case groupOf(dir) != "" && (wholeShared || dir != defaultGroup && (!exists(dir) || isFirstMerge(before, now, dir))):
		case t.emptied > 0:
			found[dir] = fmt.Sprintf("%d of %d files in %s are gone or empty", t.gone+t.emptied, t.files, path.Clean(dir))
		default:
			found[dir] = fmt.Sprintf("%d of %d files in %s are gone", t.gone, t.files, path.Clean(dir))
		}
	}
	return found
}

// isFirstMerge reports whether a group has just got its first merged.mg. If such a group
// loses its other files, the loss isn't treated as accidental, even though the directory
// still exists. The merged.mg may have been generated while "rm -r" was deleting the
// directory, and no agent has received the group's files yet.
func isFirstMerge(before, now *manifest.Manifest, group string) bool {
	_, had := before.Lookup(group + layout.MergedName)
	_, has := now.Lookup(group + layout.MergedName)
	return has && !had
}

// isReplacement reports whether a directory has at least as many non-empty files as
// before, as after deploying files under new names.
func isReplacement(before, now *manifest.Manifest, dir string) bool {
	filled := func(m *manifest.Manifest) (n int) {
		for e := range m.WithPrefix(dir) {
			if IsUserFile(e.Path) && e.Digest != emptyDigest {
				n++
			}
		}
		return n
	}
	return filled(now) >= max(filled(before), 1)
}
