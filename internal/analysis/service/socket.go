package service

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// maxMessage is the maximum size of a datagram in bytes.
const maxMessage = 64 << 10

// fewDatagrams is the socket queue length below which context switches between sender
// and reader halve the throughput.
const fewDatagrams = 128

// batchSize is the maximum number of datagrams read by one system call.
const batchSize = 32

// busyTime is how long the socket counts as busy after a read of batchSize datagrams.
const busyTime = 100 * time.Millisecond

// serveQueue reads messages from the queue socket until ctx ends, and then drains it.
func (s *Service) serveQueue(ctx context.Context) error {
	if limit := datagramLimit(); limit > 0 && limit < fewDatagrams {
		s.log.Info(fmt.Sprintf("Linux lets only %d events wait at queue/sockets/queue. Local programs can send faster if net.unix.max_dgram_qlen is 512 before the node starts.", limit))
	}
	return s.queue.Serve(ctx, func(socket *net.UnixConn) error { return s.readQueue(ctx, socket) })
}

// readQueue reads messages until the socket's read deadline is set to stop it, and then
// drains the socket.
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
			return fmt.Errorf("read from %s: %w", "queue/sockets/queue", err)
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
// If a worker is idle, receive analyses its log lines directly, because that is cheaper
// than waking it for the few datagrams that the kernel queues. It leaves the work to
// the workers if that could block (module messages may query a database, and the EPS
// limit may apply), or if the socket is busy and all processors are needed.
func (s *Service) receive(ctx context.Context, messages [][]byte, busy bool) error {
	now, help := time.Now(), s.limit == nil && !busy
	for _, m := range messages {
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
