// Package listener is the port at which agents connect, 1514 over TCP and UDP. It
// lets in who has a key in client.keys, gives events to the analysis and control
// messages to a Handler, and carries messages to agents.
//
// A connection has one goroutine, which holds no buffer while it waits. Events of one
// agent keep their order. While the analysis is behind, the listener stops reading
// events, and TCP holds the agents back; control messages still get through.
package listener

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
)

var (
	// ErrUnknownAgent is returned if client.keys doesn't have the agent.
	ErrUnknownAgent = errors.New("unknown agent")
	// ErrNotConnected is returned for an agent without a live connection.
	ErrNotConnected = errors.New("agent is not connected")
	// ErrQueueFull is returned if an agent reads too slowly: its queue has no room
	// for the message.
	ErrQueueFull = errors.New("send queue of the agent is full")
)

// Peer is the agent that sent a message.
type Peer struct {
	ID      string // as in client.keys: "007"
	Name    string
	Address string // as in client.keys: "any", an address or a network

	Remote     netip.AddrPort
	UDP        bool
	Connection uint64 // number of the TCP connection; 0 for UDP
}

// Handler takes the control messages of agents.
type Handler interface {
	// Control takes a message without its mark "#!-". Calls for one agent come in
	// the order of its messages, one at a time. It must return at once; text is
	// valid until then.
	Control(from Peer, text []byte)
}

// Events takes the events of agents.
type Events interface {
	// Submit takes an event in the form `1:[007] (web-01) any->LOCATION:TEXT`. It
	// blocks while the analysis is behind. If ctx ends first, Submit returns its
	// error and hasn't taken the event: it will come again. message is valid until
	// Submit returns.
	Submit(ctx context.Context, message []byte) error
}

// Config configures a Listener. Zero values mean the defaults of 4.7.5.
type Config struct {
	// Home is the installation directory. The listener reads etc/client.keys and
	// keeps its counters in queue/rids. The caller closes it after Run.
	Home confine.Dir

	Address string // host and port; "" means ":1514"
	TCP     bool
	UDP     bool
	IPv6    bool // listen on IPv6 too

	// OvertakeAfter is how long an agent must be silent before another connection
	// may take its place (connection_overtake_time); negative means never.
	OvertakeAfter time.Duration // 60 s
	// DisconnectedAfter is how long an agent may be silent before messages to it
	// are refused (agents_disconnection_time).
	DisconnectedAfter time.Duration // 10 min

	VerifyCounters bool          // refuse repeated messages (remoted.verify_msg_id)
	CounterFlush   int           // save the counters of every n-th message (remoted.recv_counter_flush); 128
	KeyInterval    time.Duration // how often client.keys is looked at for removed agents; 1 s

	// KeyWait is how long a connection's first message waits for its key, which another
	// node may have given a moment ago.
	KeyWait time.Duration // 1 s

	SendQueue int                 // bytes that wait for one agent (remoted.send_buffer_size); 131,072
	QueueSize int                 // events received by UDP that wait for the analysis (queue_size); 131,072
	KeepAlive net.KeepAliveConfig // of TCP; 30 s, 10 s, 3 probes

	// Strangers bounds the connections on which no authenticated message came yet.
	Strangers int // 4096
	// StrangerTimeout ends a connection without an authenticated message.
	StrangerTimeout time.Duration // 30 s
	// StopTimeout bounds how long Run waits at its end for agents to leave, and for
	// the analysis to take what was read.
	StopTimeout time.Duration // 5 s

	// UnknownKey, if set, is told of messages without a matching key, as "id:007" or
	// "ip:192.0.2.1". It must return at once.
	UnknownKey func(query string)

	Health *status.Board // may be nil
	Log    *slog.Logger
}

// Statistics are the counters of a Listener since its start.
type Statistics struct {
	ReceivedBytes uint64 // with the headers of frames
	SentBytes     uint64
	Events        uint64 // given to the analysis
	Control       uint64 // control messages of known agents
	Orphaned      uint64 // control messages of a connection that the agent has replaced
	Pings         uint64
	Refused       [reasons]uint64 // messages, by Reason
	Unknown       uint64          // the sum of Refused
	Lost          [losses]uint64  // events, by Loss
	Discarded     uint64          // the sum of Lost, without BadEvent: that is the agents' fault
	Drops         uint64          // datagrams that the system dropped because we read too slowly
	Unsent        uint64          // messages to agents lost because their queue was full
	KeyReloads    uint64

	AcceptFailures uint64 // connections that couldn't be accepted
	Connections    int    // open TCP connections
	QueueUsed      int    // events that wait for the analysis
	QueueSize      int
}

// AgentStatistics are the counters of one agent.
type AgentStatistics struct {
	Since  time.Time // first message
	Events uint64
}
