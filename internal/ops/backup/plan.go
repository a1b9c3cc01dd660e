package backup

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/sorted"
)

// plan decides which files to write and which to delete.
func (r *restorer) plan() error {
	if err := r.planDays(); err != nil {
		return err
	}
	for _, name := range sorted.Keys(r.archive.entries) {
		if err := r.planFile(name); err != nil {
			return err
		}
	}
	r.replaced = slices.AppendSeq(r.replaced, maps.Keys(r.Extra))
	files := walker{root: r.root, wants: r.mayDelete, visit: r.noteSurplus}
	return files.walk(".")
}

// planFile decides whether to write one member of the archive.
func (r *restorer) planFile(name string) error {
	_, isExtra := r.Extra[name]
	isFile := !r.archive.entries[name].isDir && r.archive.Kind.isContent(name)
	if !isFile || isExtra || r.days.Takes(name) || slices.Contains(r.Drop, name) {
		return nil
	}
	info, err := r.root.Stat(name)
	isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR)
	switch {
	case err != nil && !isMissing:
		return err
	case !isMissing && r.keepsOwn(name, info):
	case r.isReadOnly(name):
		r.ReadOnly = append(r.ReadOnly, name)
	case isMissing:
		r.pending[name] = true
	default:
		r.pending[name] = true
		r.replaced = append(r.replaced, name)
	}
	return nil
}

// keepsOwn reports whether a file of the home stays, although the archive has it too.
func (r *restorer) keepsOwn(name string, info fs.FileInfo) bool {
	e := r.archive.entries[name]
	isHistory := r.archive.Kind.classOf(name) == layout.History
	wasEmptied := info.Size() == 0 && e.size > 0
	switch {
	case isHistory && !wasEmptied, isBackup(r.root, name, info), slices.Contains(r.Keep, name):
		return true
	case isDatabase(name), name == senderCounter:
		return false
	}
	return info.Size() == e.size && r.beginsWith(name, e)
}

// mayDelete reports whether the restore deletes a path that the archive lacks. It looks only in the
// directories whose files a node could mistake for its state.
func (r *restorer) mayDelete(name string) bool {
	wasOmitted := r.archive.Omitted.has(name) && !slices.Contains(r.Drop, name)
	if wasOmitted || slices.Contains(r.Keep, name) {
		return false
	}
	return isBelow(name, "api", "etc", "queue", "ruleset", "var") && r.archive.Kind.classOf(name) == layout.Archived
}

// noteSurplus adds a path to r.surplus, unless the restored home has it.
func (r *restorer) noteSurplus(name string, info fs.FileInfo) error {
	e, isArchived := r.archive.entries[name]
	_, isExtra := r.Extra[name]
	isWanted := isArchived && e.isDir == info.IsDir() && !slices.Contains(r.Drop, name)
	if isWanted || isExtra || name == senderCounter {
		return nil
	}
	isDeepDir := info.IsDir() && strings.Count(name, "/") > 1
	if info.Mode().IsRegular() || isDeepDir {
		r.surplus = append(r.surplus, name)
	}
	return nil
}
