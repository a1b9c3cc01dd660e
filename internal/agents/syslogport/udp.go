package syslogport

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
)

// read moves datagrams into the queue, so that the kernel doesn't drop them when the
// analysis engine can't keep up.
func (p *Port) read() {
	defer p.waiting.End()
	buffer := make([]byte, maxLine)
	var out []byte
	full := false
	for {
		n, from, err := p.udp.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) || errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		if err != nil {
			p.failing.Fail(p.c.Log, slog.LevelWarn, "Can't read from the syslog port", slog.Any("err", err))
			continue
		}
		a := source(from)
		if !p.isAllowed(a) {
			continue
		}
		out = appendEvent(out[:0], origin(a), bytes.TrimSuffix(buffer[:n], []byte("\n")))
		if p.waiting.Push(out) {
			continue
		}
		p.lost[QueueFull].Add(1)
		if !full {
			full = true
			p.c.Log.Warn(fmt.Sprintf("Message queue is full (%d). Events may be lost.", p.waiting.Len()), slog.String("protocol", "syslog"))
		}
	}
}

// submitWaiting passes queued messages to the analysis engine until the queue is closed
// and empty.
func (p *Port) submitWaiting() {
	var message []byte
	for ok := true; ok; {
		if message, ok = p.waiting.Next(message[:0]); ok {
			p.submit(message)
		}
	}
}
