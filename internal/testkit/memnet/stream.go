package memnet

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// stream is one direction of a connection: a bounded buffer with a read and a write
// deadline. Readers and writers wait on one condition variable, which is broadcast on
// every change.
type stream struct {
	mu      sync.Mutex
	changed *sync.Cond

	buffer ring
	// writing is true during a write, so that concurrent writes don't interleave. It
	// isn't a mutex because blocking on a mutex stops the clock of a synctest bubble.
	writing bool

	ended      bool // the writing end is closed; reads get EOF once the buffer is empty
	readClosed bool // the reading end is closed
	broken     bool // the connection was reset
	readEnd    deadline
	writeEnd   deadline
}

func newStream() *stream {
	s := new(stream)
	s.changed = sync.NewCond(&s.mu)
	return s
}

// read blocks until data is available, then reads up to len(p) bytes.
func (s *stream) read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case s.readClosed:
			return 0, net.ErrClosed
		case s.broken:
			return 0, os.NewSyscallError("read", syscall.ECONNRESET)
		case s.readEnd.passed():
			return 0, os.ErrDeadlineExceeded
		case len(p) == 0:
			return 0, nil
		case s.buffer.n > 0:
			n := s.buffer.take(p)
			s.changed.Broadcast()
			return n, nil
		case s.ended:
			return 0, io.EOF
		}
		s.changed.Wait()
	}
}

// write copies all of p into the buffer, blocking while it is full.
func (s *stream) write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.writing {
		if err := s.writeErrorLocked(); err != nil {
			return 0, err
		}
		s.changed.Wait()
	}
	s.writing = true
	defer func() {
		s.writing = false
		s.changed.Broadcast()
	}()
	written := 0
	for {
		if err := s.writeErrorLocked(); err != nil {
			return written, err
		}
		if n := s.buffer.put(p[written:]); n > 0 {
			written += n
			s.changed.Broadcast()
		}
		if written == len(p) {
			return written, nil
		}
		s.changed.Wait()
	}
}

func (s *stream) writeErrorLocked() error {
	switch {
	case s.ended:
		return net.ErrClosed
	case s.broken:
		return os.NewSyscallError("write", syscall.ECONNRESET)
	case s.readClosed:
		return os.NewSyscallError("write", syscall.EPIPE)
	case s.writeEnd.passed():
		return os.ErrDeadlineExceeded
	}
	return nil
}

// change runs f under the lock and wakes all blocked readers and writers.
func (s *stream) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	s.changed.Broadcast()
}

// wake wakes all blocked readers and writers. Deadline timers call it.
func (s *stream) wake() { s.change(func() {}) }

// deadline is a read or write deadline with its timer. The zero time means no deadline.
type deadline struct {
	at    time.Time
	timer *time.Timer
}

func (d *deadline) passed() bool { return !d.at.IsZero() && !time.Now().Before(d.at) }

func (d *deadline) set(at time.Time, wake func()) {
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
	d.at = at
	if !at.IsZero() && !d.passed() {
		d.timer = time.AfterFunc(time.Until(at), wake)
	}
}

// ring is a ring buffer that grows up to BufferSize.
type ring struct {
	data  []byte
	start int
	n     int
}

// put appends as much of p as fits and returns the number of bytes added.
func (r *ring) put(p []byte) int {
	p = p[:min(len(p), BufferSize-r.n)]
	if need := r.n + len(p); need > len(r.data) {
		r.grow(need)
	}
	for rest := p; len(rest) > 0; {
		end := (r.start + r.n) % len(r.data)
		k := copy(r.data[end:min(len(r.data), end+len(r.data)-r.n)], rest)
		r.n += k
		rest = rest[k:]
	}
	return len(p)
}

// take moves up to len(p) bytes into p and returns their number.
func (r *ring) take(p []byte) int {
	total := 0
	for r.n > 0 && total < len(p) {
		k := copy(p[total:], r.data[r.start:min(len(r.data), r.start+r.n)])
		r.start = (r.start + k) % len(r.data)
		r.n -= k
		total += k
	}
	return total
}

func (r *ring) grow(need int) {
	size := max(len(r.data), 4<<10)
	for size < need {
		size *= 2
	}
	data := make([]byte, size)
	n := r.take(data)
	r.data, r.start, r.n = data, 0, n
}
