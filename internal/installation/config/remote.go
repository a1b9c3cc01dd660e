package config

import (
	"net"
	"net/netip"
	"strconv"
	"time"
)

// Remote holds the <remote> sections of ossec.conf, for agents and for syslog, and the
// internal options remoted.*. They are ignored if an external daemon listens for
// agents; see Listens.
type Remote struct {
	Secure  *RemotePort    // the port for agents; nil if none is configured
	Syslog  []RemotePort   // the ports for syslog
	Allowed []netip.Prefix `setting:"allowed-ips"`
	Denied  []netip.Prefix `setting:"denied-ips"` // senders refused on every syslog port, even if they are in Allowed
	Options RemoteOptions
}

// RemotePort is one section <remote>, which configures one port.
type RemotePort struct {
	Port           int
	TCP, UDP       bool
	IPv6           bool
	LocalIP        netip.Addr    // address to listen on; the zero value means all
	QueueSize      int           // maximum number of messages waiting to be handled
	Overtake       time.Duration // connection_overtake_time: idle time before an agent's connection may be replaced; 0 means never
	HigherVersions bool          // agents may be newer than their manager
	TLS            RemoteTLS     // only for syslog
}

// RemoteTLS configures TLS on a syslog port. File names that aren't configured are "".
type RemoteTLS struct {
	Enabled                    bool // <protocol>tls</protocol>; RemotePort.TCP is set too
	Certificate, Key, ClientCA string
}

// Address returns the host and port to listen at; the host is "" for all addresses.
func (l *RemotePort) Address() string {
	host := ""
	if l.LocalIP.IsValid() {
		host = l.LocalIP.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(l.Port))
}

// RemoteOptions are the internal options remoted.*, except shared_reload and
// merge_shared, which are SharedOptions.
type RemoteOptions struct {
	VerifyCounters  bool          // verify_msg_id: refuse replayed messages
	EmptyKeyFile    bool          // pass_empty_keyfile: validated and shown, but has no effect
	KeyUpdate       time.Duration // keyupdate_interval: time between checks of client.keys
	StateInterval   time.Duration // time between updates of the state file; 0 disables it
	GuessGroup      bool          // guess_agent_group: if an agent has no group, infer it from its merged.mg
	Requests        int           // request_pool: maximum number of concurrent requests to agents
	RequestTime     time.Duration // request_timeout: how long a request may be queued
	ResponseTime    time.Duration // response_timeout: how long an agent may take to answer
	RepeatAfter     time.Duration // request_rto_sec: time before a request over UDP is sent again
	RepeatAfterMS   int           // request_rto_msec: milliseconds added to RepeatAfter
	Attempts        int           // max_attempts: maximum number of times a request is sent
	SendBuffer      int           // send_buffer_size: maximum bytes queued for one connection
	Files           int           // rlimit_nofile
	KeepAliveIdle   time.Duration // tcp_keepidle
	KeepAliveEvery  time.Duration // tcp_keepintvl
	KeepAliveProbes int           // tcp_keepcnt: unanswered TCP keep-alive probes before a connection is dropped

	// These options tune Wazuh's internals. The node validates them and shows them when
	// asked for its configuration, but they have no effect.
	CounterFlush     int // recv_counter_flush
	AveragePrintout  int // comp_average_printout
	DiskStorage      int // disk_storage
	ReceiveTimeout   int // recv_timeout
	Workers          int // worker_pool
	Senders          int // sender_pool
	ReceiveChunk     int // receive_chunk
	SendChunk        int // send_chunk
	SendTimeoutRetry int // send_timeout_to_retry
	BufferRelax      int // buffer_relax
	Debug            int // debug
}

// RepeatTime returns how long a request sent over UDP waits for its acknowledgement.
func (o *RemoteOptions) RepeatTime() time.Duration {
	return o.RepeatAfter + time.Duration(o.RepeatAfterMS)*time.Millisecond
}

// MonitorOptions are the monitord.* internal options that concern agents.
type MonitorOptions struct {
	Report    bool // monitor_agents: send events about disconnected and removed agents
	DeleteOld int  // delete_old_agents: remove agents disconnected for this many minutes; 0 means never
}

const (
	securePort       = 1514
	syslogPort       = 514
	syslogTLSPort    = 6514
	defaultOvertake  = time.Minute
	defaultQueueSize = 131072
)

func defaultRemote() Remote {
	return Remote{Options: RemoteOptions{
		EmptyKeyFile: true, KeyUpdate: 10 * time.Second, StateInterval: 5 * time.Second,
		Requests: 1024, RequestTime: 10 * time.Second, ResponseTime: time.Minute, RepeatAfter: time.Second, Attempts: 4,
		SendBuffer: 131072, Files: 458752,
		KeepAliveIdle: 30 * time.Second, KeepAliveEvery: 10 * time.Second, KeepAliveProbes: 3,
		CounterFlush: 128, AveragePrintout: 19999, ReceiveTimeout: 1, Workers: 4, Senders: 8,
		ReceiveChunk: 4096, SendChunk: 4096, SendTimeoutRetry: 1, BufferRelax: 1,
	}}
}

func defaultMonitor() MonitorOptions { return MonitorOptions{Report: true} }

