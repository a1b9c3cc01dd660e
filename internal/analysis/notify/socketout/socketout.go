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
	socket := &unixsock.OneWayClient{Path: filepath.Join(home, c.Path), Stream: c.Stream}
	return forward.Destination{
		Name: "socket " + c.Name, Source: forward.JSON, Settings: c.Path, Config: c,
		Send:      func(ctx context.Context, alerts []*forward.Alert) error { return send(ctx, socket, alerts[0]) },
		Close:     func() { _ = socket.Close() }, // a Unix socket has nothing to flush
		Answer:    func() string { return "written to the socket, which gives no answer" },
		WantsRule: func(int, int, bool) bool { return true }, Wants: func(*forward.Alert) bool { return true },
	}
}

// send writes the alert's JSON object. Like Wazuh, it adds no separator. It shortens an
// alert that the kernel refuses as too long for a datagram.
func send(ctx context.Context, socket *unixsock.OneWayClient, a *forward.Alert) error {
	message := a.JSON(math.MaxInt)
	forward.MarkSending(ctx)
	err := socket.Send(ctx, message, writeTime)
	for limit := len(message) * 3 / 4; errors.Is(err, syscall.EMSGSIZE) && limit >= minSize; limit = limit * 3 / 4 {
		err = socket.Send(ctx, a.JSON(limit), writeTime)
	}
	if err != nil {
		_ = socket.Close() // the next attempt reconnects
		return forward.Unavailable(err, 0)
	}
	return nil
}
