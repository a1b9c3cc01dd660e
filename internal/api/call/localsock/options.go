package localsock

import (
	"io/fs"
	"log/slog"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/status"
)

// Options configures a Server. Zero values select the defaults.
type Options struct {
	Path string      // path of the socket, normally queue/cluster/c-internal.sock
	Mode fs.FileMode // permissions of the socket; default 0660

	Connections  int           // maximum number of open connections, up to 524,288; default 1024
	Requests     int           // maximum number of unfinished requests per client; default 16
	MessageBytes int64         // size limit of a request, and of data uploaded in chunks; default 32 MiB
	MessageTime  time.Duration // timeout for reading or writing one frame; default 10 s
	ReplyTime    time.Duration // timeout for a client's reply to our request; default 20 s
	Idle         time.Duration // a client that is idle for this long is closed; default 2 min
	Silent       time.Duration // a client idle for this long may be evicted for a new one; default 10 s

	Log     *slog.Logger
	Metrics *status.Registry

	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
}

func (o Options) withDefaults() Options {
	orDefault(&o.Mode, 0o660)
	orDefault(&o.Connections, 1024)
	orDefault(&o.Requests, 16)
	orDefault(&o.MessageBytes, 32<<20)
	orDefault(&o.MessageTime, 10*time.Second)
	orDefault(&o.ReplyTime, 20*time.Second)
	orDefault(&o.Idle, 2*time.Minute)
	orDefault(&o.Silent, 10*time.Second)
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	o.Connections = min(o.Connections, idSpace/2)
	return o
}

func orDefault[T comparable](v *T, d T) {
	var zero T
	if *v == zero {
		*v = d
	}
}

// limits returns the limits for the server's connections.
func (o Options) limits() limits {
	return limits{
		wire:    wire.Limits{FrameBytes: int(min(wire.Chunk, o.MessageBytes)), DividedMessages: 2, DividedBytes: o.MessageBytes, DividedAge: o.Idle},
		strings: session.Limits{Strings: 4, StringBytes: o.MessageBytes, StringAge: o.Idle},
		frame:   o.MessageTime, reply: o.ReplyTime,
	}
}
