// Package sdnotify reports to systemd that the service is ready or stopping. It
// does nothing if NOTIFY_SOCKET is not set.
package sdnotify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"testudo/internal/platform/unixsock"
)

// ErrAddress is returned when NOTIFY_SOCKET names no Unix socket.
var ErrAddress = errors.New("NOTIFY_SOCKET is neither an absolute path nor an abstract name")

// timeout limits how long a notification may block if systemd isn't reading its socket.
const timeout = time.Second

// Ready reports that the service has started.
func Ready() error { return send("READY=1") }

// Stopping reports that the service has begun to stop.
func Stopping() error { return send("STOPPING=1") }

func send(state string) error {
	address := os.Getenv("NOTIFY_SOCKET")
	if address == "" {
		return nil
	}
	if address[0] != '/' && address[0] != '@' {
		return fmt.Errorf("notify service manager: %w", ErrAddress)
	}
	if err := unixsock.SendDatagram(context.Background(), address, []byte(state), timeout); err != nil {
		return fmt.Errorf("notify service manager: %w", err)
	}
	return nil
}
