package simulate

import (
	"os"
	"syscall"

	"testudo/internal/platform/confine"
)

// ownerOf returns the owner of a file, for use with Chown. It returns -1, -1 if the
// file can't be examined or if we aren't root and so can't change owners.
func ownerOf(root confine.Dir, name string) (uid, gid int) {
	info, err := root.Stat(name)
	if err != nil || os.Geteuid() != 0 {
		return -1, -1
	}
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(s.Uid), int(s.Gid)
	}
	return -1, -1
}
