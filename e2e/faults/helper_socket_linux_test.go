package faults

import (
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// comesFrom reports whether a process has the other end of an IPv4 connection on this machine.
func comesFrom(c net.Conn, pid int) bool {
	inode, err := peerInode(c)
	if err != nil {
		return false // the other end is closed
	}
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	return slices.ContainsFunc(descriptors, func(path string) bool {
		target, _ := os.Readlink(path)
		return target == fmt.Sprintf("socket:[%d]", inode)
	})
}

// socketQuery is the request for one socket in sock_diag(7).
type socketQuery struct {
	Header           unix.NlMsghdr
	Family, Protocol uint8
	_                [6]byte
	Ports            [2][2]byte  // its own and its peer's, big-endian
	Addresses        [2][16]byte // likewise
	_                uint32
	Cookie           int64 // -1 for any
}

// peerInode asks the kernel for the socket at the other end. Reading /proc/net/tcp takes too long.
func peerInode(c net.Conn) (uint32, error) {
	const inodeOffset = unix.SizeofNlMsghdr + 68
	query := socketQuery{Family: unix.AF_INET, Protocol: unix.IPPROTO_TCP, Cookie: -1}
	query.Header = unix.NlMsghdr{Len: uint32(binary.Size(query)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	for i, end := range []*net.TCPAddr{c.RemoteAddr().(*net.TCPAddr), c.LocalAddr().(*net.TCPAddr)} {
		binary.BigEndian.PutUint16(query.Ports[i][:], uint16(end.Port))
		copy(query.Addresses[i][:], end.IP.To4())
	}
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0, err
	}
	kernel := os.NewFile(uintptr(fd), "sock_diag")
	defer kernel.Close()
	if err := binary.Write(kernel, binary.NativeEndian, query); err != nil {
		return 0, err
	}
	reply := make([]byte, 1024)
	if _, err := kernel.Read(reply); err != nil {
		return 0, err
	}
	if binary.NativeEndian.Uint16(reply[4:]) == unix.NLMSG_ERROR {
		negatedCode := int32(binary.NativeEndian.Uint32(reply[unix.SizeofNlMsghdr:]))
		return 0, unix.Errno(-negatedCode)
	}
	return binary.NativeEndian.Uint32(reply[inodeOffset:]), nil
}
