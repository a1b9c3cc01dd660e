package filetree

import (
	"io/fs"
	"os"
)

// Unchanged reports whether a and b describe the same, unmodified file. It returns
// false if either is nil. It compares ctime too, because a program may write in place
// and restore mtime.
func Unchanged(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return false
	}
	_, changedA := Identity(a)
	_, changedB := Identity(b)
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime()) && changedA == changedB
}