// Listens reports whether this node itself accepts agents or syslog: the
// service isn't external and ossec.conf has a section <remote>.
func (c *Config) Listens() bool {
	return c.Runs(ListenerService) && (c.Remote.Secure != nil || len(c.Remote.Syslog) > 0)
}

// remoteOptionFields returns the internal options of the listener. Times are in seconds.
func remoteOptionFields() []field {
	option := func(name string, low, high float64, at func(o *RemoteOptions) any) field {
		return field{path: "remoted." + name, min: low, max: high, at: func(c *Config) any { return at(&c.Remote.Options) }}
	}
	return []field{
		option("verify_msg_id", 0, 1, func(o *RemoteOptions) any { return &o.VerifyCounters }).
			described("Refuse an agent's message whose counter isn't new."),
		option("pass_empty_keyfile", 0, 1, func(o *RemoteOptions) any { return &o.EmptyKeyFile }),
		option("keyupdate_interval", 1, 3600, func(o *RemoteOptions) any { return &o.KeyUpdate }),
		option("state_interval", 0, 86400, func(o *RemoteOptions) any { return &o.StateInterval }).
			described("Seconds between updates of var/run/wazuh-remoted.state; 0 writes no file."),
		option("guess_agent_group", 0, 1, func(o *RemoteOptions) any { return &o.GuessGroup }).
			described("Give an agent without a group the group whose files it has."),
		option("request_pool", 1, 4096, func(o *RemoteOptions) any { return &o.Requests }).
			described("Maximum number of open requests to agents."),
		option("request_timeout", 1, 600, func(o *RemoteOptions) any { return &o.RequestTime }).
			described("Seconds that a request to an agent waits for a free slot in remoted.request_pool."),
		option("response_timeout", 1, 3600, func(o *RemoteOptions) any { return &o.ResponseTime }).
			described("Seconds to wait for an agent's answer."),
		option("request_rto_sec", 0, 60, func(o *RemoteOptions) any { return &o.RepeatAfter }).
			described("Seconds until a request is repeated over UDP."),
		option("request_rto_msec", 0, 999, func(o *RemoteOptions) any { return &o.RepeatAfterMS }).
			described("Milliseconds that are added to remoted.request_rto_sec."),
		option("max_attempts", 1, 16, func(o *RemoteOptions) any { return &o.Attempts }).
			described("Maximum number of attempts of a request over UDP."),
		option("send_buffer_size", 65536, 1048576, func(o *RemoteOptions) any { return &o.SendBuffer }).
			described("Bytes that may wait for an agent that doesn't read."),
		option("rlimit_nofile", 1024, 1048576, func(o *RemoteOptions) any { return &o.Files }),
		option("tcp_keepidle", 1, 7200, func(o *RemoteOptions) any { return &o.KeepAliveIdle }).
			described("Idle seconds before the first TCP keep-alive."),
		option("tcp_keepintvl", 1, 100, func(o *RemoteOptions) any { return &o.KeepAliveEvery }).
			described("Seconds between TCP keep-alives."),
		option("tcp_keepcnt", 1, 50, func(o *RemoteOptions) any { return &o.KeepAliveProbes }).
			described("Number of unanswered TCP keep-alives that end a connection."),

		option("recv_counter_flush", 10, 999999, func(o *RemoteOptions) any { return &o.CounterFlush }).
			described("Number of messages after which an agent's counter is saved. " +
				"Without remoted.verify_msg_id, the node saves at most one counter a second."),
		option("comp_average_printout", 10, 999999, func(o *RemoteOptions) any { return &o.AveragePrintout }),
		option("disk_storage", 0, 1, func(o *RemoteOptions) any { return &o.DiskStorage }),
		option("recv_timeout", 1, 60, func(o *RemoteOptions) any { return &o.ReceiveTimeout }),
		option("worker_pool", 1, 16, func(o *RemoteOptions) any { return &o.Workers }),
		option("sender_pool", 1, 64, func(o *RemoteOptions) any { return &o.Senders }),
		option("receive_chunk", 1024, 16384, func(o *RemoteOptions) any { return &o.ReceiveChunk }),
		option("send_chunk", 512, 16384, func(o *RemoteOptions) any { return &o.SendChunk }),
		option("send_timeout_to_retry", 1, 60, func(o *RemoteOptions) any { return &o.SendTimeoutRetry }),
		option("buffer_relax", 0, 2, func(o *RemoteOptions) any { return &o.BufferRelax }),
		option("debug", 0, 2, func(o *RemoteOptions) any { return &o.Debug }),
	}
}

func monitorOptionFields() []field {
	return []field{
		{path: "monitord.monitor_agents", max: 1, at: func(c *Config) any { return &c.Monitor.Report },
			doc: "Send events about disconnected agents. 0 also turns monitord.delete_old_agents off."},
		{path: "monitord.delete_old_agents", max: 9600, at: func(c *Config) any { return &c.Monitor.DeleteOld },
			doc: "Minutes after which disconnected agents are removed; 0 is never. No agent is removed while a node is absent."},
	}
}

// usesMonitorOptions reports whether the node may act on c.Monitor, or report it to the API.
func (c *Config) usesMonitorOptions() bool { return c.Runs(AnalysisService) || c.Runs(MonitorService) }
