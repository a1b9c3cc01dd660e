package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"

	"testudo/internal/agents/link/control"
	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/localcmd"
	"testudo/internal/agents/link/push"
	"testudo/internal/agents/link/request"
	"testudo/internal/agents/link/syslogport"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/feature/blocking"
	"testudo/internal/feature/dropwatch"
	"testudo/internal/feature/refusalwatch"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/hungdisk"
	"testudo/internal/node/preflight"
	"testudo/internal/node/services"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/unixsock"
)

// agentListener serves the agents that connect to this node. Its fields are nil unless the
// listener is embedded and ossec.conf has a port for agents.
type agentListener struct {
	service
	listener *listener.Listener
	files    *push.Pusher
	server   *localcmd.Server // the sockets through which local programs reach agents
	counts   traffic.Counts
	drops    *dropwatch.Watcher

	mu        sync.Mutex // guards the fields below
	isStalled bool
	disks     hungdisk.Verdict
}

// newListener opens the agents' port and the sockets through which local programs reach
// agents. The function syslog returns the syslog ports, which the listener's status also
// shows.
func newListener(
	b *base, db *database, events events, watch *refusalwatch.Node,
	blocks *blocking.Node, roles *roleSwitch, syslog func() []*syslogport.Port,
) (*agentListener, error) {
	s := &agentListener{stage: stageListener}
	if b.plan.Of(config.ListenerService).Mode == services.External {
		s.show(snapshotOf("listener", statusview.ExternalOf(b.cfg.Home, config.ListenerService, "Agents connect to another program")))
		return s, nil
	}
	s.show(snapshotOf("listener", func() statusview.Listener {
		return statusview.ListenerOf(b.currentPlan().Embeds(config.ListenerService) && s.ready(), s.portStatus(), syslog())
	}))
	if !b.plan.AcceptsAgents() {
		return s, nil
	}
	if err := s.open(b, db, events, watch, blocks, roles); err != nil {
		return s, fmt.Errorf("serve agents: %w%s", err, listenerHint(err))
	}
	return s, nil
}

func (s *agentListener) open(b *base, db *database, events events, watch *refusalwatch.Node, blocks *blocking.Node, roles *roleSwitch) (err error) {
	cfg, options, port := b.cfg, &b.cfg.Remote.Options, listenerConfig(b)
	var keys *localcmd.KeyRequests // asks an external enrolment for the keys of unknown agents
	if !cfg.CanEnrol() {
		keys = localcmd.NewKeyRequests(cfg.Home, b.taskLog("Agents"))
		port.UnknownKey = keys.Ask
	}
	if db.moves != nil {
		port.Arrived = db.moves.arrived
	}
	port.Refusals, port.Cluster = watch.Table, watch
	if s.listener, err = listener.New(port); err != nil {
		return err
	}
	s.onClose(always(s.listener.Close))
	requests := request.New(request.Config{
		MaxOpen: options.Requests, WaitTime: options.RequestTime, ResponseTime: options.ResponseTime,
		RepeatTime: options.RepeatTime(), Attempts: options.Attempts, Counts: &s.counts, Log: b.taskLog("Agents"), Metrics: b.metrics,
	})
	if db.moves != nil {
		db.moves.listener = s.listener
		db.moves.requests = requests
	}
	watch.Port, watch.Ask = s.listener, requests.AskQuietly
	blocks.Port, blocks.Ask = s.listener, requests.AskQuietly
	pushing := push.Config{Home: b.home, Counts: &s.counts, Log: b.taskLog("Agents"), Delivered: blocks.ExpectReload}
	if db.watcher != nil {
		pushing.Changes = db.watcher.Follow()
	}
	s.files = push.New(pushing)
	blocks.SendFile = s.files.SendFile
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("name of this machine: %w", err)
	}
	groups := &control.MasterGroups{Store: db.agents, InCluster: !cfg.Cluster.Disabled}
	if options.GuessGroup {
		groups.Guess = s.files.Guess
	}
	handler := control.New(control.Config{
		Store: db.agents, Files: s.files, Groups: firstGroups{roles: roles, own: groups, mayAsk: true}, Events: events,
		Counts: &s.counts, Answer: requests.Answer, Node: cfg.Cluster.NodeName, Host: cmp.Or(b.options.Host, host),
		Release: b.releases.presented, IsWorker: b.isWorker, AllowHigher: cfg.Remote.Secure.HigherVersions,
		TooNew: noteTooNew(watch.Table), Log: b.taskLog("Agents"), Metrics: b.metrics,
		IsEphemeral: db.isEphemeral(b),
	})
	requests.Attach(s.listener)
	s.files.Attach(s.listener)
	handler.Attach(s.listener)
	s.server, err = localcmd.Listen(localcmd.Config{
		Home: cfg.Home, Sender: s.listener, Agents: requests, Counts: &s.counts, Orphaned: handler.Orphaned,
		Queue: handler.Queue, Release: b.releases.presented, Groups: firstGroups{roles: roles, own: groups},
		Syslog:   func() *config.Remote { return &b.current().Remote },
		Settings: cfg.Remote, Silence: cfg.Agents, Shared: cfg.Shared, Log: b.taskLog("Agents"), Descriptors: b.budget, Metrics: b.metrics,
	})
	if err != nil {
		return err
	}
	s.onClose(s.server.Close)
	s.keepChanging(config.ListenerService, s.server.Sockets)
	s.run("states of agents", handler.Run)
	s.run("shared files to agents", s.files.Run)
	s.run("requests to agents", s.server.Run)
	s.run("signs of life of agents", watch.Run)
	s.run("restarts of blocking agents", blocks.Run)
	s.watchDrops(b, dropwatch.Agents{All: s.listener.Activities, Ask: requests.AskQuietly}, roles)
	if keys != nil {
		s.run("requests for keys", keys.Run)
	}
	// Add the port's task last, so that it stops first: agents are then disconnected before
	// the tasks that serve them stop.
	s.run("agents' port", func(ctx context.Context) error { return s.listener.Run(ctx, handler, blocks.Tap(events)) })
	return nil
}

