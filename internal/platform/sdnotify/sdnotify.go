// Package sdnotify reports to systemd that the service is ready or stopping, and stores files
// for its next process. It does nothing if NOTIFY_SOCKET is not set.
package sdnotify

import (
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// ErrAddress is returned when NOTIFY_SOCKET names no Unix socket.
var ErrAddress = errors.New("NOTIFY_SOCKET is neither an absolute path nor an abstract name")

// timeout limits how long a notification may block if systemd isn't reading its socket.
const timeout = time.Second

// Ready reports that the service has started.
func Ready() error { return send("READY=1", nil) }

// Stopping reports that the service has begun to stop.
func Stopping() error { return send("STOPPING=1", nil) }

func send(state string, control []byte) error {
	address := os.Getenv("NOTIFY_SOCKET")
	if address == "" {
		return nil
	}
	if address[0] != '/' && address[0] != '@' {
		return fmt.Errorf("notify service manager: %w", ErrAddress)
	}
	if err := sendDatagram(address, state, control); err != nil {
		return fmt.Errorf("notify service manager: %w", err)
	}
	return nil
}

// sendDatagram avoids package net, which sends no control message on a connected datagram socket.
func sendDatagram(address, text string, control []byte) error {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	limit := unix.NsecToTimeval(int64(timeout))
	if err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_SNDTIMEO, &limit); err != nil {
		return err
	}
	for {
		err := unix.Sendmsg(fd, []byte(text), control, &unix.SockaddrUnix{Name: address}, 0)
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
