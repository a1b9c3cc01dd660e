package need

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

func isRoot() error {
	if err := unless(os.Geteuid() == 0, "not root"); err != nil {
		return err
	}
	return inTempDir(func(dir string) error {
		const nobody = 65534
		return unless(os.Chown(dir, nobody, nobody) == nil, "this root can't give files away")
	})
}

// rootGaps returns an error if root can't bind low ports, or if other accounts can modify
// TMPDIR. A node that runs as root refuses to run programs from such a directory.
func rootGaps(string) error {
	dir, err := filepath.EvalSymlinks(os.TempDir())
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		var info fs.FileInfo
		if info, err = os.Stat(dir); err == nil {
			protected := info.Mode()&0o022 == 0 || info.Mode()&fs.ModeSticky != 0
			err = unless(protected && info.Sys().(*syscall.Stat_t).Uid == 0, "other accounts can change "+dir)
		}
	}
	if err != nil {
		return err
	}
	return mayBindLowPorts()
}

func hasAccount() error {
	for _, name := range []string{"/etc/passwd", "/etc/group"} {
		if text, _ := os.ReadFile(name); !strings.Contains("\n"+string(text), "\nwazuh:") {
			return fmt.Errorf("no wazuh in %s", name)
		}
	}
	return isRoot()
}

// writable returns a find function that requires write access to dir.
func writable(dir string) func() (string, error) {
	return func() (string, error) {
		return dir, unless(unix.Access(dir, unix.W_OK) == nil, "can't write to "+dir)
	}
}

func hasIPv6() error {
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM, 0)
	if err == nil {
		err = unix.Bind(fd, &unix.SockaddrInet6{Addr: [16]byte{15: 1}})
		_ = unix.Close(fd)
	}
	return unless(err == nil, "can't listen at ::1")
}

func mayOpenManyFiles() error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return err
	}
	return unless(limit.Cur >= 4400, "the limit of open files is below 4,400")
}
