// Package eventsocket sends events to an external analysis engine through its datagram
// socket, queue/sockets/queue.
package eventsocket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/rawsock"
	"testudo/internal/platform/status"
)

const (
	// maxText is the maximum size in bytes of an event that the engine reads. Longer
	// events are truncated.
	maxText = 65535
	// retryPause is the delay after a failed attempt to connect or send.
	retryPause = 100 * time.Millisecond
)

// Socket is a client of the engine's socket. It is safe for concurrent use.
type Socket struct {
	path    string
	log     *slog.Logger
	dropped *droppedinput.Log

	sendSlot chan struct{} // semaphore: only one goroutine at a time waits for the engine

	mu   sync.Mutex // guards the fields below
	conn *net.UnixConn
	raw  syscall.RawConn
	out  []byte
	down bool // the engine is unreachable, and this has been logged

	tryWrite func(fd uintptr) bool // the method value s.try, created once to avoid allocations
	wait     bool
	result   error
}

// New returns a client for the socket at path. It connects on the first Submit.
func New(path string, log *slog.Logger, metrics *status.Registry) *Socket {
	s := &Socket{path: path, log: log, dropped: droppedinput.New(log, metrics), sendSlot: make(chan struct{}, 1)}
	s.tryWrite = s.try
	return s
}

// Close closes the connection.
func (s *Socket) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disconnect()
	return nil
}

// Submit sends an event, blocking while the engine is overloaded or unreachable. If ctx
// ends first, it returns ctx.Err() without sending the event.
func (s *Socket) Submit(ctx context.Context, event []byte) error {
	err := s.submit(ctx, event)
	if err == nil && len(event) > maxText {
		location, _, _ := bytes.Cut(event[2:], []byte(":"))
		sender, _, _ := bytes.Cut(location, []byte("->"))
		s.dropped.Note(slog.LevelWarn, dropTooLong, string(sender), "An event is too long for the external analysis, and was cut.", slog.Int("bytes", len(event)))
	}
	return err
}

func (s *Socket) submit(ctx context.Context, event []byte) error {
	if s.sendAtOnce(event) {
		return nil
	}
	select {
	case s.sendSlot <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-s.sendSlot }()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fill(event)
	for {
		err := s.connect()
		if err == nil {
			err = s.send(ctx)
		}
		switch {
		case err == nil:
			s.logUp()
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, unix.EMSGSIZE):
			return fmt.Errorf("send an event of %d bytes: %w", len(event), err)
		case !errors.Is(err, unix.ENOBUFS):
			s.disconnect()
			s.logDown(err)
		}
		lifecycle.Sleep(ctx, retryPause)
	}
}

// sendAtOnce sends an event if it can do so without waiting, and reports whether it
// did. This fast path saves a goroutine switch per event (see BenchmarkSubmit).
func (s *Socket) sendAtOnce(event []byte) bool {
	if !s.mu.TryLock() {
		return false
	}
	defer s.mu.Unlock()
	s.fill(event)
	return s.conn != nil && !s.down && s.write(false) == nil
}

func (s *Socket) fill(event []byte) {
	s.out = append(append(s.out[:0], event[:min(len(event), maxText)]...), 0)
}

// logDown logs that the engine is unreachable, once per outage.
func (s *Socket) logDown(err error) {
	if !s.down {
		s.down = true
		s.log.Error(fmt.Sprintf("(1210): Queue '%s' not accessible: '%v'", s.path, cause(err)), slog.String("effect", "events wait until the analysis engine runs"))
	}
}

func (s *Socket) logUp() {
	if s.down {
		s.down = false
		s.log.Info(fmt.Sprintf("Successfully reconnected to '%s'", s.path))
	}
}

// cause returns the syscall.Errno in err, or err itself if there is none.
func cause(err error) error {
	if number, ok := errors.AsType[syscall.Errno](err); ok {
		return number
	}
	return err
}

func (s *Socket) connect() error {
	if s.conn != nil {
		return nil
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: s.path, Net: "unixgram"})
	if err != nil {
		return err
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return errors.Join(err, conn.Close())
	}
	s.conn, s.raw = conn, raw
	return nil
}

func (s *Socket) disconnect() {
	if s.conn != nil {
		_ = s.conn.Close()
		s.conn, s.raw = nil, nil
	}
}

// send writes s.out. If the socket is full, it blocks until there is space or ctx ends.
func (s *Socket) send(ctx context.Context) error {
	err := s.write(false)
	if !errors.Is(err, unix.EAGAIN) {
		return err
	}
	ended := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(ended)
		_ = s.conn.SetWriteDeadline(time.Unix(1, 0))
	})
	err = s.write(true)
	if !stop() {
		<-ended
		return errors.Join(err, s.conn.SetWriteDeadline(time.Time{}))
	}
	return err
}

// write sends s.out. If wait is false and the socket is full, it returns EAGAIN.
func (s *Socket) write(wait bool) error {
	s.wait, s.result = wait, nil
	err := s.raw.Write(s.tryWrite)
	return errors.Join(err, s.result)
}

// try is the callback for syscall.RawConn.Write. It returns false to wait until the
// socket is writable.
func (s *Socket) try(fd uintptr) bool {
	_, s.result = rawsock.Write(fd, s.out)
	return !s.wait || !errors.Is(s.result, unix.EAGAIN)
}
