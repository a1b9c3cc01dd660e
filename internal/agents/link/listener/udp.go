package listener

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/agents/link/eventqueue"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/rawsock"
)

// udpBuffer is the requested size of the kernel's receive buffer.
const udpBuffer = 4 << 20

// maxWaitingBytes limits the total size of queued UDP events.
const maxWaitingBytes = 64 << 20

// udpServer is the UDP side of the port. UDP has no flow control, so events are queued,
// and dropped when the queue is full.
type udpServer struct {
	l       *Listener
	conn    *handover.UDPConn
	done    chan struct{} // closed when read returns
	waiting *eventqueue.Queue
	text    []byte // reusable buffer for decrypted messages
}

func newUDPServer(l *Listener, conn *handover.UDPConn) *udpServer {
	_ = conn.SetReadBuffer(udpBuffer) // the kernel may grant less
	return &udpServer{
		l:       l,
		conn:    conn,
		done:    make(chan struct{}),
		waiting: eventqueue.NewQueue(l.c.QueueSize, gctune.Fit(maxWaitingBytes)),
	}
}

// read handles datagrams until the socket is closed.
func (d *udpServer) read() {
	defer close(d.done)
	defer d.waiting.End()
	datagrams := rawsock.NewDatagrams(d.conn.UDPConn, envelope.MaxSize+1)
	for {
		wire, err := datagrams.Next()
		if errors.Is(err, net.ErrClosed) || errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		if err != nil {
			d.l.failing.Fail(d.l.log, slog.LevelWarn, "Can't read from the UDP port", slog.Any("err", err))
			continue
		}
		d.l.count.receivedBytes.Add(uint64(len(wire)))
		d.handleMessage(wire, datagrams.From())
	}
}

// handleMessage handles a datagram. Replies go to the address from, which may be that of a
// load balancer.
func (d *udpServer) handleMessage(wire []byte, from netip.AddrPort) {
	defer d.l.recoverPanic(from)
	client, wire, err := d.l.c.Proxy.Datagram(from, wire)
	if err != nil {
		return
	}
	if bytes.HasPrefix(wire, []byte(envelope.Ping)) {
		d.l.count.pings.Add(1)
		if !d.l.admission.isClosed() { // a ping is a health check
			_ = d.l.writeUDP([]byte(envelope.Pong), from)
		}
		return
	}
	var s sender
	m, err := d.l.authenticate(&d.text, &s, client.Addr(), wire)
	if err == nil {
		err = d.l.admit(&s, nil, from, time.Now(), m)
	}
	if err != nil {
		d.l.requestKey(err)
		d.l.refuse(err, client, 0)
		d.l.noteAttempt(err, wire, client.Addr(), true)
		return
	}
	if text, ok := m.IsControl(); ok {
		d.l.control(&s, nil, from, text)
		return
	}
	if event := d.l.formatEvent(&s, client, m.Text); event != nil {
		d.push(*event)
		eventBuffers.Put(event)
	}
}

func (d *udpServer) push(event []byte) {
	var line string
	switch d.waiting.Offer(d.l.spool, event) {
	case eventqueue.Spooled, eventqueue.Queued:
		return
	case eventqueue.Full:
		line = fmt.Sprintf("Message queue is full (%d). Events may be lost.", d.waiting.Len())
	case eventqueue.OverShare:
		line = "An agent has used up its share of the spool; its events are lost. Switch it to TCP."
	}
	d.l.countLost(QueueFull, 1)
	d.l.dropped.Note(slog.LevelWarn, dropQueueFull, senderOf(event), line, slog.String("protocol", "udp"))
}

// submit passes queued events to the analysis engine until the socket is closed and the
// queue is empty.
func (d *udpServer) submit() {
	var event []byte
	for ok := true; ok; {
		if event, ok = d.waiting.Next(event[:0]); !ok {
			return
		}
		for !d.l.submit(event) {
			if d.l.life.Err() != nil {
				d.l.noteStopped(event, 1) // report each queued event separately, so that its sender is logged
				break
			}
		}
	}
}

// writeUDP sends a datagram.
func (l *Listener) writeUDP(b []byte, to netip.AddrPort) error {
	n, err := l.udp.conn.WriteToUDPAddrPort(b, to)
	l.count.sentBytes.Add(uint64(n))
	return err
}
