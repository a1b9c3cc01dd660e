package rawsock

import (
	"net"
	"unsafe"

	"golang.org/x/sys/unix"
)

// dropsIndex is SK_MEMINFO_DROPS, the index of the drop counter in SO_MEMINFO.
const dropsIndex = 8

// Drops returns how many datagrams the kernel has dropped because conn was read too
// slowly, or 0 if the count isn't available.
func Drops(conn *net.UDPConn) uint64 {
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0
	}
	var numbers [dropsIndex + 1]uint32
	_ = raw.Control(func(fd uintptr) { // the result stays 0 for a closed socket
		size := uint32(unsafe.Sizeof(numbers))
		_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_MEMINFO,
			uintptr(unsafe.Pointer(&numbers)), uintptr(unsafe.Pointer(&size)), 0) //nolint:gosec // the kernel fills numbers
		if errno != 0 || size < uint32(unsafe.Sizeof(numbers)) {
			numbers[dropsIndex] = 0
		}
	})
	return uint64(numbers[dropsIndex])
}
