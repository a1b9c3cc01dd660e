//go:build unix

package atomicfile

import (
	"io/fs"
	"os"
	"syscall"
)

// chown sets the file's owner and group as o specifies. Failing to set an explicit ID
// is an error, but failing to preserve the old one (Keep) is ignored.
func chown(file *os.File, old fs.FileInfo, o Options) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	now, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	before := now
	if old != nil {
		if s, ok := old.Sys().(*syscall.Stat_t); ok {
			before = s
		}
	}
	if o.UID < 0 || o.GID < 0 {
		uid, gid := chownArg(o.UID < 0, before.Uid, now.Uid), chownArg(o.GID < 0, before.Gid, now.Gid)
		if uid >= 0 || gid >= 0 {
			_ = file.Chown(uid, gid)
		}
	}
	uid, gid := chownArg(o.UID >= 0, uint32(max(o.UID, 0)), now.Uid), chownArg(o.GID >= 0, uint32(max(o.GID, 0)), now.Gid)
	if uid < 0 && gid < 0 {
		return nil
	}
	return file.Chown(uid, gid)
}

// chownArg returns the user or group ID to pass to Chown. It returns -1, which means no
// change, if no ID was requested (asked is false) or the file's current ID (now) is
// already the wanted one.
func chownArg(asked bool, wanted, now uint32) int {
	if !asked || wanted == now {
		return -1
	}
	return int(wanted)
}
