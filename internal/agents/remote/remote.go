// Package remote serves the local sockets through which other programs of a node reach
// its agents: requests and questions about the listener at queue/sockets/remote, active
// responses and other messages at queue/alerts/ar and queue/alerts/cfgarq. It also
// writes the listener's state file.
package remote

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/agents/listener"
	"testudo/internal/agents/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
)

// The sockets, below the home.
const (
	CommandSocket  = "queue/sockets/remote"
	ResponseSocket = "queue/alerts/ar"
	PolicySocket   = "queue/alerts/cfgarq"
)

// socketMode lets the group of the home in.
const socketMode = 0o660

// Line carries messages to agents. listener.Listener is one.
type Line interface {
	Send(id string, message []byte) error
	// Connected calls yield for each agent that a message can be sent to.
	Connected(yield func(listener.Peer) bool)
	Peer(id string) (listener.Peer, error)
	Statistics() listener.Statistics
	Agent(id string) (s listener.AgentStatistics, ok bool)
}

// Agents answers requests to agents. request.Desk is one.
type Agents interface {
	// Ask returns listener.ErrUnknownAgent, or an error whose text the caller gets.
	Ask(ctx context.Context, id string, text []byte) (answer []byte, err error)
}

// Groups gives groups to agents that have none.
type Groups interface {
	Assign(ctx context.Context, id agent.ID, sum string) (groups string, err error)
}

// Config configures a Server.
type Config struct {
	Home     string
	UID, GID int // owner of the sockets; below 0 as the process has it

	Line     Line
	Agents   Agents
	Groups   Groups // nil on a worker, which gives no groups
	Counts   *traffic.Counts
	Orphaned func() uint64 // control messages dropped because the connection had ended

	// Settings are told to who asks; StateInterval and the times of requests count too.
	Settings config.Remote
	Silence  config.Agents
	Shared   config.SharedOptions

	Log *slog.Logger
}

// Server serves the sockets.
type Server struct {
	c       Config
	log     *slog.Logger
	began   time.Time
	home    confine.Dir
	failing logging.Recurring
	late    lateMessages

	commands  *unixsock.Listener
	responses *unixsock.Datagrams
	policies  *unixsock.Datagrams
}

// Listen makes the sockets. It is an error if another program serves one of them.
func Listen(c Config) (_ *Server, err error) {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Orphaned == nil {
		c.Orphaned = func() uint64 { return 0 }
	}
	s := &Server{c: c, log: c.Log.With(logging.Task("Messages to agents")), began: time.Now()}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if s.home, err = confine.Open(c.Home); err != nil {
		return nil, err
	}
	if s.commands, err = unixsock.Listen(filepath.Join(c.Home, CommandSocket), socketMode, c.UID, c.GID); err != nil {
		return nil, err
	}
	if s.responses, err = unixsock.ListenDatagrams(filepath.Join(c.Home, ResponseSocket), socketMode, c.UID, c.GID); err != nil {
		return nil, err
	}
	if s.policies, err = unixsock.ListenDatagrams(filepath.Join(c.Home, PolicySocket), socketMode, c.UID, c.GID); err != nil {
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
	// maxMessage is the longest request: a piece of an upgrade and its command.
	maxMessage = 64 << 10
	// maxAnswer is the longest answer of an agent or the listener.
	maxAnswer = 64 << 10
	// clients is how many requests may be under way or wait for their turn.
	clients = 4096
	// readTime is how long a client may take for its request.
	readTime = 10 * time.Second
)

// Run serves the sockets until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	limits := unixsock.Limits{
		Message: maxMessage, Reply: maxAnswer, Connections: clients, Silent: readTime, Idle: readTime, Read: readTime, Grace: time.Second,
	}
	server := unixsock.NewServer(unixsock.LengthPrefix(), limits, s.log)
	var tasks sync.WaitGroup
	var failures [3]error
	tasks.Go(func() { failures[0] = server.Serve(ctx, s.commands, s.answer) })
	tasks.Go(func() { failures[1] = s.responses.Each(ctx, maxMessage, s.respond) })
	tasks.Go(func() { failures[2] = s.policies.Each(ctx, maxPolicy, s.dumpPolicy) })
	tasks.Go(func() { s.keepState(ctx) })
	tasks.Go(func() { s.sendLate(ctx) })
	tasks.Wait()
	return errors.Join(append(failures[:], s.Close())...)
}

// Sockets returns the sockets that Listen made.
func (s *Server) Sockets() []unixsock.Named {
	return []unixsock.Named{s.commands, s.responses, s.policies}
}
