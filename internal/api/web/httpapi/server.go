package httpapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/api/web/apidocs"
	"testudo/internal/installation/config"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// flushTime is how long the last answers may take to be sent when the server stops.
const flushTime = 100 * time.Millisecond

// Unserved means that the HTTP API is off because of its port, certificate, settings or logs
// (docs/api.md#turn-the-api-on-or-off).
var Unserved = status.Declaration{
	Name:     "api-unserved",
	Severity: status.Warning,
	Title:    "The API isn't served",
}

// Server serves the HTTP API of one node.
type Server struct {
	cfg    Config
	ui     http.Handler
	cors   *cors     // nil if CORS is off
	tls    *tlsFiles // nil if HTTPS is off
	access *accessLog
	conns  *connections
	rates  *rates
	bodies admit.Quota[string] // memory reserved for request bodies, per user

	listeners []net.Listener         // one for each address; nil while the port isn't open
	address   atomic.Pointer[string] // address of the first listener
	unserved  logging.Recurring
	refusals  logging.Refusals

	life     context.Context // cancelled to abort the running requests
	handlers sync.RWMutex    // each running request holds a read lock
	running  atomic.Int64
}

// New opens the API's logs and its port. If the port or the certificate is unusable, it
// raises the condition Unserved, and Run tries again. The caller must call Close.
func New(ctx context.Context, cfg Config) (*Server, error) {
	access, err := openAccessLog(&cfg)
	if err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, ui: apidocs.Handler(), cors: newCORS(cfg.Settings.CORS), access: access,
		conns: newConnections(cfg.Descriptors.Claim("API", descriptors.Medium, cfg.Limits.Connections), cfg.Metrics),
		rates: newRates(cfg.Settings.Access.Requests, cfg.Limits.Clients),
	}
	if cfg.Settings.HTTPS.Enabled {
		s.tls = &tlsFiles{cfg: &s.cfg}
	}
	s.listen(ctx)
	return s, nil
}

// listen tries to open the port, and reports the outcome.
func (s *Server) listen(ctx context.Context) {
	listeners, remedy, err := s.open(ctx)
	if err != nil {
		s.cfg.Health.Raise(Unserved, fmt.Sprintf("The API isn't served: %v.", err), remedy)
		s.unserved.Fail(s.cfg.Log, slog.LevelError, "Can't serve the API; trying again. "+remedy, slog.Any("error", err))
		return
	}
	address := listeners[0].Addr().String()
	s.listeners = listeners
	s.address.Store(&address)
	s.cfg.Health.Clear(Unserved)
	for _, port := range s.cfg.Settings.Ports() {
		s.cfg.Log.Info("Serving the API.", slog.String("address", port.Address), slog.Bool("https", s.tls != nil))
		s.access.message(slog.LevelInfo, "Listening on "+port.Address+"..")
	}
}

// open listens on all configured addresses. If one fails, it closes the others and returns
// the error with a remedy.
func (s *Server) open(ctx context.Context) (listeners []net.Listener, remedy string, err error) {
	if s.tls != nil {
		if err := s.tls.start(); err != nil {
			return nil, "Correct the files in " + config.APITLSDir + ", or the section https of api.yaml.", err
		}
	}
	for _, port := range s.cfg.Settings.Ports() {
		listener, remedy, err := s.openPort(ctx, port)
		if err != nil {
			closeListeners(listeners)
			return nil, remedy, err
		}
		listeners = append(listeners, listener)
	}
	return listeners, "", nil
}

func (s *Server) openPort(ctx context.Context, port config.APIPort) (listener net.Listener, remedy string, err error) {
	listener, err = new(net.ListenConfig).Listen(ctx, port.Network, port.Address)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, "Stop the program that has the port, or change port in " + config.APIConfPath + " and restart the node.", err
	} else if err != nil {
		return nil, "Change host or port in " + config.APIConfPath + " and restart the node.", err
	}
	listener = &admitting{Listener: listener, conns: s.conns, gate: s.cfg.Proxy}
	if s.tls != nil {
		listener = tls.NewListener(listener, &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: s.tls.configFor})
	}
	return listener, "", nil
}

