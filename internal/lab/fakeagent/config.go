// Package fakeagent simulates the network side of a Wazuh 4.7.5 agent. It connects over TCP
// or UDP, announces its start, sends keep-alives and queued events, receives the shared
// configuration, answers requests, blocks addresses, and fails over to the next server.
//
// It is used by simulations, benchmarks and tests, and doesn't collect logs.
package fakeagent

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
)

// Config describes one agent. Only Key and Servers are required; the other fields
// default to the settings of a newly installed agent.
type Config struct {
	Key     agent.Key
	Servers []Server // tried in order; just one if there is a load balancer
	Cipher  envelope.Cipher

	// ReusesKey starts the message counter at the Unix time, and so above that of earlier runs.
	// Nodes that verify counters require this. A real agent stores its counter in a file.
	ReusesKey bool

	Version string   // default "v4.7.5"
	System  string   // OS description in keep-alives; default Debian 12 with the agent's name
	Labels  []string // label lines to send in keep-alives, such as `"site":berlin`

	// Merged is the merged.mg that the agent has already. Without it, the node sends its own.
	Merged []byte

	NotifyTime    time.Duration // interval between keep-alives; default 10 s
	Silence       time.Duration // reconnect if the node sends nothing for this long; default 60 s
	AckTimeout    time.Duration // time to wait for the reply to the start-up message; default 60 s
	Retries       int           // failed attempts before trying the next server; default 5
	RetryInterval time.Duration // delay between attempts; default 10 s
	LeaveTime     time.Duration // time to send queued events at shutdown; default 5 s

	Buffer int // maximum number of queued events; default 5000

	// Answer returns the reply to a request, such as target "agent" with text
	// "getconfig client". If Answer is nil or returns "", the agent replies as if its
	// modules weren't running.
	Answer func(target, text string) string
	// Command, if not nil, receives the node's commands for the agent's modules, such as
	// "fim_file dbsync no_data {...}". It must not block.
	Command func(text string)

	// LacksFirewall makes each block fail, as without iptables, or with Windows' firewall turned off.
	LacksFirewall bool

	Dialer  *net.Dialer // default: a 10 s timeout
	Watcher Watcher     // may be nil
}

// Server is the address, as HOST:PORT, at which a node listens for agents.
type Server struct {
	Address string
	UDP     bool
}

// Watcher observes an agent. Its methods are called from several goroutines and must
// not block.
type Watcher interface {
	// Connected is called when a node has acknowledged the agent's start-up message.
	Connected(server Server, took time.Duration)
	// Refused is called when an attempt to connect has failed.
	Refused(server Server, err error)
	// Disconnected is called when a connection ends. err is the cause, or nil if the
	// agent closed the connection deliberately.
	Disconnected(err error)
	// Sent is called with the number of events just written to the connection.
	Sent(events int)
	// Acknowledged is called when a node has answered a keep-alive.
	Acknowledged(took time.Duration)
}

// ErrConfig is returned for an invalid Config.
var ErrConfig = errors.New("invalid agent configuration")

func (c Config) withDefaults() (Config, error) {
	switch {
	case c.Key.Text == "" || c.Key.Name == "" || c.Key.Secret.Equal(agent.Secret{}):
		return c, fmt.Errorf("%w: it needs a key with id and name", ErrConfig)
	case len(c.Servers) == 0:
		return c, fmt.Errorf("%w: it needs a server", ErrConfig)
	case c.Retries < 0 || c.Buffer < 0 || min(c.NotifyTime, c.Silence, c.AckTimeout, c.RetryInterval, c.LeaveTime) < 0:
		return c, fmt.Errorf("%w: times and counts must not be negative", ErrConfig)
	}
	c.Version = cmp.Or(c.Version, "v4.7.5")
	c.System = cmp.Or(c.System, "Linux |"+c.Key.Name+" |6.1.0-20-amd64 |#1 SMP PREEMPT_DYNAMIC Debian 6.1.85-1 (2024-04-11) |x86_64 [Debian GNU/Linux|debian: 12 (bookworm)]")
	c.NotifyTime = cmp.Or(c.NotifyTime, 10*time.Second)
	c.Silence = cmp.Or(c.Silence, time.Minute)
	c.AckTimeout = cmp.Or(c.AckTimeout, time.Minute)
	c.Retries = cmp.Or(c.Retries, 5)
	c.RetryInterval = cmp.Or(c.RetryInterval, 10*time.Second)
	c.LeaveTime = cmp.Or(c.LeaveTime, 5*time.Second)
	c.Buffer = cmp.Or(c.Buffer, 5000)
	if c.Dialer == nil {
		c.Dialer = &net.Dialer{Timeout: 10 * time.Second}
	}
	if c.Watcher == nil {
		c.Watcher = NopWatcher{}
	}
	return c, nil
}

// NopWatcher is a Watcher that does nothing. Embed it to implement only some of the
// methods.
type NopWatcher struct{}

// Connected does nothing.
func (NopWatcher) Connected(Server, time.Duration) {}

// Refused does nothing.
func (NopWatcher) Refused(Server, error) {}

// Disconnected does nothing.
func (NopWatcher) Disconnected(error) {}

// Sent does nothing.
func (NopWatcher) Sent(int) {}

// Acknowledged does nothing.
func (NopWatcher) Acknowledged(time.Duration) {}
