package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"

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

// serveQueue reads messages from the queue socket until ctx ends, and then drains it. It
// waits for room in the spool until draining ends.
func (s *Service) serveQueue(ctx, draining context.Context) error {
	if limit := datagramLimit(); limit > 0 && limit < fewDatagrams {
		s.log.Info(fmt.Sprintf("Linux lets only %d events wait at queue/sockets/queue. Local programs can send faster if net.unix.max_dgram_qlen is 512 before the node starts.", limit))
	}
	return s.queue.Serve(ctx, func(socket *net.UnixConn) error { return s.readQueue(ctx, draining, socket) })
}

// readQueue reads messages until the socket's read deadline passes, which is the signal
// to stop. It then reads whatever is still queued in the socket.
func (s *Service) readQueue(ctx, draining context.Context, socket *net.UnixConn) error {
	r, err := newReceiver(socket)
	if err != nil {
		return err
	}
	for {
		messages, err := r.receive(true)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if err != nil {
			return fmt.Errorf("read from %s: %w", layout.EventSocket, err)
		}
		if s.receive(draining, messages); len(messages) > 0 {
			_ = s.spool.Pace(ctx, messages[len(messages)-1]) // after an error, the next read ends the loop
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
		s.receive(draining, messages)
	}
}

// receive stores messages in the spool. It blocks while that is full, which in turn blocks the
// socket's senders. Messages are lost only if the spool is still full when ctx ends.
func (s *Service) receive(ctx context.Context, messages [][]byte) {
	for _, m := range messages {
		if len(m) > maxMessage && m[maxMessage] != 0 {
			s.noteDropped(slog.LevelWarn, "event too long", "An event at queue/sockets/queue is longer than 64 KiB, and was cut.", string(m[:1<<10]))
		}
		if s.spool.Add(ctx, m[:min(len(m), maxMessage)]) != nil {
			s.noteDropped(slog.LevelWarn, "node stopping", "The node is stopping while the spool is full; events are lost.", string(m[:min(len(m), 1<<10)]))
		}
	}
}