func closeListeners(listeners []net.Listener) {
	for _, listener := range listeners {
		_ = listener.Close() // already closed if Run has served it
	}
}

// Run serves requests until ctx ends. Running requests then get Limits.StopTime to finish,
// so that a client receives the answer to its request for a restart.
func (s *Server) Run(ctx context.Context) error {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	s.life = life
	for _, file := range s.access.files() {
		tasks.Go(func() { _ = file.Run(life) }) // it logs its errors and returns nil
	}
	for s.listeners == nil {
		if !lifecycle.Sleep(ctx, s.cfg.Limits.CheckTime) {
			return nil
		}
		s.listen(ctx)
	}
	if s.tls != nil {
		tasks.Go(func() { s.tls.watch(life) })
	}
	server := s.newHTTPServer()
	failed := make(chan error, len(s.listeners))
	for _, listener := range s.listeners {
		tasks.Go(func() { failed <- server.Serve(listener) })
	}
	var err error
	select {
	case <-ctx.Done():
	case err = <-failed:
	}
	s.address.Store(nil)
	s.stop(life, end, server)
	return err
}

func (s *Server) newHTTPServer() *http.Server {
	limits := &s.cfg.Limits
	return &http.Server{
		Handler: http.HandlerFunc(s.serveHTTP), DisableGeneralOptionsHandler: true,
		ReadHeaderTimeout: limits.HeaderTime, IdleTimeout: limits.IdleTime, MaxHeaderBytes: limits.HeaderBytes,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: limits.Streams, WriteByteTimeout: limits.StallTime,
			// Keep these buffers small, because any unauthenticated connection can fill
			// them.
			MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerConnection: 128 << 10, MaxReceiveBufferPerStream: 128 << 10,
		},
		BaseContext: func(net.Listener) context.Context { return s.life },
		ConnContext: withConnection, ErrorLog: log.New(connectionErrors{s}, "", 0),
	}
}

// stop closes the port, lets the running requests finish, and closes all connections.
// Shutdown alone would also wait for connections that have sent nothing.
func (s *Server) stop(life context.Context, end context.CancelFunc, server *http.Server) {
	grace, cancel := context.WithTimeout(life, s.cfg.Limits.StopTime)
	defer cancel()
	var waiting sync.WaitGroup
	waiting.Go(func() {
		s.handlers.Lock() // never unlocked: no request may start after this
		lifecycle.Sleep(grace, flushTime)
		cancel()
	})
	_ = server.Shutdown(grace) // an error means that connections are left; they are closed below
	cancel()
	end()
	s.conns.closeAll()
	waiting.Wait()
}

// Close closes the port and the logs. It must not be called while Run is running.
func (s *Server) Close() error {
	closeListeners(s.listeners)
	return s.access.close()
}

// connectionErrors receives what net/http logs about connections, such as failed TLS
// handshakes.
type connectionErrors struct{ s *Server }

var peerAddress = lazyregexp.New(`(\d+\.\d+\.\d+\.\d+|\[[^]]+\]):\d+`)

func (c connectionErrors) Write(line []byte) (int, error) {
	text, level := strings.TrimSpace(string(line)), slog.LevelInfo
	if strings.HasSuffix(text, "EOF") || strings.Contains(text, "read tcp") {
		level = slog.LevelDebug // the client hung up, as a port check does
	}
	reason := logging.Quote(peerAddress.ReplaceAllString(text, "a client")) // remove the address, so that repeats from different clients are logged as one
	c.s.refusals.Log(c.s.cfg.Log, level, "A connection to the API failed: "+reason, slog.String("address", peerAddress.FindString(text)))
	return len(line), nil
}
