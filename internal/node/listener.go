package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"testudo/internal/agents/link/control"
	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/localcmd"
	"testudo/internal/agents/link/push"
	"testudo/internal/agents/link/request"
	"testudo/internal/agents/link/syslogport"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/agents/link/versionrefusal"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/proxy"
	"testudo/internal/platform/unixsock"
)

// remoted is the daemon name that a worker uses when it asks the master for an agent's
// groups.
const remoted = "remoted"

// listenerParts holds the components that serve connected agents and syslog devices.
type listenerParts struct {
	listener *listener.Listener // nil if no agent port is configured
	handler  *control.Handler
	files    *push.Pusher
	server   *localcmd.Server
	keys     *localcmd.KeyRequests // nil unless enrolment is external
	counts   traffic.Counts
	syslog   []*syslogport.Port
	newer    *versionrefusal.Refusals // nil until a port needs it
}

// addListener opens the agents' port and the sockets through which local programs reach
// agents. Call it after adding the components that serve agents. A node's tasks stop in
// reverse order, so agents are then disconnected before those components stop.
func (n *Node) addListener(o Options) (err error) {
	if !n.cfg.ListenerEmbedded() || n.cfg.Remote.Secure == nil {
		return nil
	}
	l := &n.listen
	if l.listener, err = listener.New(n.listenerConfig()); err != nil {
		return fmt.Errorf("serve agents: %w%s", err, listenerHint(err))
	}
	options := &n.cfg.Remote.Options
	requests := request.New(request.Config{
		MaxOpen: options.Requests, WaitTime: options.RequestTime, ResponseTime: options.ResponseTime,
		RepeatTime: options.RepeatTime(), Attempts: options.Attempts, Counts: &l.counts, Log: n.log, Metrics: n.metrics,
	})
	files := push.New(push.Config{Home: n.home, Counts: &l.counts, Log: n.log})
	l.files = files
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("serve agents: name of this machine: %w", err)
	}
	groups := &control.MasterGroups{Store: n.agentStore(), InCluster: !n.cfg.Cluster.Disabled}
	if options.GuessGroup {
		groups.Guess = files.Guess
	}
	l.handler = control.New(control.Config{
		Store: n.agentStore(), Files: files, Groups: newAgentGroups{roles: &n.roles, own: groups, mayAsk: true}, Events: n.events(), Counts: &l.counts, Answer: requests.Answer,
		Node: n.cfg.Cluster.NodeName, Host: cmp.Or(o.Host, host), Release: n.releases.presented, IsWorker: n.isWorker,
		AllowHigher: n.cfg.Remote.Secure.HigherVersions, TooNew: n.newerAgents().Note, Log: n.log, Metrics: n.metrics,
	})
	requests.Attach(l.listener)
	files.Attach(l.listener)
	l.handler.Attach(l.listener)
	serve := localcmd.Config{
		Home: n.cfg.Home, UID: o.UID, GID: o.GID, Line: l.listener, Agents: requests, Counts: &l.counts, Orphaned: l.handler.Orphaned,
		Queue: l.handler.Queue, Release: n.releases.presented,
		Groups:   newAgentGroups{roles: &n.roles, own: groups},
		Settings: n.cfg.Remote, Silence: n.cfg.Agents, Shared: n.cfg.Shared, Log: n.log, Descriptors: n.budget, Metrics: n.metrics,
	}
	if l.server, err = localcmd.Listen(serve); err != nil {
		return fmt.Errorf("serve agents: %w%s", err, listenerHint(err))
	}
	n.group.Add("states of agents", l.handler.Run)
	n.group.Add("shared files to agents", files.Run)
	n.group.Add("requests to agents", l.server.Run)
	if l.keys != nil {
		n.group.Add("requests for keys", l.keys.Run)
	}
	n.group.Add("agents' port", func(ctx context.Context) error { return l.listener.Run(ctx, l.handler, n.events()) })
	return nil
}

// newerAgents returns the record of agents that the agents' port or the enrolment port
// refuses for their version. The first call adds its task.
func (n *Node) newerAgents() *versionrefusal.Refusals {
	l := &n.listen
	if l.newer == nil {
		l.newer = &versionrefusal.Refusals{Release: n.releases.presented, Health: n.board, Log: n.log.With(logging.Task("Agents"))}
		n.group.Add("agents of later releases", l.newer.Run)
	}
	return l.newer
}

