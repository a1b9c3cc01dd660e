package keytable

import (
	"os"

	"golang.org/x/sys/unix"
)

// dataSync flushes the data of f to disk.
func dataSync(f *os.File) error {
	for {
		if err := unix.Fdatasync(int(f.Fd())); err != unix.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
