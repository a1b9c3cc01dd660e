package service

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// maxMessage is the longest datagram, in bytes.
const maxMessage = 64 << 10

// fewDatagrams is the number of waiting datagrams below which sender and reader
// change places so often that it costs half of the speed.
const fewDatagrams = 128

// batchSize is how many datagrams one system call reads at most.
const batchSize = 32

// busyTime is how long the socket counts as busy after a read of batchSize datagrams.
const busyTime = 100 * time.Millisecond

// serveQueue reads messages from the input socket until ctx ends, then what was
// sent before.
func (s *Service) serveQueue(ctx context.Context) error {
	if limit := datagramLimit(); limit > 0 && limit < fewDatagrams {
		s.log.Info(fmt.Sprintf("Linux lets only %d events wait at queue/sockets/queue. Local programs can send faster if net.unix.max_dgram_qlen is 512 before the node starts.", limit))
	}
	return s.queue.Serve(ctx, func(socket *net.UnixConn) error { return s.readQueue(ctx, socket) })
}

// readQueue reads messages until the socket is retired and empty.
func (s *Service) readQueue(ctx context.Context, socket *net.UnixConn) error {
	r, err := newReceiver(socket)
	if err != nil {
		return err
	}
	var backlog time.Time // when a read last left messages behind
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
			return fmt.Errorf("empty queue/sockets/queue: %w", err)
		}
		if len(messages) == 0 {
			return nil
		}
		if err := s.receive(ctx, messages, true); err != nil {
			return err
		}
	}
}

// receive hands messages to the workers. It waits while they are behind, and with it
// everybody who sends to the socket.
//
// It analyses log lines itself where the worker is idle: to wake the worker for the
// few datagrams that the system lets wait costs more. Modules may wait for a
// database, and the limit of events a second holds its caller back, so then messages
// always go to the worker. They also do if the socket is busy: all processors are
// needed then.
func (s *Service) receive(ctx context.Context, messages [][]byte, busy bool) error {
	now, help := time.Now(), s.limit == nil && !busy
	for _, m := range messages {
		// The messages are not ctx's: those that arrived are analysed after its end.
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
