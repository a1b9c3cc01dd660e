// Package socketout sends alerts to the Unix sockets that <forward_to> names
// (docs/reference/notifications.md#sockets).
package socketout

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/unixsock"
)

const (
	writeTime = 10 * time.Second // timeout for writing one alert to the socket
	minSize   = 1024             // every system takes a datagram of this length
)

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

// send writes the alert's JSON object. Like Wazuh, it adds no separator. It shortens an
// alert that the kernel refuses as too long for a datagram.
func (s *sender) send(ctx context.Context, alerts []*forward.Alert) error {
	message := alerts[0].JSON(math.MaxInt)
	err := s.socket.Send(ctx, message, writeTime)
	for limit := len(message) * 3 / 4; errors.Is(err, syscall.EMSGSIZE) && limit >= minSize; limit = limit * 3 / 4 {
		err = s.socket.Send(ctx, alerts[0].JSON(limit), writeTime)
	}
	if err != nil {
		s.close()
		return forward.Unavailable(err, 0)
	}
	return nil
}

func (s *sender) close() {
	_ = s.socket.Close() // a Unix socket has nothing to flush
}
