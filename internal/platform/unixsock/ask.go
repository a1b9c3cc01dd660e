package unixsock

import (
	"context"
	"errors"
	"io/fs"
	"syscall"
)

// DialError is the error of Ask, Probe and PeerAt when they can't connect.
type DialError struct{ Err error }

func (e *DialError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *DialError) Unwrap() error { return e.Err }

// IsDialError reports whether err is or wraps a *DialError.
func IsDialError(err error) bool {
	_, ok := errors.AsType[*DialError](err)
	return ok
}

// IsUnserved reports whether a connection failed because the socket doesn't exist or no
// process listens on it.
func IsUnserved(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ENOTDIR)
}

// Ask sends one length-prefixed request on a new connection and returns the reply. Use
// it for daemons that accept only one request per connection.
func Ask(ctx context.Context, path string, limits Limits, request []byte) ([]byte, error) {
	c, err := Dial(ctx, path, LengthPrefix(), limits)
	if err != nil {
		return nil, &DialError{err}
	}
	defer c.Close()
	return c.Call(ctx, request)
}

// Probe connects to a socket and hangs up. It returns a *DialError if that fails.
func Probe(ctx context.Context, path string) error {
	c, err := Dial(ctx, path, LengthPrefix(), Limits{})
	if err != nil {
		return &DialError{err}
	}
	return c.Close()
}

// PeerAt returns the credentials of the process that serves a socket. It connects but
// sends nothing.
func PeerAt(ctx context.Context, path string) (Credentials, error) {
	c, err := Dial(ctx, path, LengthPrefix(), Limits{})
	if err != nil {
		return Credentials{}, &DialError{err}
	}
	defer c.Close()
	return PeerOf(c.conn)
}
