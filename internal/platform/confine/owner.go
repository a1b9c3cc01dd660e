package confine

import (
	"io/fs"
	"os"

	"testudo/internal/platform/fileowner"
)

// With returns a view of d in which p chooses the owner of new files and directories. Closing
// either closes both. If d isn't a result of Open or Sub, With returns it unchanged.
func With(d Dir, p fileowner.Policy) Dir {
	original, ok := d.(*linked)
	if !ok {
		return d
	}
	view := *original
	view.policy = p
	return &view
}

// PolicyOf returns the policy that With has given d, or else fileowner.Inherit.
func PolicyOf(d Dir) fileowner.Policy {
	if d, ok := d.(*linked); ok {
		return d.policy
	}
	return fileowner.Inherit()
}

// Create creates a file for writing in any Dir, with the owner that p chooses. It fails if the
// name exists.
func Create(d Dir, name string, perm fs.FileMode, p fileowner.Policy) (*os.File, error) {
	const flag = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	if _, ok := d.(*linked); ok {
		return With(d, p).OpenFile(name, flag, perm)
	}
	return p.OpenFile(d, name, flag, perm)
}
