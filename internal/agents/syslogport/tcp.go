package syslogport

import (
	"bufio"
	"bytes"
	"errors"
	"log/slog"
	"net"
	"slices"
	"time"
)

// acceptPause follows an error such as "too many open files".
const acceptPause = 100 * time.Millisecond

func (p *Port) accept() {
	for {
		conn, err := p.tcp.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			p.failing.Fail(p.c.Log, slog.LevelError, "Can't accept syslog connections", slog.Any("err", err))
			select {
			case <-p.life.Done():
				return
			case <-time.After(acceptPause):
			}
			continue
		}
		from := source(conn.RemoteAddr().(*net.TCPAddr).AddrPort())
		if !p.isAllowed(from) || !p.enter(conn) {
			_ = conn.Close()
			continue
		}
		p.tasks.Go(func() {
			defer p.leave(conn)
			p.lines(conn, origin(from))
		})
	}
}

// enter adds a connection if there is room, or if a silent one can make room.
func (p *Port) enter(conn net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return false
	}
	if len(p.conns) >= p.c.Connections {
		p.tooMany.Add(1)
		if len(p.silent) == 0 || len(p.conns) >= 2*p.c.Connections { // drained connections take a moment to end
			p.failing.Fail(p.c.Log, slog.LevelWarn, "Too many syslog connections; further ones are closed", slog.Int("limit", p.c.Connections))
			return false
		}
		p.failing.Fail(p.c.Log, slog.LevelWarn, "Too many syslog connections; closed the oldest silent one", slog.Int("limit", p.c.Connections))
		p.drain(p.silent[0]) // its first line may just have arrived
		p.silent = slices.Delete(p.silent, 0, 1)
	}
	p.conns[conn] = struct{}{}
	p.silent = append(p.silent, conn)
	return true
}

// protect keeps a connection from being closed for a newer one.
func (p *Port) protect(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.silent = slices.DeleteFunc(p.silent, func(c net.Conn) bool { return c == conn })
}

func (p *Port) leave(conn net.Conn) {
	_ = conn.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, conn)
}

// closeConns stops accepting and ends all connections.
func (p *Port) closeConns() {
	_ = p.tcp.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	for conn := range p.conns {
		p.drain(conn)
	}
}

// drain ends a connection. Linux lets us read what has arrived before CloseRead, and
// reports the end of the stream then. The deadline is for devices that go on sending.
func (p *Port) drain(conn net.Conn) {
	_ = conn.SetReadDeadline(time.Now().Add(p.c.StopTimeout + drainTime))
	_ = conn.(*net.TCPConn).CloseRead()
}

// lines submits each line of a connection. A last line without end may be cut off, and
// doesn't count.
func (p *Port) lines(conn net.Conn, origin string) {
	r := bufio.NewReaderSize(conn, maxLine)
	_, _ = r.Peek(1) // the next read fails, too
	p.protect(conn)
	var out []byte
	for {
		line, err := r.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			p.lost[TooLong].Add(1)
			for errors.Is(err, bufio.ErrBufferFull) {
				_, err = r.ReadSlice('\n')
			}
			if err == nil {
				continue
			}
		}
		if err != nil {
			return
		}
		out = event(out[:0], origin, bytes.TrimSuffix(line, []byte("\n")))
		p.submit(out)
	}
}
