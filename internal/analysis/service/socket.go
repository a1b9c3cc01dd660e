package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"testudo/internal/analysis/spool"
	"testudo/internal/installation/layout"
)

// fewDatagrams is the smallest socket queue length that performs well. With a shorter
// queue, context switches between sender and reader halve the throughput.
const fewDatagrams = 128

// datagramLimit returns how many datagrams Linux queues on a new Unix socket, or 0 if that is
// unknown.
func datagramLimit() int {
	text, _ := os.ReadFile("/proc/sys/net/unix/max_dgram_qlen")
	limit, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return limit
}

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
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	var result error
	receive := func(fd uintptr) bool {
		result = s.spool.Receive(fd)
		return !errors.Is(result, syscall.EAGAIN)
	}
	for err == nil && result == nil {
		if err = s.spool.StoreReceived(ctx, draining, s.reportDatagram); err == nil {
			err = raw.Read(receive)
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = raw.Control(func(fd uintptr) { receive(fd) }) // unlike Read, it works after the deadline
		}
	}
	if err = cmp.Or(err, result); !errors.Is(err, syscall.EAGAIN) {
		return fmt.Errorf("read from %s: %w", layout.EventSocket, err)
	}
	return nil
}

// reportDatagram logs an event from the queue socket that is cut or lost.
func (s *Service) reportDatagram(message []byte, err error) {
	start := string(message[:min(len(message), 1<<10)])
	if errors.Is(err, spool.ErrCut) {
		s.noteDropped(slog.LevelWarn, dropTooLong, "An event at queue/sockets/queue is longer than 64 KiB, and was cut.", start)
	} else {
		s.noteDropped(slog.LevelWarn, dropStopping, "The node is stopping while the spool is full; events are lost.", start)
	}
}
