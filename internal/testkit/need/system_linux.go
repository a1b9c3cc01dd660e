package need

import (
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

func mayMount() error {
	return inTempDir(func(dir string) error {
		if err := unless(unix.Mount("none", dir, "tmpfs", 0, "size=4k") == nil, "can't mount a tmpfs"); err != nil {
			return err
		}
		return unix.Unmount(dir, unix.MNT_DETACH)
	})
}

func mayMountImage() error {
	return inTempDir(func(dir string) error {
		const trial = `mkfs.ext4 -q image 4M && mkdir disk && mount -o loop image disk && trap 'umount disk' EXIT && fsfreeze -f disk && fsfreeze -u disk`
		cmd := exec.Command("/bin/sh", "-c", trial)
		cmd.Dir = dir
		return unless(cmd.Run() == nil, "can't mount and freeze an ext4 image")
	})
}

func mayUnshareNetwork() error {
	return unless(starts(&syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET}), "can't create a network namespace")
}

func mayUnshareUser() error {
	return unless(starts(&syscall.SysProcAttr{
		Cloneflags:   unix.CLONE_NEWUSER,
		Unshareflags: unix.CLONE_NEWNS, // makes the child call mount, which tests that permission too
		UidMappings:  []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings:  []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}), "can't mount in a user namespace")
}

// starts reports whether a process can be started with attr.
func starts(attr *syscall.SysProcAttr) bool {
	cmd := exec.Command("/bin/sh", "-c", ":")
	cmd.SysProcAttr = attr
	return cmd.Run() == nil
}

func mayBindLowPorts() error {
	var held [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &held[0])
	return unless(err == nil && held[0].Permitted&(1<<unix.CAP_NET_BIND_SERVICE) != 0, "this root lacks CAP_NET_BIND_SERVICE")
}

func mayWatchFiles() error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC)
	if err != nil {
		return os.NewSyscallError("inotify_init1", err)
	}
	return unix.Close(fd)
}
