package unixsock

import (
	"cmp"
	"errors"
	"time"

	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/status"
)

var (
	// ErrInUse is returned when another process already listens at the path.
	ErrInUse = errors.New("another process answers at this socket")
	// ErrNotSocket is returned when the path exists and is not a socket. The file is
	// left alone.
	ErrNotSocket = errors.New("the path exists and is not a socket")
	// ErrForeign is returned when this user may not connect to the existing socket, and
	// so can't check whether it is stale.
	ErrForeign = errors.New("the socket belongs to another account")
	// ErrVanished is returned when a socket's file has been deleted.
	ErrVanished = errors.New("the socket's file is gone")
	// ErrPathTooLong is returned when the path does not fit into a socket address.
	ErrPathTooLong = errors.New("the path is too long for a socket")
	// ErrTooLong is returned when a message is longer than the limit.
	ErrTooLong = errors.New("message longer than the limit")
	// ErrCut is returned when the connection ends within a message.
	ErrCut = errors.New("the connection was closed in the middle of a message")
	// ErrClosed is returned when a client is used after Close or after a failure.
	ErrClosed = errors.New("connection closed")
)

// Limits bounds the memory and time that a peer can use. A zero field gets its value
// from DefaultLimits.
type Limits struct {
	Message     int           // maximum size of a received message body, in bytes
	Reply       int           // maximum size of a sent message body, in bytes
	Connections int           // maximum open connections; at the limit, a new connection evicts an idle one or is refused
	Silent      time.Duration // minimum idle time before a connection can be evicted for a new one
	Keep        int           // maximum buffer size, in bytes, that is kept between messages
	Idle        time.Duration // timeout between messages; 0 means none
	Read        time.Duration // timeout from the first byte of a message to its last
	Write       time.Duration // timeout for sending a message
	Grace       time.Duration // time that running requests get to finish at shutdown

	Descriptors *descriptors.Budget // may lower Connections if file descriptors are scarce; may be nil
	Share       descriptors.Size    // the socket's share of Descriptors
	Metrics     *status.Registry    // counts dropped messages; may be nil
}

// DefaultLimits returns limits for messages of up to 64 KiB.
func DefaultLimits() Limits {
	return Limits{
		Message:     64 << 10,
		Reply:       64 << 10,
		Connections: 1024,
		Silent:      10 * time.Second,
		Keep:        8 << 10,
		Read:        10 * time.Second,
		Write:       10 * time.Second,
		Grace:       5 * time.Second,
		Share:       descriptors.Small,
	}
}

func (l Limits) withDefaults() Limits {
	d := DefaultLimits()
	l.Message = cmp.Or(l.Message, d.Message)
	l.Reply = cmp.Or(l.Reply, d.Reply)
	l.Connections = cmp.Or(l.Connections, d.Connections)
	l.Silent = cmp.Or(l.Silent, d.Silent)
	l.Keep = cmp.Or(l.Keep, d.Keep)
	l.Read = cmp.Or(l.Read, d.Read)
	l.Write = cmp.Or(l.Write, d.Write)
	l.Grace = cmp.Or(l.Grace, d.Grace)
	l.Share = cmp.Or(l.Share, d.Share)
	return l
}
