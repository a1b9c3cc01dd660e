// Package sdnotify reports to systemd that the service is ready or stopping. It
// does nothing if NOTIFY_SOCKET is not set.
package sdnotify

import (
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// ErrAddress is returned when NOTIFY_SOCKET names no Unix socket.
var ErrAddress = errors.New("NOTIFY_SOCKET is neither an absolute path nor an abstract name")

// timeout limits how long a notification may block if systemd isn't reading its socket.
const timeout = time.Second

// Ready reports that the service has started.
func Ready() error { return send("READY=1") }

// Stopping reports that the service has begun to stop.
func Stopping() error { return send("STOPPING=1") }

func send(state string) (err error) {
	address := os.Getenv("NOTIFY_SOCKET")
	if address == "" {
		return nil
	}
	if address[0] != '/' && address[0] != '@' {
		return fmt.Errorf("notify service manager: %w", ErrAddress)
	}
	conn, err := net.DialTimeout("unixgram", address, timeout) //nolint:gosec // the service manager says where it listens
	if err != nil {
		return fmt.Errorf("notify service manager: %w", err)
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if err := conn.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return fmt.Errorf("notify service manager: %w", err)
	}
	if _, err := conn.Write([]byte(state)); err != nil {
		return fmt.Errorf("notify service manager: %w", err)
	}
	return nil
}
