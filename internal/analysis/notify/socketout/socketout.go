// Package socketout sends alerts to the Unix sockets that <forward_to> names
// (docs/notifications.md#sockets).
package socketout

import (
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
)

// writeTime is how long a receiver may keep an alert waiting.
const writeTime = 10 * time.Second

// Destination returns the destination for a socket below the directory home.
func Destination(c config.SocketOutput, home string) forward.Destination {
	s := &sender{network: "unixgram", path: filepath.Join(home, c.Path)}
	if c.Stream {
		s.network = "unix"
	}
	return forward.Destination{
		Name: "socket " + c.Name, Source: forward.JSON, Settings: c.Path, Send: s.send, Close: s.close,
		WantsRule: func(int, int, bool) bool { return true }, Wants: func(*forward.Alert) bool { return true },
	}
}

// sender writes alerts to one socket.
type sender struct {
	network, path string
	conn          net.Conn // nil until the first alert and after an error
}

// send writes the alert's JSON object. Like Wazuh, it adds no separator.
func (s *sender) send(ctx context.Context, alerts []*forward.Alert) error {
	err := s.write(ctx, alerts[0].Record)
	if err == nil {
		return nil
	}
	s.close()
	if errors.Is(err, syscall.EMSGSIZE) {
		return forward.Rejected(err)
	}
	return forward.Unavailable(err, 0)
}

func (s *sender) write(ctx context.Context, record string) (err error) {
	if s.conn == nil {
		if s.conn, err = new(net.Dialer).DialContext(ctx, s.network, s.path); err != nil {
			return err
		}
	}
	conn := s.conn
	if err := conn.SetWriteDeadline(time.Now().Add(writeTime)); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // ends a blocked write
	_, err = io.WriteString(conn, record)
	return err
}

func (s *sender) close() {
	if s.conn != nil {
		_ = s.conn.Close() // a Unix socket has nothing to flush
	}
	s.conn = nil
}