// addSyslog opens the ports at which devices without an agent send syslog.
func (n *Node) addSyslog() error {
	if !n.cfg.ListenerEmbedded() {
		return nil
	}
	gate := n.proxyGate("syslog")
	for i := range n.cfg.Remote.Syslog {
		port, err := n.openSyslog(&n.cfg.Remote.Syslog[i], gate)
		if errors.Is(err, syslogport.ErrNobodyAllowed) {
			n.log.Error(err.Error())
			return nil
		}
		if err != nil {
			return fmt.Errorf("receive syslog: %w%s", err, listenerHint(err))
		}
		n.listen.syslog = append(n.listen.syslog, port)
		n.group.Add("syslog at "+port.Addr().String(), func(ctx context.Context) error { return port.Run(ctx, n.events()) })
	}
	return nil
}

func (n *Node) openSyslog(section *config.RemoteLine, gate *proxy.Gate) (*syslogport.Port, error) {
	secure, err := syslogTLS(n.cfg, section)
	if err != nil {
		return nil, err
	}
	return syslogport.New(syslogport.Config{
		Address: section.Address(), UDP: section.UDP, IPv6: section.IPv6, TLS: secure,
		Allowed: n.cfg.Remote.Allowed, Denied: n.cfg.Remote.Denied, Proxy: gate, Descriptors: n.budget, Health: n.board, Log: n.log,
	})
}

// syslogTLS returns the TLS configuration of a syslog port, or nil for a plain port. The
// default certificate is that of the enrolment port.
func syslogTLS(cfg *config.Config, section *config.RemoteLine) (secure *tls.Config, err error) {
	if t := section.TLS; t.Enabled {
		secure, err = syslogport.LoadTLS(cfg.Home, cmp.Or(t.Certificate, cfg.Auth.Certificate), cmp.Or(t.Key, t.Certificate, cfg.Auth.CertificateKey), t.ClientCA)
	}
	return secure, err
}

func (n *Node) listenerConfig() listener.Config {
	secure, options := n.cfg.Remote.Secure, &n.cfg.Remote.Options
	c := listener.Config{
		Home: n.home, Address: secure.Address(), TCP: secure.TCP, UDP: secure.UDP, IPv6: secure.IPv6,
		OvertakeAfter: secure.Overtake, DisconnectedAfter: n.cfg.Agents.DisconnectionTime,
		VerifyCounters: options.VerifyCounters, CounterFlush: options.CounterFlush,
		SendQueue: options.SendBuffer, QueueSize: secure.QueueSize,
		KeepAlive: net.KeepAliveConfig{
			Enable: true, Idle: options.KeepAliveIdle, Interval: options.KeepAliveEvery, Count: options.KeepAliveProbes,
		},
		Descriptors: n.budget, Proxy: n.proxyGate("agents"), Health: n.board, Metrics: n.metrics, Log: n.log,
	}
	if secure.Overtake == 0 {
		c.OvertakeAfter = -1 // a new connection never replaces an existing one
	}
	if !n.cfg.EnrolmentEmbedded() {
		n.listen.keys = localcmd.NewKeyRequests(n.cfg.Home, n.log)
		c.UnknownKey = n.listen.keys.Ask
	}
	return c
}

// agentStore returns the agent database, embedded or external.
func (n *Node) agentStore() interface {
	control.Store
	control.GroupStore
} {
	if n.agents.store != nil {
		return n.agents.store
	}
	return n.agents.external
}

// listenerHint returns advice to append to an error that keeps the listener from
// starting, or "" if there is none.
func listenerHint(err error) string {
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, unixsock.ErrInUse) {
		return "; if that is the wazuh-remoted of the installation, set services.listener to external in " + layout.Settings
	}
	if bind, ok := errors.AsType[*net.OpError](err); ok && !strings.HasPrefix(bind.Net, "unix") && errors.Is(err, syscall.EACCES) {
		return "; the port" + lowPortHint
	}
	return ""
}

// answerWorker answers a request from a worker's listener, such as which group a new
// agent gets.
func (l *listenerParts) answerWorker(ctx context.Context, _ string, message []byte) []byte {
	return l.server.Command(ctx, message)
}

// close releases the ports and sockets, in case their tasks never ran.
func (l *listenerParts) close() error {
	if l.listener != nil {
		l.listener.Close()
	}
	for _, port := range l.syslog {
		port.Close()
	}
	if l.server != nil {
		return l.server.Close()
	}
	return nil
}
