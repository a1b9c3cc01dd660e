package syslogport

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"

	"testudo/internal/agents/link/eventqueue"
	"testudo/internal/platform/rawsock"
)

// read moves datagrams into the spool or the queue, so that the kernel doesn't drop them when the
// analysis engine can't keep up.
func (p *Port) read() {
	defer p.waiting.End()
	datagrams := rawsock.NewDatagrams(p.udp.UDPConn, maxLine)
	var out []byte
	for {
		datagram, err := datagrams.Next()
		if errors.Is(err, net.ErrClosed) || errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		if err != nil {
			p.failing.Fail(p.log, slog.LevelWarn, "Can't read from the syslog port", slog.Any("err", err))
			continue
		}
		from := datagrams.From()
		from, message, err := p.c.Proxy.Datagram(netip.AddrPortFrom(source(from), from.Port()), datagram)
		a := source(from)
		if err != nil || !p.isAllowed(a) {
			continue
		}
		out = appendEvent(appendOrigin(out[:0], a), message)
		switch p.waiting.Offer(p.spool, out) {
		case eventqueue.Spooled:
			p.messages.Add(1)
		case eventqueue.Full, eventqueue.OverShare:
			p.lose(QueueFull, a)
		case eventqueue.Queued:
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
