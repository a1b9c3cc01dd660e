package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"testudo/internal/installation/layout"
)

// maxMessage is the maximum size of a datagram in bytes. A receiver reads one extra byte to
// detect oversized datagrams.
const maxMessage = 64 << 10

// fewDatagrams is the smallest socket queue length that performs well. With a shorter
// queue, context switches between sender and reader halve the throughput.
const fewDatagrams = 128

// batchSize is the maximum number of datagrams read by one system call.
const batchSize = 32

// busyTime is how long the socket is considered busy after a read has returned a full
// batch (batchSize datagrams).
const busyTime = 100 * time.Millisecond

// serveQueue reads messages from the queue socket until ctx ends, and then drains it.
func (s *Service) serveQueue(ctx context.Context) error {
	if limit := datagramLimit(); limit > 0 && limit < fewDatagrams {
		s.log.Info(fmt.Sprintf("Linux lets only %d events wait at queue/sockets/queue. Local programs can send faster if net.unix.max_dgram_qlen is 512 before the node starts.", limit))
	}
	return s.queue.Serve(ctx, func(socket *net.UnixConn) error { return s.readQueue(ctx, socket) })
}

// readQueue reads messages until the socket's read deadline passes, which is the signal
// to stop. It then reads whatever is still queued in the socket.
func (s *Service) readQueue(ctx context.Context, socket *net.UnixConn) error {
	r, err := newReceiver(socket)
	if err != nil {
		return err
	}
	var backlog time.Time // time of the last read that returned a full batch
	for {
		messages, err := r.receive(true)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if err != nil {
			return fmt.Errorf("read from %s: %w", layout.EventSocket, err)
		}
		if len(messages) == batchSize {
			backlog = time.Now()
		}
		if err := s.receive(ctx, messages, time.Since(backlog) < busyTime); err != nil {
			return err
		}
	}
	for {
		messages, err := r.receive(false)
		if err != nil {
			return fmt.Errorf("drain queue/sockets/queue: %w", err)
		}
		if len(messages) == 0 {
			return nil
		}
		if err := s.receive(ctx, messages, true); err != nil {
			return err
		}
	}
}

// receive passes messages to the workers. It blocks while they are behind, which in
// turn blocks the socket's senders.
//
// If a worker is idle, receive analyses that worker's messages itself, which is cheaper
// than waking it for a few datagrams. It doesn't take this shortcut if:
//   - the analysis could block, because there is an EPS limit or a module message
//     (which may query a database);
//   - the socket is busy, so that all processors are needed.
func (s *Service) receive(ctx context.Context, messages [][]byte, busy bool) error {
	now, help := time.Now(), s.limit == nil && !busy
	for _, m := range messages {
		if len(m) > maxMessage && m[maxMessage] != 0 {
			s.noteDropped(slog.LevelWarn, "event too long", "An event at queue/sockets/queue is longer than 64 KiB, and was cut.", string(m[:1<<10]))
		}
		m = m[:min(len(m), maxMessage)]
		// Ignore cancellation: messages that have arrived are analysed even during
		// shutdown.
		if err := s.workerFor(m).inbox.put(context.WithoutCancel(ctx), m, now); err != nil {
			return err
		}
		help = help && len(m) > 0 && !kinds[m[0]].isModule
	}
	for _, w := range s.workers {
		if help {
			w.help(ctx)
		} else {
			w.inbox.wake()
		}
	}
	return nil
}
