package bench

import (
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"testudo/internal/platform/osthread"
)

// withMemoryDisk mounts a tmpfs on dir and calls run, which can make the file system full and
// free it again. The mount is in a new namespace, so it can't outlive this process. Only the
// goroutine of run and the processes that it starts see it. The error is
// errors.ErrUnsupported if this process may not mount.
func withMemoryDisk(dir string, run func(setFull func(bool) error) error) error {
	const roomy = "size=8g" // only a limit; it takes no memory
	setFull := func(full bool) (err error) {
		if !full {
			return unix.Mount("", dir, "", unix.MS_REMOUNT, roomy)
		}
		for range 100 { // shrinking fails if a file has grown since Statfs
			var fs unix.Statfs_t
			if err = unix.Statfs(dir, &fs); err != nil {
				break
			}
			if err = unix.Mount("", dir, "", unix.MS_REMOUNT, fmt.Sprintf("nr_blocks=%d", fs.Blocks-fs.Bfree)); err == nil {
				return nil
			}
		}
		return fmt.Errorf("shrink the file system on %s: %w", dir, err)
	}
	var g errgroup.Group
	g.Go(func() error {
		osthread.Claim()
		err := unix.Unshare(unix.CLONE_NEWNS)
		if err == nil {
			err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
		}
		if err == nil {
			err = unix.Mount("tmpfs", dir, "tmpfs", 0, roomy)
		}
		if err != nil {
			return fmt.Errorf("%w: can't mount a file system (%w); run as root, or under \"unshare -Urm\"", errors.ErrUnsupported, err)
		}
		return errors.Join(run(setFull), unix.Unmount(dir, unix.MNT_DETACH))
	})
	return g.Wait()
}
