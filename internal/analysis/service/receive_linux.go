package service

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// datagramLimit returns the queue length of new datagram sockets, or 0 if it is
// unknown.
func datagramLimit() int {
	text, err := os.ReadFile("/proc/sys/net/unix/max_dgram_qlen")
	if err != nil {
		return 0
	}
	limit, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return limit
}

// receiver reads datagrams with recvmmsg.
type receiver struct {
	conn     syscall.RawConn
	buffers  [batchSize][]byte
	vectors  [batchSize]syscall.Iovec
	headers  [batchSize]multiHeader
	messages [][]byte
	wait     bool
	n        int
	err      error
	read     func(fd uintptr) bool // r.readOnce, bound once to avoid allocations
}

// multiHeader is struct mmsghdr.
type multiHeader struct {
	header syscall.Msghdr
	size   uint32
	_      [unsafe.Sizeof(uintptr(0)) - 4]byte
}

func newReceiver(conn *net.UnixConn) (*receiver, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	r := &receiver{conn: raw}
	r.read = r.readOnce
	for i := range r.buffers {
		r.buffers[i] = make([]byte, maxMessage)
		r.vectors[i].Base = &r.buffers[i][0]
		r.vectors[i].SetLen(maxMessage)
		r.headers[i].header.Iov = &r.vectors[i]
		r.headers[i].header.Iovlen = 1
	}
	return r, nil
}

// receive returns messages that are valid until the next call. If wait is false and the
// socket is empty, it returns none.
func (r *receiver) receive(wait bool) ([][]byte, error) {
	r.wait = wait
	read := r.conn.Read
	if !wait { // Control works even after the read deadline has passed
		read = func(f func(fd uintptr) bool) error { return r.conn.Control(func(fd uintptr) { f(fd) }) }
	}
	if err := read(r.read); err != nil {
		return nil, err
	}
	if r.err != nil {
		return nil, fmt.Errorf("recvmmsg: %w", r.err)
	}
	r.messages = r.messages[:0]
	for i := range r.n {
		r.messages = append(r.messages, r.buffers[i][:r.headers[i].size])
	}
	return r.messages, nil
}

// readOnce calls recvmmsg. It returns false if the caller must wait for datagrams. The
// call can't block, so it bypasses the scheduler, as package nonblock does.
func (r *receiver) readOnce(fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall6(unix.SYS_RECVMMSG, fd, uintptr(unsafe.Pointer(&r.headers[0])), batchSize, syscall.MSG_DONTWAIT, 0, 0) //nolint:gosec // the kernel fills the headers
		switch errno {
		case 0:
			r.n, r.err = int(n), nil
			return true
		case syscall.EINTR:
		case syscall.EAGAIN:
			r.n, r.err = 0, nil
			return !r.wait
		default:
			r.n, r.err = 0, errno
			return true
		}
	}
}
