package lowport

import (
	"fmt"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// bindService is the bit mask for CAP_NET_BIND_SERVICE in the first word of a capability
// set.
const bindService = 1 << unix.CAP_NET_BIND_SERVICE

// Setuid is like syscall.Setuid, but the process keeps CAP_NET_BIND_SERVICE if it has it.
// Its children don't inherit the capability. After an error the process must exit.
func Setuid(uid int) error {
	header, held, err := capabilities()
	if err != nil {
		return err
	}
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_KEEPCAPS, 1, 0)
	keeps := errno == 0 // false in a cgo build, where AllThreadsSyscall isn't supported
	if err := syscall.Setuid(uid); err != nil || !keeps {
		return err
	}
	kept := [2]unix.CapUserData{{Permitted: held[0].Permitted & bindService, Effective: held[0].Permitted & bindService}}
	_, _, errno = syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(header)), uintptr(unsafe.Pointer(&kept)), 0) //nolint:gosec // the kernel only reads them
	if errno != 0 {
		return fmt.Errorf("drop root's capabilities: %w", errno)
	}
	return nil
}

// Allow lets the calling thread open low ports again, after it has changed its effective
// user from root to another. The goroutine must be locked to its thread.
func Allow() error {
	header, held, err := capabilities()
	if err != nil {
		return err
	}
	held[0].Effective |= held[0].Permitted & bindService
	return unix.Capset(header, &held[0])
}

// IsDeniedTo reports whether a process is known to lack CAP_NET_BIND_SERVICE.
func IsDeniedTo(pid int) bool {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3, Pid: int32(pid)}
	var held [2]unix.CapUserData
	if pid <= 0 || unix.Capget(&header, &held[0]) != nil {
		return false
	}
	return held[0].Permitted&bindService == 0
}

func capabilities() (*unix.CapUserHeader, *[2]unix.CapUserData, error) {
	header, held := &unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, new([2]unix.CapUserData)
	return header, held, os.NewSyscallError("capget", unix.Capget(header, &held[0]))
}
