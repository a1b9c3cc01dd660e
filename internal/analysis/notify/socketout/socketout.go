// Package socketout sends alerts to the Unix sockets that <forward_to> names
// (docs/reference/notifications.md#sockets).
package socketout

import (
	"context"
	"errors"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/unixsock"
)

// writeTime is the timeout for writing one alert to the socket.
const writeTime = 10 * time.Second

// Destination returns the destination for a socket below the directory home.
func Destination(c config.SocketOutput, home string) forward.Destination {
	s := &sender{unixsock.OneWayClient{Path: filepath.Join(home, c.Path), Stream: c.Stream}}
	return forward.Destination{
		Name: "socket " + c.Name, Source: forward.JSON, Settings: c.Path, Send: s.send, Close: s.close,
		Answer:    func() string { return "written to the socket, which gives no answer" },
		WantsRule: func(int, int, bool) bool { return true }, Wants: func(*forward.Alert) bool { return true },
	}
}

// sender writes alerts to one socket.
type sender struct{ socket unixsock.OneWayClient }

// send writes the alert's JSON object. Like Wazuh, it adds no separator.
func (s *sender) send(ctx context.Context, alerts []*forward.Alert) error {
	err := s.socket.Send(ctx, []byte(alerts[0].Record), writeTime)
	if err == nil {
		return nil
	}
	s.close()
	if errors.Is(err, syscall.EMSGSIZE) {
		return forward.Rejected(err)
	}
	return forward.Unavailable(err, 0)
}

func (s *sender) close() {
	_ = s.socket.Close() // a Unix socket has nothing to flush
}
