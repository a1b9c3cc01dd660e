// Package localcmd serves the local sockets through which other programs reach a node's
// agents. queue/sockets/remote takes requests for agents and queries about the
// listener; queue/alerts/ar and queue/alerts/cfgarq take active responses and other
// messages. The package also writes the listener's state file.
package localcmd

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// socketMode gives the owner and the group access to the sockets.
const socketMode = 0o660

// Sender sends messages to agents. listener.Listener implements it.
type Sender interface {
	Send(id string, message []byte) error
	// Connected calls yield for each connected agent.
	Connected(yield func(listener.Peer) bool)
	Peer(id string) (listener.Peer, error)
	Statistics() listener.Statistics
	Agent(id string) (s listener.AgentStatistics, ok bool)
}

// Agents sends requests to agents. request.Client implements it.
type Agents interface {
	// Ask sends a request to an agent and returns its answer. If it fails, the error's
	// text is sent to the socket's client, except for listener.ErrUnknownAgent.
	Ask(ctx context.Context, id string, text []byte) (answer []byte, err error)
}

// Groups assigns groups to agents that have none.
type Groups interface {
	// Assign fails with errors.ErrUnsupported on a worker, which doesn't assign groups.
	Assign(ctx context.Context, id agent.ID, sum string) (groups string, err error)
}

// Config configures a Server.
type Config struct {
	Home string

	Sender   Sender
	Agents   Agents
	Groups   Groups // may be nil
	Counts   *traffic.Counts
	Orphaned func() uint64 // counts control messages dropped because their connection had ended
	Queue    func() traffic.ControlQueue
	Release  *wazuhversion.Current // decides which fields the statistics and settings have

	// Settings are returned by the "getconfig" command. They also say how often the
	// state file is written.
	Settings config.Remote
	// Syslog returns the settings with the present syslog ports. If it is nil, Settings has them.
	Syslog  func() *config.Remote
	Silence config.Agents
	Shared  config.SharedOptions

	Log *slog.Logger

	Descriptors *descriptors.Budget // may lower the connection limit if file descriptors are scarce; may be nil
	Metrics     *status.Registry    // may be nil
}

// Server serves the package's three sockets.
type Server struct {
	c       Config
	log     *slog.Logger
	began   time.Time
	home    confine.Dir
	failing logging.Recurring
	retries retryQueue

	commands  *unixsock.Listener
	responses *unixsock.Datagrams
	policies  *unixsock.Datagrams
	dropped   *droppedinput.Log
}

// Listen creates the sockets. It fails if another program is serving one of them.
func Listen(c Config) (_ *Server, err error) {
	c.Log = logging.OrDiscard(c.Log)
	if c.Orphaned == nil {
		c.Orphaned = func() uint64 { return 0 }
	}
	s := &Server{c: c, log: c.Log.With(logging.Task("Messages to agents")), began: time.Now()}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if s.home, err = home.Open(c.Home); err != nil {
		return nil, err
	}
	s.dropped = droppedinput.New(s.log, c.Metrics)
	if s.commands, err = unixsock.Listen(filepath.Join(c.Home, layout.ListenerSocket), socketMode); err != nil {
		return nil, err
	}
	if s.responses, err = unixsock.ListenDatagrams(filepath.Join(c.Home, layout.AgentResponseSocket), socketMode); err != nil {
		return nil, err
	}
	if s.policies, err = unixsock.ListenDatagrams(filepath.Join(c.Home, layout.PolicyRequestSocket), socketMode); err != nil {
		return nil, err
	}
	return s, nil
}

// Close removes the sockets.
func (s *Server) Close() error {
	var errs []error
	if s.commands != nil {
		errs = append(errs, s.commands.Close())
	}
	for _, d := range []*unixsock.Datagrams{s.responses, s.policies} {
		if d != nil {
			errs = append(errs, d.Close())
		}
	}
	if s.home != nil {
		errs = append(errs, s.home.Close())
	}
	return errors.Join(errs...)
}

const (
	// maxMessage is the size limit of a request, in bytes. It is large enough for a
	// command that carries one chunk of an agent's upgrade package.
	maxMessage = 64 << 10
	// maxAnswer is the size limit of a reply.
	maxAnswer = 64 << 10
	// maxClients limits the connections to layout.ListenerSocket, including those that are
	// waiting for an agent's answer.
	maxClients = 4096
	// readTime is how long a client may take to send its request.
	readTime = 10 * time.Second
)

// Run serves the sockets until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	limits := unixsock.Limits{
		Message: maxMessage, Reply: maxAnswer, Connections: maxClients, Silent: readTime, Idle: readTime, Read: readTime, Grace: time.Second,
		Descriptors: s.c.Descriptors, Metrics: s.c.Metrics,
	}
	server := unixsock.NewServer(unixsock.LengthPrefix(), limits, s.log)
	var tasks sync.WaitGroup
	var failures [3]error
	tasks.Go(func() { failures[0] = server.Serve(ctx, s.commands, s.answer) })
	tasks.Go(func() { failures[1] = s.responses.Each(ctx, maxMessage, s.respond) })
	tasks.Go(func() { failures[2] = s.policies.Each(ctx, maxPolicy, s.dumpPolicy) })
	tasks.Go(func() { s.runStateFile(ctx) })
	tasks.Go(func() { s.runRetries(ctx) })
	tasks.Wait()
	return errors.Join(append(failures[:], s.Close())...)
}

// Sockets returns the sockets that Listen created.
func (s *Server) Sockets() []unixsock.Named {
	return []unixsock.Named{s.commands, s.responses, s.policies}
}
