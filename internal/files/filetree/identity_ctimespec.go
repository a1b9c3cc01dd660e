//go:build darwin || freebsd || netbsd

package filetree

import (
	"io/fs"
	"syscall"
)

// Identity returns the inode number of a file and its ctime in ns since 1970. Both are
// 0 if the system doesn't provide them.
func Identity(info fs.FileInfo) (inode uint64, changed int64) {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return st.Ino, st.Ctimespec.Nano()
	}
	return 0, 0
}
