// Package listener serves the port that agents connect to: 1514, over TCP and UDP. It
// authenticates agents against client.keys, passes their events to the analysis engine and
// their control messages to a Handler, and sends messages to agents.
//
// Each connection has one goroutine, which holds no buffer while idle. Each agent's
// events stay in order. If the analysis engine can't keep up, a connection first
// buffers a limited number of events, so that control messages still get through. It
// then stops reading, and TCP flow control slows the agent down.
package listener

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/keytable"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
)

var (
	// ErrUnknownAgent is returned for an agent that isn't in client.keys.
	ErrUnknownAgent = errors.New("unknown agent")
	// ErrNotConnected is returned for an agent without a live connection.
	ErrNotConnected = errors.New("agent is not connected")
	// ErrQueueFull is returned if the agent reads too slowly and the message doesn't
	// fit into its send queue.
	ErrQueueFull = errors.New("send queue of the agent is full")
)

// Peer is the agent that sent a message.
type Peer struct {
	ID      string // agent id as written in client.keys, such as "007"
	Name    string
	Address string // allowed source, as in client.keys: "any", an IP address or a network

	Remote     netip.AddrPort
	UDP        bool
	Connection uint64 // number of the TCP connection; 0 for UDP
}

// Handler handles the control messages of agents.
type Handler interface {
	// Control handles a message whose "#!-" prefix has been removed. Calls for one
	// agent are made one at a time, in order. Control must not block or retain text.
	Control(from Peer, text []byte)
}

// Events receives the events of agents.
type Events interface {
	// Submit accepts an event of the form `1:[007] (web-01) any->LOCATION:TEXT`. It
	// blocks while the analysis engine can't keep up. If ctx ends first, Submit returns
	// the context's error without accepting the event, and the listener retries. Submit
	// must not retain message.
	Submit(ctx context.Context, message []byte) error
}

// Config configures a Listener. Zero values select the defaults of Wazuh 4.7.5.
type Config struct {
	// Home is the installation directory. The listener reads etc/client.keys and keeps
	// its counters in queue/rids. The caller closes Home after Run returns.
	Home confine.Dir
	Keys *keytable.Table // the node's keys, which the caller runs; if nil, the listener reads client.keys itself

	Address string // host and port; "" means ":1514"
	TCP     bool
	UDP     bool
	IPv6    bool // listen on IPv6 too

	// OvertakeAfter is how long an agent must be silent before another connection
	// may take its place (connection_overtake_time); negative means never.
	OvertakeAfter time.Duration // default 60 s
	// DisconnectedAfter is how long an agent may be silent before messages to it
	// are refused (agents_disconnection_time).
	DisconnectedAfter time.Duration // default 10 min

	VerifyCounters bool          // refuse replayed messages (remoted.verify_msg_id)
	CounterFlush   int           // save the sender's message counter once per this many messages (remoted.recv_counter_flush); default 128
	KeyInterval    time.Duration // how often client.keys is checked for removed agents; default 1 s

	// KeyWait is how long a connection's first message waits for the agent's key to
	// appear in client.keys. Another node may have just issued that key.
	KeyWait time.Duration // default 1 s

	SendQueue int                 // maximum bytes queued per agent (remoted.send_buffer_size); default 131,072
	QueueSize int                 // maximum number of queued UDP events (queue_size); default 131,072
	KeepAlive net.KeepAliveConfig // TCP keep-alive; default 30 s idle, then 3 probes 10 s apart

	// MaxPending limits the number of connections that haven't authenticated yet.
	MaxPending int // default 4096
	// AuthTimeout is how long a connection may stay open without sending an
	// authenticated message.
	AuthTimeout time.Duration // default 30 s
	// StopTimeout limits how long Run waits at shutdown for agents to disconnect and
	// for the analysis engine to accept the remaining events.
	StopTimeout time.Duration // default 5 s

	// UnknownKey, if set, is called for each message without a matching key, with a
	// query such as "id:007" or "ip:192.0.2.1". It must not block.
	UnknownKey func(query string)
	// Arrived, if set, is called when an agent connects, before its events are passed on. It gets the
	// counter of the first message, and the agent's stay until then. It must not block.
	Arrived  func(id string, first envelope.Counter, before Stay)
	Cluster  Cluster         // is asked at the first message of each connection; may be nil
	Refusals *refusals.Table // may be nil

	Sockets     *handover.Store     // keeps the port open during a restart; may be nil
	Losses      *eventloss.Record   // learns of the events that a stop or a restart loses; may be nil
	Descriptors *descriptors.Budget // limits the TCP connections; may be nil
	Proxy       *realip.Gate        // reads the client's address from a load balancer's PROXY header; may be nil

	Health  *status.Board    // may be nil
	Metrics *status.Registry // may be nil
	Log     *slog.Logger
}

// Statistics holds a Listener's counters since it was created.
type Statistics struct {
	ReceivedBytes uint64 // including frame headers
	SentBytes     uint64
	Events        uint64 // events received
	Control       uint64 // control messages from known agents
	Orphaned      uint64 // control messages dropped because the agent had a newer connection
	Pings         uint64
	Refused       [reasons]uint64 // refused messages, indexed by Reason
	Unknown       uint64          // total of all Refused counters
	Lost          [losses]uint64  // lost events, indexed by Loss
	Discarded     uint64          // sum of Lost, excluding malformed events (BadEvent)
	Drops         uint64          // datagrams that the kernel dropped because we read too slowly
	Unsent        uint64          // outgoing messages dropped because a send queue was full
	KeyReloads    uint64

	AcceptFailures uint64 // connections that couldn't be accepted
	Connections    int    // open TCP connections
	QueueUsed      int    // UDP events waiting for the analysis engine
	QueueSize      int
}

// AgentStatistics holds the counters of one agent.
type AgentStatistics struct {
	Since  time.Time // time of the first message
	Events uint64
}
