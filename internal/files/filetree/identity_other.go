//go:build !linux && !dragonfly && !openbsd && !darwin && !freebsd && !netbsd

package filetree

import "io/fs"

// Identity returns zeros on this system, so callers can compare only size and mtime.
func Identity(fs.FileInfo) (inode uint64, changed int64) { return 0, 0 }
