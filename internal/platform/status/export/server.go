package export

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"testudo/internal/platform/status"
)

const (
	// MaxConns is the default of Server.Conns.
	MaxConns = 64
	// shutdownGrace is how long a stopping server waits for requests in progress.
	shutdownGrace = 2 * time.Second
)

// Server serves the state of a process over HTTP: /metrics for Prometheus, /healthz and
// /readyz for supervisors, and /status for tools. It is read-only and has no authentication.
// All fields are optional.
type Server struct {
	Registry *status.Registry // source of /metrics and /status
	Health   *status.Board    // source of the conditions in /healthz and /readyz
	Ready    func() bool      // nil means always ready
	Checks   *Checks          // records the requests for /readyz
	Election func() any       // returns the election state to show in /healthz and /readyz, or nil
	Profiles func() bool      // whether /debug/pprof/ is served at the moment; nil means never
	Conns    int              // limit of open connections; further clients wait in the listen backlog
	Log      *slog.Logger
}

// Listen opens a TCP listener on an address of the form HOST:PORT, to be passed to
// Serve.
func (s *Server) Listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("listen for metrics: %w", err)
	}
	return l, nil
}

func (s *Server) log() *slog.Logger { return cmp.Or(s.Log, slog.New(slog.DiscardHandler)) }

// Serve serves l until ctx ends, gives requests in progress two seconds to finish, and closes l.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	server := &http.Server{
		Handler:           s.handler(),
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		WriteTimeout:      30 * time.Second,
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    8 << 10,
		ErrorLog:          slog.NewLogLogger(s.log().Handler(), slog.LevelDebug),
	}
	s.log().Info("Serving metrics.", slog.String("address", l.Addr().String()))
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(newLimitListener(l, cmp.Or(s.Conns, MaxConns))) }()
	select {
	case err := <-ended:
		return fmt.Errorf("serve metrics: %w", err)
	case <-ctx.Done():
	}

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
	defer cancel()
	err := server.Shutdown(last)
	if errors.Is(err, context.DeadlineExceeded) {
		err = server.Close()
	}
	if served := <-ended; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	if err != nil {
		return fmt.Errorf("stop serving metrics: %w", err)
	}
	return nil
}
