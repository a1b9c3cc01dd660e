package session

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/semaphore"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/platform/status"
)

// keepFrame is the capacity of the largest frame buffer that goes back into the pool.
const keepFrame = 1 << 20

var framePool = sync.Pool{New: func() any { return new([]byte) }}

func getBuffer() []byte { return (*framePool.Get().(*[]byte))[:0] }

func putBuffer(b []byte) {
	if cap(b) <= keepFrame {
		framePool.Put(&b)
	}
}

// send encodes a frame and adds it to the given queue, waiting for space if necessary.
// Fernet frames are encrypted here; sealed (AES-GCM) frames are encrypted later, by the
// writer goroutine. send returns ErrClosed if the session has ended.
func (s *Session) send(ctx context.Context, f wire.Frame, to *lane) error {
	var buf []byte
	var err error
	if f.Sealed && !s.isTLS() {
		buf, err = wire.AppendClear(getBuffer(), f)
	} else {
		buf, err = wire.AppendFrame(getBuffer(), s.cfg.Key, f)
	}
	if err != nil {
		return err
	}
	if to.budget != nil {
		s.unsent.add(1)
		if err := s.acquire(ctx, to.budget, s.weight(buf)); err != nil {
			s.unsent.add(-1)
			putBuffer(buf)
			return s.closedOr(err)
		}
	}
	select {
	case to.frames <- buf:
		return nil
	case <-ctx.Done():
		err = context.Cause(ctx)
	case <-s.ctx.Done():
	}
	s.release(buf, to)
	return s.closedOr(err)
}

// acquire takes weight from budget, waiting until it is available.
func (s *Session) acquire(ctx context.Context, budget *semaphore.Weighted, weight int64) error {
	if s.ctx.Err() != nil {
		return ErrClosed
	}
	if budget.TryAcquire(weight) {
		return nil
	}
	// Stop waiting when the session ends: the caller's context may outlive it, and a
	// closed session never frees space.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(s.ctx, func() { cancel(ErrClosed) })()
	if err := budget.Acquire(ctx, weight); err != nil {
		return context.Cause(ctx)
	}
	return nil
}

// release frees the queue space and the buffer of a frame that was written or dropped.
func (s *Session) release(buf []byte, from *lane) {
	if from.budget != nil {
		from.budget.Release(s.weight(buf))
		s.unsent.add(-1)
	}
	putBuffer(buf)
}

// weight returns how much of Limits.QueueBytes a frame uses. A frame larger than the
// limit counts as exactly the limit, so it can still be queued, but only on its own.
func (s *Session) weight(buf []byte) int64 {
	return min(int64(len(buf)), s.cfg.Limits.QueueBytes)
}

func (s *Session) closedOr(err error) error {
	if cause := s.Cause(); cause != nil {
		if errors.Is(cause, ErrClosed) {
			return cause
		}
		return fmt.Errorf("%w: %w", ErrClosed, cause)
	}
	return err
}

// write sends the frames in the outbox. It never splits a frame across system calls, so
// that a 4.7.5 node never reads a header alone
// (docs/internals/wire.md#never-send-a-header-alone). For a Testudo peer it combines
// small frames into one write.
func (s *Session) write(ctx context.Context) {
	var b batch
	for {
		buf, from := s.outbox.next(ctx)
		if buf == nil {
			return
		}
		if !s.PeerIsTestudo() || !b.fits(buf) {
			s.writeFrames(s.sealedFrame(buf), 1)
			s.release(buf, from)
			continue
		}
		for buf != nil && b.fits(buf) {
			b.add(s.sealedFrame(buf))
			s.release(buf, from)
			buf, from = s.outbox.poll()
		}
		s.writeFrames(b.take())
		if buf != nil {
			s.writeFrames(s.sealedFrame(buf), 1)
			s.release(buf, from)
		}
	}
}

// batch holds copies of small frames, to send them with one system call.
type batch struct {
	buf    []byte
	frames int
}

const (
	batchBytes = 16 << 10
	smallFrame = 4 << 10
)

func (b *batch) fits(frame []byte) bool {
	return len(frame) <= smallFrame && len(b.buf)+len(frame) <= batchBytes
}

func (b *batch) add(frame []byte) {
	b.buf = append(b.buf, frame...)
	b.frames++
}

// take empties the batch and returns its content, which is valid until the next add.
func (b *batch) take() (buf []byte, frames int) {
	buf, frames = b.buf, b.frames
	b.buf, b.frames = buf[:0], 0
	return buf, frames
}

// sealedFrame encrypts buf in place if it is a sealed (AES-GCM) frame. Call it for
// frames in the order in which they are sent.
func (s *Session) sealedFrame(buf []byte) []byte {
	if wire.AwaitsSeal(buf) {
		s.sealing.stream.Load().Seal(buf)
	}
	return buf
}

func (s *Session) writeFrames(buf []byte, frames int) {
	_ = s.conn.SetWriteDeadline(time.Now().Add(s.cfg.Limits.FrameTimeout))
	n, err := s.conn.Write(buf)
	s.cfg.Metrics.Add(sentBytesTotal, int64(n))
	switch {
	case err == nil:
		for range frames {
			s.cfg.Metrics.Inc(framesTotal, "out")
		}
	case errors.Is(err, syscall.EPIPE):
		// The peer has closed the connection. Leave it to the reading goroutine to end the
		// session, so that the peer's last frames are still handled.
	case errors.Is(err, os.ErrDeadlineExceeded):
		s.Close(fmt.Errorf("%w for %v", ErrSlowPeer, s.cfg.Limits.FrameTimeout))
	default:
		s.Close(fmt.Errorf("write frame: %w", err))
	}
}

// gauge publishes the number of a session's unsent frames as a metric.
type gauge struct {
	mu      sync.Mutex // guards the fields, and keeps the metric's updates in order
	metrics *status.Registry
	queue   string // the metric's label; empty while the metric isn't published
	n       int
}

func (g *gauge) open(m *status.Registry, queue string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.metrics, g.queue = m, queue
}

func (g *gauge) add(n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.n += n
	if g.queue != "" {
		g.metrics.Set(status.QueueDepth, float64(g.n), g.queue)
	}
}

// close removes the metric series.
func (g *gauge) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.queue != "" {
		g.metrics.Delete(status.QueueDepth, g.queue)
	}
	g.queue = ""
}
