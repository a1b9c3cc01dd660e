package syslogport

import (
	"bufio"
	"bytes"
	"errors"
	"log/slog"
	"net"
	"time"

	"testudo/internal/platform/lifecycle"
)

// acceptPause is the delay after an accept error such as "too many open files".
const acceptPause = 100 * time.Millisecond

func (p *Port) accept() {
	for {
		conn, err := p.tcp.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			p.failing.Fail(p.c.Log, slog.LevelError, "Can't accept syslog connections", slog.Any("err", err))
			if !lifecycle.Sleep(p.life, acceptPause) {
				return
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
			p.readLines(conn, origin(from))
		})
	}
}

// enter registers a connection. At the limit it evicts the oldest connection that
// hasn't sent anything, and returns false if there is none.
func (p *Port) enter(conn net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return false
	}
	if p.conns.Add(conn, p.c.Connections) {
		return true
	}
	p.tooMany.Add(1)
	limit := 2 * p.c.Connections // allow for evicted connections that are still closing
	if p.conns.Len() < limit {
		if silent, ok := p.conns.Evict(nil); ok {
			p.failing.Fail(p.c.Log, slog.LevelWarn, "Too many syslog connections; closed the oldest silent one", slog.Int("limit", p.c.Connections))
			p.drain(silent) // don't just close it: its first line may have arrived a moment ago
			return p.conns.Add(conn, limit)
		}
	}
	p.failing.Fail(p.c.Log, slog.LevelWarn, "Too many syslog connections; rejecting new ones", slog.Int("limit", p.c.Connections))
	return false
}

func (p *Port) leave(conn net.Conn) {
	_ = conn.Close()
	p.conns.Remove(conn)
}

// closeConns stops accepting and ends all connections.
func (p *Port) closeConns() {
	_ = p.tcp.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	for _, conn := range p.conns.All() {
		p.drain(conn)
	}
}

// drain shuts down the read side of a connection. On Linux, reads then return the data
// already received, followed by EOF. The deadline stops devices that keep sending.
func (p *Port) drain(conn net.Conn) {
	_ = conn.SetReadDeadline(time.Now().Add(p.c.StopTimeout + drainTime))
	_ = conn.(*net.TCPConn).CloseRead()
}

// readLines submits each line from conn. It drops an unterminated last line, which may
// be truncated.
func (p *Port) readLines(conn net.Conn, origin string) {
	r := bufio.NewReaderSize(conn, maxLine)
	_, _ = r.Peek(1) // wait for the first byte; the next read returns any error
	p.conns.MarkBusy(conn)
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
		out = appendEvent(out[:0], origin, bytes.TrimSuffix(line, []byte("\n")))
		p.submit(out)
	}
}
