//go:build !linux

package service

import (
	"errors"
	"net"
	"syscall"
)

// datagramLimit returns 0 (unknown): outside Linux, a socket's queue is limited in
// bytes, not in datagrams.
func datagramLimit() int { return 0 }

// receiver reads one datagram per call.
type receiver struct {
	conn    *net.UnixConn
	buffer  []byte
	message [1][]byte
}

func newReceiver(conn *net.UnixConn) (*receiver, error) {
	return &receiver{conn: conn, buffer: make([]byte, maxMessage+1)}, nil
}

// receive reads a batch of messages, which stay valid until the next call. If wait is false
// and the socket is empty, it returns an empty batch.
func (r *receiver) receive(wait bool) ([][]byte, error) {
	n, err := 0, error(nil)
	if wait {
		n, err = r.conn.Read(r.buffer)
	} else {
		n, err = r.readWaiting()
	}
	if errors.Is(err, syscall.EAGAIN) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	r.message[0] = r.buffer[:n]
	return r.message[:], nil
}

func (r *receiver) readWaiting() (n int, err error) {
	raw, err := r.conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	controlErr := raw.Control(func(fd uintptr) { n, _, err = syscall.Recvfrom(int(fd), r.buffer, syscall.MSG_DONTWAIT) })
	return max(n, 0), errors.Join(controlErr, err)
}
