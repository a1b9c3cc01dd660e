package member

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// connectionText describes a connection's error, using Wazuh's wording where there is
// one: for example, a message that can't be decrypted is error 3025. The text contains
// no port number and no data from the peer, so that the log can recognise repeats of
// the same error.
func connectionText(err error) string {
	var refused *wire.RefusedError
	var system syscall.Errno
	switch {
	case errors.As(err, &refused) && refused.Reason == wire.ReasonToken:
		return errcode.New(errcode.Decrypt, nil).Error()
	case errors.As(err, &refused):
		return "frame refused: " + refused.Reason
	case errors.Is(err, session.ErrNoHello):
		return session.ErrNoHello.Error()
	case errors.Is(err, io.EOF):
		return "the connection was closed"
	case errors.Is(err, io.ErrUnexpectedEOF):
		return "the connection was closed in the middle of a frame"
	case errors.As(err, &system):
		return system.Error()
	}
	return logging.Quote(err.Error())
}

// dialLine returns the log line for a failed connection attempt. As in Wazuh, it gives
// no reason for a refused connection.
func dialLine(err error, again time.Duration) string {
	why := ""
	if !errors.Is(err, syscall.ECONNREFUSED) {
		why = ": " + dialText(err)
	}
	return fmt.Sprintf("Could not connect to master%s. Trying again in %.0f seconds.", why, again.Seconds())
}

// dialText describes a failed connection attempt. The same cause always gives the same
// text.
func dialText(err error) string {
	var name *net.DNSError
	var network net.Error
	var system syscall.Errno
	switch {
	case errors.As(err, &name) && name.IsNotFound:
		return "no such host: " + logging.Quote(name.Name)
	case errors.As(err, &name):
		return "the DNS server does not answer for " + logging.Quote(name.Name)
	case errors.As(err, &network) && network.Timeout():
		return "no answer in time"
	case errors.As(err, &system):
		return system.Error()
	}
	return logging.Quote(err.Error())
}

// isClosed reports whether err means that the peer closed or reset the connection.
func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
