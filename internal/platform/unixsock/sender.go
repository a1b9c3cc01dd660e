package unixsock

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
)

// maxCopied is the maximum size, in bytes, of a message that is copied into one buffer with
// its header, so that a single write sends both.
const maxCopied = 4 << 10

// sender writes messages to a connection, one at a time. It first tries a non-blocking
// write, which nearly always succeeds and avoids the cost of setting a deadline.
type sender struct {
	conn    *net.UnixConn
	raw     syscall.RawConn
	framing Framing
	timeout time.Duration // timeout for sending a message

	buf     []byte
	data    []byte // input of s.attempt, which stores its results in sent and failed
	sent    int
	failed  error
	attempt func(fd uintptr) bool
}

func newSender(conn *net.UnixConn, framing Framing, limit time.Duration) (*sender, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, fmt.Errorf("use a socket: %w", err)
	}
	s := &sender{conn: conn, raw: raw, framing: framing, timeout: limit}
	s.attempt = func(fd uintptr) bool {
		s.sent, s.failed = writeSome(int(fd), s.data)
		return true // never block here; writeBlocking waits with a deadline
	}
	return s, nil
}

// send writes one message, with its header.
func (s *sender) send(message []byte) error {
	switch {
	case s.framing.Append == nil:
		return s.sendPiece(message)
	case len(message) <= maxCopied:
		s.buf = append(s.framing.Append(s.buf[:0], len(message)), message...)
		return s.sendPiece(s.buf)
	}
	s.buf = s.framing.Append(s.buf[:0], len(message))
	return s.writeBlocking(net.Buffers{s.buf, message})
}

// sendPiece writes a contiguous buffer, and blocks only if the socket is full.
func (s *sender) sendPiece(data []byte) error {
	rest, err := s.tryWrite(data)
	if len(rest) == 0 || err != nil {
		return err
	}
	return s.writeBlocking(net.Buffers{rest})
}

// writeBlocking writes parts within the write timeout.
func (s *sender) writeBlocking(parts net.Buffers) error {
	if err := s.conn.SetWriteDeadline(deadlineAfter(s.timeout)); err != nil {
		return err
	}
	if _, err := parts.WriteTo(s.conn); err != nil {
		return err
	}
	return s.conn.SetWriteDeadline(time.Time{})
}

// tryWrite writes as much as it can without blocking and returns the rest.
func (s *sender) tryWrite(data []byte) (rest []byte, err error) {
	s.data = data
	if err := s.raw.Write(s.attempt); err != nil {
		return nil, err
	}
	s.data = nil
	if s.failed != nil && !errors.Is(s.failed, syscall.EAGAIN) {
		return nil, os.NewSyscallError("write", s.failed)
	}
	return data[s.sent:], nil
}

// writeSome writes until all data is sent or a write fails, for example with EAGAIN.
func writeSome(fd int, data []byte) (sent int, err error) {
	for sent < len(data) {
		n, err := syscall.Write(fd, data[sent:])
		switch {
		case err == syscall.EINTR:
			continue
		case err != nil:
			return sent, err
		}
		sent += n
	}
	return sent, nil
}
