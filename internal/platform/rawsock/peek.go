package rawsock

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file lets a reader store data before it takes the data from the socket. A process
// that is killed has then stored everything that it has taken.

// Peek copies waiting data to b, and leaves it in the socket. If there is none, the error is EAGAIN.
func Peek(fd uintptr, b []byte) (int, error) { return receive(fd, b, unix.MSG_PEEK, nil) }

// AwaitPeek is like Peek, but waits for data as a Read does. At the end of the stream it returns
// io.EOF.
func AwaitPeek(conn syscall.RawConn, b []byte) (n int, err error) {
	failed := conn.Read(func(fd uintptr) bool {
		n, err = Peek(fd, b)
		return !errors.Is(err, syscall.EAGAIN)
	})
	if err = cmp.Or(failed, err); err == nil && n == 0 {
		return 0, io.EOF
	}
	return n, err
}

// Discard takes n bytes that Peek has returned from a TCP socket. Linux doesn't copy them again.
// Discard does nothing if the socket is closed.
func Discard(conn syscall.RawConn, n int) {
	if n > 0 {
		_ = conn.Control(func(fd uintptr) {
			_, _, _ = syscall.RawSyscall6(unix.SYS_RECVFROM, fd, 0, uintptr(n), unix.MSG_TRUNC|unix.MSG_DONTWAIT, 0, 0)
		})
	}
}

// Unread returns the number of bytes that wait in a TCP socket, or 0 if it is closed.
func Unread(conn syscall.RawConn) (bytes int) {
	_ = conn.Control(func(fd uintptr) { bytes, _ = unix.IoctlGetInt(int(fd), unix.TIOCINQ) })
	return bytes
}

func receive(fd uintptr, b []byte, flags uintptr, from *unix.RawSockaddrAny) (int, error) {
	for {
		size := uint32(unix.SizeofSockaddrAny)
		n, _, errno := syscall.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), //nolint:gosec // the kernel stays within len(b)
			flags|unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(from)), uintptr(unsafe.Pointer(&size))) //nolint:gosec // the kernel stays within size
		if errno == 0 {
			return int(n), nil
		}
		if errno != syscall.EINTR {
			return 0, errno
		}
	}
}

// maxLate is how many datagrams are read after the deadline. It is more than a receive buffer of 4 MiB holds.
const maxLate = 32 << 10

// Datagrams reads a UDP socket. Each datagram stays in the socket until the caller asks
// for the next. It must be the socket's only reader.
type Datagrams struct {
	conn    syscall.RawConn
	buffer  []byte
	from    unix.RawSockaddrAny
	size    int
	err     error
	isHeld  bool                  // the last datagram is still in the socket
	late    int                   // datagrams read after the deadline
	tryFunc func(fd uintptr) bool // the method try, stored once to avoid allocations
}

// NewDatagrams returns a reader that cuts datagrams after limit bytes. conn must not be nil.
func NewDatagrams(conn *net.UDPConn, limit int) *Datagrams {
	raw, _ := conn.SyscallConn() // it fails only for a nil connection
	d := &Datagrams{conn: raw, buffer: make([]byte, limit)}
	d.tryFunc = d.try
	return d
}

// Next waits for a datagram, and returns it. It is valid until the next call. After the socket's read
// deadline, Next still returns the datagrams that have arrived, so that closing the socket loses none.
func (d *Datagrams) Next() ([]byte, error) {
	err := d.conn.Read(d.tryFunc)
	if errors.Is(err, os.ErrDeadlineExceeded) && d.tryLate() {
		err = nil
	}
	if err != nil {
		d.release()
		return nil, err
	}
	return d.buffer[:d.size], os.NewSyscallError("recvfrom", d.err)
}

// tryLate is like try, but ignores the deadline for up to maxLate datagrams.
func (d *Datagrams) tryLate() (hasDatagram bool) {
	if d.late < maxLate {
		d.late++
		_ = d.conn.Control(func(fd uintptr) { hasDatagram = d.try(fd) }) // it fails only for a closed socket
	}
	return hasDatagram
}

// release takes the last datagram from the socket even after the deadline, so that the socket's
// next reader doesn't get it again.
func (d *Datagrams) release() {
	if d.isHeld {
		d.isHeld = false
		_ = d.conn.Control(func(fd uintptr) { _, _ = receive(fd, nil, 0, nil) })
	}
}

// try takes the last datagram from the socket, and peeks at the next. It returns false if
// there is none.
func (d *Datagrams) try(fd uintptr) bool {
	if d.isHeld {
		if d.size, d.err = receive(fd, nil, 0, nil); d.err != nil && !errors.Is(d.err, unix.EAGAIN) {
			return true
		}
	}
	d.size, d.err = receive(fd, d.buffer, unix.MSG_PEEK, &d.from)
	d.isHeld = d.err == nil
	return !errors.Is(d.err, unix.EAGAIN)
}

// From returns the sender of the last datagram. An IPv4 address is never
// mapped to IPv6, and a zone is the interface's index.
func (d *Datagrams) From() netip.AddrPort {
	v4, v6 := (*unix.RawSockaddrInet4)(unsafe.Pointer(&d.from)), (*unix.RawSockaddrInet6)(unsafe.Pointer(&d.from)) //nolint:gosec // RawSockaddrAny has room for both
	var port [2]byte
	binary.NativeEndian.PutUint16(port[:], v4.Port)
	address := netip.AddrFrom4(v4.Addr)
	if v4.Family == unix.AF_INET6 {
		address = netip.AddrFrom16(v6.Addr).Unmap()
		if v6.Scope_id != 0 {
			address = address.WithZone(strconv.Itoa(int(v6.Scope_id)))
		}
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(port[:]))
}
