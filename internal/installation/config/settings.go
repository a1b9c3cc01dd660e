package config

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"time"
)

// Settings is etc/testudo.yaml, which holds the settings that Wazuh does not have.
type Settings struct {
	Version     string // the version presented to other nodes, which must match theirs
	Metrics     MetricsSettings
	Log         LogSettings
	Services    ServicesSettings
	AgentDB     AgentDBSettings
	Local       LocalSettings
	SendSync    SendSyncSettings
	Enrolment   EnrolmentSettings
	Requests    RequestSettings
	Executor    ExecutorSettings
	Integrity   IntegritySettings
	Correlation CorrelationSettings
	Limits      Limits
}

// Values of the services.* settings. An embedded service runs in this node; an external
// one is a Wazuh daemon in the same home.
const (
	Embedded = "embedded"
	External = "external"
)

// ServicesSettings is the section services.
type ServicesSettings struct {
	// AgentDB selects who runs the agent database: Embedded or External. With External,
	// Wazuh's daemons also do the work around it (docs/agents.md).
	AgentDB string
	// Enrolment is Embedded or External. Embedded needs an enabled section <auth>.
	Enrolment string
	// Listener is Embedded or External. Embedded needs a section <remote>.
	Listener string
	// Analysis is Embedded or External.
	Analysis string
	// SocketTaken is the node's reaction when another process takes one of its sockets:
	// Reclaim or StepAside.
	SocketTaken string
}

// Values of services.socket_taken.
const (
	Reclaim   = "reclaim"
	StepAside = "step_aside"
)

// AgentDBSettings is the section agentdb: the socket of an embedded database.
type AgentDBSettings struct {
	SQLWrites    bool          // allow "global sql" to change data
	Connections  int           // open at a time
	MessageBytes ByteSize      // of one request
	MessageTime  time.Duration // from a message's first byte to its last, in either direction
	QueryTime    time.Duration // timeout of one request
}

// LocalSettings is the section local: the socket of local programs.
type LocalSettings struct {
	Connections  int           // open at a time
	Requests     int           // concurrent requests of one program
	MessageBytes ByteSize      // of one request
	MessageTime  time.Duration // from a frame's first byte to its last, in either direction
	IdleTime     time.Duration // a program without pending requests is disconnected after this time
	ShowKey      bool          // get_config shows the key of the cluster
}

// SendSyncSettings is the section sendsync: requests from workers' daemons to daemons
// on the master.
type SendSyncSettings struct {
	Parallel   int           // concurrent requests to one daemon
	Waiting    int           // pending requests of one worker
	AnswerTime time.Duration // timeout for a daemon's answer
}

// EnrolmentSettings is the section enrolment: the port at which agents enrol.
type EnrolmentSettings struct {
	Address         string        // address to listen on; empty means all
	Connections     int           // open at a time
	RatePerAddress  int           // average connections a second from one address; 0 is no limit
	BurstPerAddress int           // connections at once from one address
	HandshakeTime   time.Duration // from a connection to the end of its TLS handshake
}

// RequestSettings is the section requests, which limits the distributed API
// (docs/protocol/dapi.md#the-queue).
type RequestSettings struct {
	Running     int      // functions at once; 0 is 4 for each processor, at least 16
	Open        int      // queued or running requests of one client
	Owed        int      // unanswered requests to one other node
	AnswerBytes ByteSize // of all answers held at once
}

// ExecutorSettings is the section executor: functions of the distributed API that
// another program runs (docs/protocol/executor.md).
type ExecutorSettings struct {
	Program     string        // absolute path; empty: none
	Processes   int           // concurrent processes
	IdleTime    time.Duration // an unused process ends after this time
	AnswerBytes ByteSize      // of one answer
	MemoryBytes ByteSize      // data memory limit of one process
}

// MetricsSettings is the section metrics.
type MetricsSettings struct {
	Address string // host:port of /metrics, /healthz and /readyz; empty = none
}

// LogSettings is the section log.
type LogSettings struct {
	Format string // "text" or "json"
}

// IntegritySettings is the section integrity.
type IntegritySettings struct {
	HoldBroken  bool     // hold back the master's broken keys, ruleset files and agent.conf
	HoldShrink  bool     // hold back a sudden loss of many of the master's files
	ShrinkRatio float64  // fraction of the files that counts as many; above 0, at most 1
	Watch       bool     // notice changed files at once, besides the periodic scan
	CacheBytes  ByteSize // disk space for compressed files that several workers need
}

// CorrelationSettings is the section correlation.
type CorrelationSettings struct {
	MemoryBytes ByteSize // for the events that frequency rules remember, for each processor
	Cluster     bool     // rules in the group cluster_frequency count the events of all nodes
}

