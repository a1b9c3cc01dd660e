package node

import (
	"context"
	"os"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/node/services"
	"testudo/internal/platform/unixsock"
)

// newSelfRepair writes the pid files and builds two tasks. One restores deleted pid files,
// sockets and directories. The other detects Wazuh daemons that start or stop.
func newSelfRepair(ctx context.Context, b *base, provided func() []config.Service, sockets func() []selfrepair.Socket) (*service, error) {
	s, daemons := &service{stage: stagePIDFiles}, b.plan.PIDFiles(provided())
	keeper := selfrepair.New(selfrepair.Config{
		Home:      b.home,
		Lock:      b.options.Lock,
		Daemons:   daemons,
		Sockets:   sockets,
		StepAside: b.cfg.Testudo.Services.SocketTaken == config.StepAside,
		Log:       b.log,
		Health:    b.health,
		Notifier:  b.notifier,
	})
	s.run("self-repair", keeper.Run)
	s.onClose(func() error { return home.RemovePIDs(b.cfg.Home, os.Getpid(), daemons...) })
	if err := home.WritePIDs(b.home, os.Getpid(), daemons...); err != nil {
		return s, err
	}
	// Check for running daemons only after writing the pid files. From then on
	// wazuh-control won't start those daemons, so none can be missed.
	watch := services.NewWatch(b.plan, provided(), b.log, b.health)
	watch.UseNotifier(b.notifier)
	s.run("Wazuh's daemons", watch.Run)
	s.applies("pid files", nil, func(_ context.Context, next *config.Config) error {
		plan := b.plan.For(next)
		watch.Use(plan, provided())
		daemons = plan.PIDFiles(provided())
		return keeper.SetDaemons(daemons)
	})
	return s, watch.Look(ctx)
}

// keep registers sockets with the self-repair, which restores them if they are deleted or taken
// over. If another process takes one over, the node may instead leave the whole service to
// that process.
func (s *service) keep(of config.Service, sockets ...unixsock.Named) {
	s.keepChanging(of, func() []unixsock.Named { return sockets })
}

// keepChanging is like keep, for a list of sockets that changes while the node runs.
func (s *service) keepChanging(of config.Service, list func() []unixsock.Named) {
	s.sockets = append(s.sockets, func() (all []selfrepair.Socket) {
		for _, socket := range list() {
			all = append(all, selfrepair.Socket{Named: socket, Daemon: of.Daemon(), Service: of.Setting()})
		}
		return all
	})
}

// keepMinor is like keep, but losing the socket never makes the node give up a service,
// whatever services.socket_taken says. daemon is the Wazuh daemon that normally serves the
// socket.
func (s *service) keepMinor(daemon string, socket unixsock.Named) {
	s.sockets = append(s.sockets, func() []selfrepair.Socket { return []selfrepair.Socket{{Named: socket, Daemon: daemon}} })
}

// serveRequests opens the socket at path, which is relative to the home, and adds the task
// that answers one request on each connection. maxReply is in bytes; 0 selects the default.
// The caller passes the result to keep or keepMinor.
func (s *service) serveRequests(b *base, path string, maxReply int, answer func(context.Context, []byte) []byte) (unixsock.Named, error) {
	socket, err := unixsock.Listen(b.path(path), 0o660)
	if err != nil {
		return nil, err
	}
	s.onClose(quietly(socket))
	server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{Reply: maxReply, Descriptors: b.budget, Metrics: b.metrics}, b.log)
	s.run("socket "+path, func(ctx context.Context) error {
		return server.Serve(ctx, socket, func(ctx context.Context, conn *unixsock.Conn, request []byte) []byte {
			conn.Hangup()
			return answer(ctx, request)
		})
	})
	return socket, nil
}

// serveSettings serves the socket at which the API asks a service for its active
// configuration. If that fails, the service runs without the socket.
func (s *service) serveSettings(b *base, of config.Service, path string, answer func(request string) []byte) {
	socket, err := s.serveRequests(b, path, 0, func(_ context.Context, request []byte) []byte { return answer(string(request)) })
	if err != nil {
		b.log.Warn("Can't serve a socket; the API can't show the active configuration of "+of.Daemon()+".", "error", err)
		return
	}
	s.keepMinor(of.Daemon(), socket)
}
