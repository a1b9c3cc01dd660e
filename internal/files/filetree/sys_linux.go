package filetree

import (
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// beneathOpener opens files with openat2. It remembers if that call is unavailable,
// because the kernel is older than 5.6 or a sandbox forbids it.
type beneathOpener struct{ missing atomic.Bool }

// openBeneath opens a path below a directory in one system call and follows no links.
// If ok is false, the caller must open the path element by element, which takes twice
// as long in BenchmarkOpenFile10k.
func (n *beneathOpener) openBeneath(dirfd int, path string, flags int) (fd int, ok bool) {
	if n.missing.Load() {
		return -1, false
	}
	how := unix.OpenHow{
		Flags:   uint64(flags),
		Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS,
	}
	fd, err := unix.Openat2(dirfd, path, &how)
	if err == unix.ENOSYS || err == unix.EPERM {
		n.missing.Store(true)
	}
	return fd, err == nil
}

// syncFileSystem makes all writes to the descriptor's file system durable.
func syncFileSystem(fd int) error { return retry(func() error { return unix.Syncfs(fd) }) }

// remoteFileSystem reports whether fd is on a network, FUSE or FAT file system, whose
// times may be coarse, cached, or set by another machine's clock.
func remoteFileSystem(fd int) bool {
	var st unix.Statfs_t
	if err := retry(func() error { return unix.Fstatfs(fd, &st) }); err != nil {
		return true
	}
	switch int64(st.Type) { //nolint:unconvert // the type differs between architectures
	case unix.NFS_SUPER_MAGIC, unix.SMB_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC,
		unix.FUSE_SUPER_MAGIC, unix.V9FS_MAGIC, unix.CEPH_SUPER_MAGIC, unix.AFS_SUPER_MAGIC,
		unix.MSDOS_SUPER_MAGIC, unix.OCFS2_SUPER_MAGIC:
		return true
	}
	return false
}