// Limits is the section limits, which bounds the memory, disk space and time that other
// nodes can use.
type Limits struct {
	HelloTimeout          time.Duration // from accept to a complete hello
	HelloBytes            ByteSize      // of a frame before the hello is accepted
	FrameTimeout          time.Duration // from a frame's first byte to its last
	Connections           int           // in total
	ConnectionsPerAddress int           // after the hello
	StrangersPerAddress   int           // before the hello
	DividedMessages       int           // incomplete multi-frame messages of one peer
	DividedBytes          ByteSize      // their total size
	DividedAge            time.Duration // time to complete one of them
	Uploads               int           // incomplete or unclaimed files of one peer
	UploadBytes           ByteSize      // of one file
	UploadAge             time.Duration // of one file without progress
	Strings               int           // incomplete or unclaimed long strings of one peer
	StringBytes           ByteSize      // their total size
	StringAge             time.Duration // of one string without progress
	QueueBytes            ByteSize      // unsent bytes for one peer
	ManifestFiles         int           // entries of a peer's list of files
	BundleBytes           ByteSize      // of a package after decompression
	ProbeTimeout          time.Duration // for an old connection to answer when its worker reconnects
	TokenAge              time.Duration // greatest age of a token; 0 accepts all
}

func defaultSettings() Settings {
	return Settings{
		Version:  "4.7.5",
		Metrics:  MetricsSettings{Address: "127.0.0.1:9616"},
		Log:      LogSettings{Format: "text"},
		Services: ServicesSettings{AgentDB: Embedded, Enrolment: Embedded, Listener: Embedded, Analysis: Embedded, SocketTaken: Reclaim},
		AgentDB: AgentDBSettings{
			Connections: 256, MessageBytes: 64 << 10, MessageTime: 10 * time.Second, QueryTime: time.Minute,
		},
		Local: LocalSettings{
			Connections: 1024, Requests: 16, MessageBytes: 32 << 20, MessageTime: 10 * time.Second,
			IdleTime: 2 * time.Minute, ShowKey: true,
		},
		SendSync: SendSyncSettings{Parallel: 4, Waiting: 64, AnswerTime: time.Minute},
		Enrolment: EnrolmentSettings{
			Connections: 16384, RatePerAddress: 1000, BurstPerAddress: 4000, HandshakeTime: 10 * time.Second,
		},
		Requests: RequestSettings{Open: 2048, Owed: 1024, AnswerBytes: 100 << 20},
		Executor: ExecutorSettings{Processes: 2, IdleTime: 5 * time.Minute, AnswerBytes: 64 << 20, MemoryBytes: 1 << 30},
		Integrity: IntegritySettings{
			HoldBroken: true, HoldShrink: true, ShrinkRatio: 0.5, Watch: true, CacheBytes: 1 << 30,
		},
		Correlation: CorrelationSettings{MemoryBytes: 128 << 20},
		Limits: Limits{
			HelloTimeout: 30 * time.Second, HelloBytes: 4 << 10, FrameTimeout: time.Minute,
			Connections: 1024, ConnectionsPerAddress: 256, StrangersPerAddress: 64,
			DividedMessages: 10, DividedBytes: 256 << 20, DividedAge: time.Minute,
			Uploads: 8, UploadBytes: 2 << 30, UploadAge: 10 * time.Minute,
			Strings: 16, StringBytes: 256 << 20, StringAge: 10 * time.Minute,
			QueueBytes: 32 << 20, ManifestFiles: 1_000_000, BundleBytes: 16 << 30,
			ProbeTimeout: 5 * time.Second,
		},
	}
}

// ByteSize is a number of bytes, written as "256MiB", "1.5GiB" or "4096".
type ByteSize int64

var byteUnits = [...]struct {
	name string
	size int64
}{{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}}

// String returns the size in the largest unit that divides it.
func (b ByteSize) String() string {
	for _, u := range byteUnits {
		if b != 0 && int64(b)%u.size == 0 {
			return strconv.FormatInt(int64(b)/u.size, 10) + u.name
		}
	}
	return strconv.FormatInt(int64(b), 10)
}

var byteForm = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?)(?: ?([KMGT]iB|B))?$`)

// ParseByteSize reads a size: a whole number of bytes, or a number with one of
// the units B, KiB, MiB, GiB, TiB. The result is at least 0.
func ParseByteSize(text string) (ByteSize, error) {
	parts := byteForm.FindStringSubmatch(text)
	if parts == nil {
		return 0, fmt.Errorf("%q is not a size; write bytes, or a number with KiB, MiB, GiB or TiB", text)
	}
	unit := int64(1)
	for _, u := range byteUnits {
		if parts[2] == u.name {
			unit = u.size
		}
	}
	if whole, err := strconv.ParseInt(parts[1], 10, 64); err == nil && whole <= math.MaxInt64/unit {
		return ByteSize(whole * unit), nil
	}
	number, err := strconv.ParseFloat(parts[1], 64)
	if bytes := number * float64(unit); err == nil && bytes < 1<<62 && bytes == math.Trunc(bytes) {
		return ByteSize(bytes), nil
	}
	return 0, fmt.Errorf("%q is not a whole number of bytes, or is too large", text)
}
