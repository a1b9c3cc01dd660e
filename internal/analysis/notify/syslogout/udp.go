package syslogout

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"golang.org/x/time/rate"

	"testudo/internal/analysis/notify/forward"
)

const (
	// perSecond limits the datagrams sent per second. UDP has no flow control, so a backlog
	// would otherwise overflow the server's buffer.
	perSecond = 20_000
	burst     = 100

	checkEvery = time.Second           // how often a sender checks that the server is listening
	checkTime  = 50 * time.Millisecond // how long that check waits for an ICMP error
	redialTime = 5 * time.Minute       // how often the server's name is resolved again
)

// datagrams sends messages to one server over UDP.
type datagrams struct {
	address string
	limit   *rate.Limiter

	conn             net.Conn // nil until the first alert and after an error
	dialled, checked time.Time
}

// write sends one message. Every checkEvery it also waits briefly for the ICMP error that a
// host sends if no server is listening. It returns that error, so that alerts are retried
// instead of lost while the server is down.
func (s *datagrams) write(ctx context.Context, message []byte) (err error) {
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	if err := s.limit.Wait(ctx); err != nil {
		return err
	}
	if s.conn == nil || time.Since(s.dialled) > redialTime {
		s.close()
		if s.conn, err = new(net.Dialer).DialContext(ctx, "udp", s.address); err != nil {
			return err
		}
		s.dialled, s.checked = time.Now(), time.Time{}
	}
	forward.MarkSending(ctx)
	if _, err := s.conn.Write(message); err != nil || time.Since(s.checked) < checkEvery {
		return err
	}
	s.checked = time.Now()
	if err := s.conn.SetReadDeadline(s.checked.Add(checkTime)); err != nil {
		return err
	}
	if _, err := s.conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	return nil
}

func (s *datagrams) close() {
	if s.conn != nil {
		_ = s.conn.Close() // a UDP socket has nothing to flush
	}
	s.conn = nil
}
