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

// datagramLimit returns how many datagrams the kernel queues on a new Unix socket, or 0
// if that is unknown.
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

// multiHeader mirrors the kernel's struct mmsghdr, which recvmmsg fills in.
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
		r.buffers[i] = make([]byte, maxMessage+1)
		r.vectors[i].Base = &r.buffers[i][0]
		r.vectors[i].SetLen(maxMessage + 1)
		r.headers[i].header.Iov = &r.vectors[i]
		r.headers[i].header.Iovlen = 1
	}
	return r, nil
}

// receive reads a batch of messages, which stay valid until the next call. If wait is false
// and the socket is empty, it returns an empty batch.
func (r *receiver) receive(wait bool) ([][]byte, error) {
	r.wait = wait
	read := r.conn.Read
	if !wait { // use Control, because unlike Read it works after the read deadline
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
// call can't block, so it uses RawSyscall6 to avoid the overhead of notifying the Go
// scheduler.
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