func listenerConfig(b *base) listener.Config {
	secure, options := b.cfg.Remote.Secure, &b.cfg.Remote.Options
	c := listener.Config{
		Home: b.home, Keys: b.keys, Address: secure.Address(), TCP: secure.TCP, UDP: secure.UDP, IPv6: secure.IPv6,
		OvertakeAfter: secure.Overtake, DisconnectedAfter: b.cfg.Agents.DisconnectionTime,
		VerifyCounters: options.VerifyCounters, CounterFlush: options.CounterFlush,
		SendQueue: options.SendBuffer, QueueSize: secure.QueueSize, Sockets: b.options.Sockets, Losses: b.losses,
		KeepAlive: net.KeepAliveConfig{
			Enable: true, Idle: options.KeepAliveIdle, Interval: options.KeepAliveEvery, Count: options.KeepAliveProbes,
		},
		Descriptors: b.budget, Proxy: b.proxyGate("agents", "Agents"), Health: b.health, Metrics: b.metrics, Log: b.taskLog("Agents"),
	}
	if secure.Overtake == 0 {
		c.OvertakeAfter = -1 // a new connection never replaces an existing one
	}
	return c
}

// listenerHint returns advice to append to an error that keeps the listener from
// starting, or "" if there is none.
func listenerHint(err error) string {
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, unixsock.ErrInUse) {
		return "; if that is the wazuh-remoted of the installation, set services.listener to external in " + layout.Settings
	}
	return lowPortHint(err)
}

// lowPortHint returns advice to append to an error if the node may not open a port, and otherwise "".
func lowPortHint(err error) string {
	if bind, ok := errors.AsType[*net.OpError](err); ok && !strings.HasPrefix(bind.Net, "unix") && errors.Is(err, syscall.EACCES) {
		return "; the port" + preflight.LowPortHint
	}
	return ""
}

// ready reports whether the node is serving the agents' port. It also returns true if the
// node has no such port.
func (s *agentListener) ready() bool { return s.listener == nil || s.listener.Serving() }

// linkOf returns an agent's connection to this node, if it has one.
func (n *instance) linkOf(id agent.ID) (_ listener.Link, exists bool) {
	if n.listen.listener == nil {
		return listener.Link{}, false
	}
	return n.listen.listener.Link(id)
}

// lacksSharedFiles reports whether an agent of this node is known to lack its groups' present files.
func (n *instance) lacksSharedFiles(ctx context.Context, id agent.ID) bool {
	if n.listen.files == nil {
		return false
	}
	rows, _, err := agentlabels.Rows[struct {
		Groups string `json:"group"`
		Sum    string `json:"merged_sum"`
	}](ctx, n.db.queries, fmt.Sprintf("global get-agent-info %d", int(id)))
	if err != nil || len(rows) == 0 || rows[0].Sum == "" { // an agent may have shared files turned off
		return false
	}
	return n.listen.files.IsBehind(id.String(), rows[0].Groups, rows[0].Sum)
}

// setStalled sends the agents away at once while the node has no room for their events.
func (s *agentListener) setStalled(is bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isStalled = is
	s.admitLocked()
}

// followDisks keeps the agents or sends them away while a disk hangs.
func (s *agentListener) followDisks(v hungdisk.Verdict) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disks = v
	s.admitLocked()
}

// admitLocked tells the listener whether to keep its agents. The caller holds s.mu.
func (s *agentListener) admitLocked() {
	if s.listener == nil {
		return
	}
	isFull := s.isStalled && !s.disks.IsHung // a disk that hangs stalls the analysis too
	s.listener.SetUrgent(isFull)
	s.listener.SetHung(s.disks.IsHung)
	s.turnAwayIf(isFull, cannotWrite)
	s.turnAwayIf(s.disks.SendsAway, hungdisk.Reason)
}

// turnAwayIf sends the agents to other nodes for a reason, or withdraws that reason.
func (s *agentListener) turnAwayIf(holds bool, reason string) {
	switch {
	case s.listener == nil:
	case holds:
		s.listener.TurnAway(reason)
	default:
		s.listener.TakeBack(reason)
	}
}

// whyTurnsAway returns why the node sends its agents to other nodes, or "" if it doesn't.
func (s *agentListener) whyTurnsAway() string {
	if s.listener == nil {
		return ""
	}
	return s.listener.WhyTurnsAway()
}

// portStatus returns the status of the agents' port, or nil if the node has no such port.
func (s *agentListener) portStatus() *statusview.Port {
	if s.listener == nil {
		return nil
	}
	return statusview.PortOf(s.listener, s.files, &s.counts)
}
