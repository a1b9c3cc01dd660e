package registrar

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// socketMode lets the socket's owner and group connect to it.
const socketMode = 0o660

// SocketConfig configures the server of the local socket.
type SocketConfig struct {
	Path        string // where to create the socket
	Answer      func(ctx context.Context, message []byte) []byte
	ReadTime    time.Duration // time for a client to send its request; default 1 s
	Connections int           // maximum number of open connections; default 1024
	Log         *slog.Logger

	Descriptors *descriptors.Budget // may lower Connections if file descriptors are scarce; may be nil
	Metrics     *status.Registry    // may be nil
}

// Socket is the server of the local socket.
type Socket struct {
	cfg SocketConfig
	ln  *unixsock.Listener
	*unixsock.Server
}

// Listen creates the socket. It fails if another process is serving that path.
func Listen(cfg SocketConfig) (*Socket, error) {
	cfg.ReadTime = cmp.Or(cfg.ReadTime, time.Second)
	cfg.Log = logging.OrDiscard(cfg.Log)
	ln, err := unixsock.Listen(cfg.Path, socketMode)
	if err != nil {
		return nil, err
	}
	limits := unixsock.Limits{
		Message: enrolment.MaxMessage, Connections: cfg.Connections, Silent: cfg.ReadTime,
		Idle: cfg.ReadTime, Read: cfg.ReadTime, Descriptors: cfg.Descriptors, Metrics: cfg.Metrics,
	}
	return &Socket{
		cfg: cfg, ln: ln,
		Server: unixsock.NewServer(unixsock.LengthPrefix(), limits, cfg.Log.With(logging.Task("Enrolment"))),
	}, nil
}

// Named returns the listening socket.
func (s *Socket) Named() unixsock.Named { return s.ln }

// Close closes a socket on which Serve was never called.
func (s *Socket) Close() error { return s.ln.Close() }

// Serve answers one request per connection until ctx ends, and then removes the socket.
func (s *Socket) Serve(ctx context.Context) error {
	return s.Server.Serve(ctx, s.ln, func(ctx context.Context, conn *unixsock.Conn, request []byte) []byte {
		conn.Hangup()
		return s.cfg.Answer(ctx, request)
	})
}
