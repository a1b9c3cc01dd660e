package config

import (
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/lazyregexp"
)

// Settings holds the contents of etc/testudo.yaml: the settings that Wazuh does not
// have.
type Settings struct {
	Version       string        // wazuhversion.Auto, or the version that the node presents
	Follow        string        // Auto, "true" or "false"; see Config.Follows
	AutoRebalance bool          // the master brings agents back to a node that has lost them
	Masters       []MasterEntry // the master-eligible nodes; empty if the master is fixed
	Lists         []ListSource
	Metrics       MetricsSettings
	Log           LogSettings
	Services      ServicesSettings
	AgentDB       AgentDBSettings
	Local         LocalSettings
	SendSync      SendSyncSettings
	Enrolment     EnrolmentSettings
	Requests      RequestSettings
	Executor      ExecutorSettings
	Execd         ExecdSettings
	Integrity     IntegritySettings
	History       HistorySettings
	Sources       SourceSettings
	Correlation   CorrelationSettings
	Spool         SpoolSettings
	Limits        Limits

	Notifications NotificationSettings
	Mail          MailSettings
	Retention     RetentionSettings
	Agentless     AgentlessSettings
	Users         UserSettings

	RefuseSharedKey bool           // a master admits only nodes with an identity
	TrustedProxies  []netip.Prefix // the load balancers that are trusted to report a client's address
}

// UserSettings is the "users" section of testudo.yaml.
type UserSettings struct {
	DefaultPasswords bool // a new rbac.db gets Wazuh's well-known passwords instead of random ones
}

// Values of the services.* settings. An embedded service runs in this node. An external
// one is a Wazuh daemon that runs in the same installation directory.
const (
	Embedded = "embedded"
	External = "external"
)

// ServicesSettings is the "services" section of testudo.yaml.
type ServicesSettings struct {
	// Choice holds the setting of each Service: Auto, Embedded or External. Config.Runs
	// interprets it.
	Choice [serviceCount]string
	// SocketTaken is the node's reaction when another process takes one of its sockets:
	// Reclaim or StepAside.
	SocketTaken string
}

// Values of services.socket_taken.
const (
	Reclaim   = "reclaim"
	StepAside = "step_aside"
)

// AgentDBSettings is the "agentdb" section of testudo.yaml. It configures the embedded
// agent database and its socket.
type AgentDBSettings struct {
	SQLWrites    bool          // allow the "global sql" command to change data
	Connections  int           // maximum number of open connections
	MessageBytes ByteSize      // maximum size of a request
	MessageTime  time.Duration // timeout for sending or receiving one message
	QueryTime    time.Duration // timeout for executing one request
	FileBytes    ByteSize      // maximum size of one agent's database
}

// LocalSettings is the "local" section of testudo.yaml. It configures the socket that
// programs on the same machine connect to.
type LocalSettings struct {
	Connections  int           // maximum number of open connections
	Requests     int           // maximum number of concurrent requests from one program
	MessageBytes ByteSize      // maximum size of a request
	MessageTime  time.Duration // timeout for sending or receiving one frame
	IdleTime     time.Duration // a program without pending requests is disconnected after this time
	ShowKey      bool          // include the cluster key in the reply to "get_config"
}

// SendSyncSettings is the "sendsync" section of testudo.yaml. It limits the requests
// that daemons on workers send to daemons on the master.
type SendSyncSettings struct {
	Parallel   int           // maximum number of concurrent requests to one daemon
	Waiting    int           // maximum number of pending requests from one worker
	AnswerTime time.Duration // timeout for a daemon's answer
}

// EnrolmentSettings is the "enrolment" section of testudo.yaml. It configures the port
// at which agents enrol.
type EnrolmentSettings struct {
	Address         string        // address to listen on; empty means all
	Connections     int           // maximum number of open connections
	RatePerAddress  int           // maximum average connections per second from one address; 0 means no limit
	BurstPerAddress int           // maximum number of connections in a burst from one address
	HandshakeTime   time.Duration // timeout for the TLS handshake of a new connection
}

// RequestSettings is the "requests" section of testudo.yaml, which limits requests to
// the distributed API (docs/internals/dapi.md#the-queue).
type RequestSettings struct {
	Running     int      // maximum concurrent API calls; 0 means 4 per processor, but at least 16
	Open        int      // maximum number of queued or running requests from one client
	Owed        int      // maximum number of unanswered requests to any one other node
	AnswerBytes ByteSize // maximum total size of the answers held in memory
}

// ExecutorSettings is the "executor" section of testudo.yaml. It configures an external
// program that runs the API functions that the node itself lacks
// (docs/internals/executor.md).
type ExecutorSettings struct {
	Program     string        // absolute path of the program; empty disables it
	Processes   int           // maximum number of concurrent processes
	IdleTime    time.Duration // a process is stopped after being idle for this long
	AnswerBytes ByteSize      // maximum size of an answer
	MemoryBytes ByteSize      // data memory limit of one process
}

// MetricsSettings is the "metrics" section of testudo.yaml.
type MetricsSettings struct {
	Address  string // host:port that serves /metrics, /healthz and /readyz; empty disables them
	Profiles bool   // also serve /debug/pprof, to clients on the same machine
}

// LogSettings is the "log" section of testudo.yaml.
type LogSettings struct {
	Format string // "text" or "json"
}

// IntegritySettings is the "integrity" section of testudo.yaml, which configures file
// synchronisation.
type IntegritySettings struct {
	HoldBroken  bool     // don't distribute a broken client.keys, ruleset file or agent.conf
	HoldShrink  bool     // if many files vanish from the master, don't delete them on workers yet
	ShrinkRatio float64  // fraction of lost files that triggers HoldShrink; above 0, at most 1
	Watch       bool     // use file system notifications in addition to the periodic scan
	CacheBytes  ByteSize // disk space for compressed files that several workers need
}

// SourceSettings is the "sources" section of testudo.yaml, which says when a source of logs counts
// as steady, and as silent.
type SourceSettings struct {
	LearnTime   time.Duration
	SilenceTime time.Duration
}

// HistorySettings is the "history" section of testudo.yaml, which bounds the master's history
// of changes.
type HistorySettings struct {
	Entries int
	Bytes   ByteSize
}

// CorrelationSettings is the "correlation" section of testudo.yaml, which configures
// frequency rules.
type CorrelationSettings struct {
	MemoryBytes ByteSize // memory limit per processor for the events that frequency rules remember
	Cluster     bool     // rules in the group "cluster_frequency" count events from all nodes
	EventTime   bool     // late lines count by their own times
}

// SpoolSettings is the "spool" section of testudo.yaml.
type SpoolSettings struct {
	Bytes ByteSize // disk space for the events that wait for the analysis
}

// Limits is the "limits" section of testudo.yaml. It bounds the memory, disk space and
// time that other nodes can use up on this one.
type Limits struct {
	HelloTimeout          time.Duration // time that a new connection has to authenticate with a "hello" message
	HelloBytes            ByteSize      // maximum frame size before the peer is authenticated
	FrameTimeout          time.Duration // timeout for sending or receiving one frame
	Connections           int           // maximum number of connections to the cluster port
	ConnectionsPerAddress int           // maximum number of authenticated connections from one address
	StrangersPerAddress   int           // maximum number of unauthenticated connections from one address
	DividedMessages       int           // maximum number of incomplete multi-frame messages from one peer
	DividedBytes          ByteSize      // maximum total size of one peer's incomplete multi-frame messages
	DividedAge            time.Duration // timeout for receiving all frames of a multi-frame message
	Uploads               int           // maximum number of one peer's uploaded files, unfinished or unprocessed
	UploadBytes           ByteSize      // maximum size of one uploaded file
	UploadAge             time.Duration // an upload is dropped after this long without progress
	Strings               int           // maximum number of one peer's chunked payloads held in memory
	StringBytes           ByteSize      // maximum total size of one peer's chunked payloads
	StringAge             time.Duration // a chunked payload is dropped after this long without progress
	QueueBytes            ByteSize      // maximum number of bytes queued for sending to one peer
	ManifestFiles         int           // maximum number of entries in a peer's list of files
	BundleBytes           ByteSize      // maximum size of a bundle of files after decompression
	ProbeTimeout          time.Duration // when a worker reconnects, how long its old connection has to answer
	ElectionTimeout       time.Duration // master-eligible nodes consider a peer lost after this much silence
	CertificateLifetime   time.Duration // how long a joined node's certificate is valid
	TokenAge              time.Duration // maximum age of an encrypted (Fernet) message; 0 accepts any age
}

func defaultSettings() Settings {
	return Settings{
		Version:       wazuhversion.Auto,
		Follow:        Auto,
		AutoRebalance: true,
		Metrics:       MetricsSettings{Address: "127.0.0.1:9616"},
		Log:           LogSettings{Format: "text"},
		Services:      ServicesSettings{Choice: defaultChoices(), SocketTaken: Reclaim},
		AgentDB: AgentDBSettings{
			Connections: 256, MessageBytes: 64 << 10, MessageTime: 10 * time.Second, QueryTime: time.Minute, FileBytes: 2 * gibi,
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
		Execd:    ExecdSettings{TimeLimit: time.Minute},
		Integrity: IntegritySettings{
			HoldBroken: true, HoldShrink: true, ShrinkRatio: 0.5, Watch: true, CacheBytes: 1 << 30,
		},
		History:       HistorySettings{Entries: 200, Bytes: 256 << 20},
		Sources:       SourceSettings{LearnTime: 24 * time.Hour, SilenceTime: 15 * time.Minute},
		Agentless:     AgentlessSettings{TimeLimit: 15 * time.Minute},
		Notifications: NotificationSettings{MaxAge: 24 * time.Hour},
		Mail:          MailSettings{TLS: MailOpportunisticTLS},
		Correlation:   CorrelationSettings{MemoryBytes: 128 << 20},
		Spool:         SpoolSettings{Bytes: 1 << 30},
		Limits: Limits{
			HelloTimeout: 30 * time.Second, HelloBytes: 4 << 10, FrameTimeout: time.Minute,
			Connections: 1024, ConnectionsPerAddress: 256, StrangersPerAddress: 64,
			DividedMessages: 10, DividedBytes: 256 << 20, DividedAge: time.Minute,
			Uploads: 8, UploadBytes: 2 << 30, UploadAge: 10 * time.Minute,
			Strings: 16, StringBytes: 256 << 20, StringAge: 10 * time.Minute,
			QueueBytes: 32 << 20, ManifestFiles: 1_000_000, BundleBytes: 16 << 30,
			ProbeTimeout: 5 * time.Second, ElectionTimeout: 500 * time.Millisecond, CertificateLifetime: 90 * 24 * time.Hour,
		},
	}
}

// ByteSize is a number of bytes, written as "256MiB", "1.5GiB" or "4096".
type ByteSize int64

var byteUnits = [...]struct {
	name string
	size int64
}{{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}}

// String returns the size in the largest unit that divides it evenly.
func (b ByteSize) String() string {
	for _, u := range byteUnits {
		if b != 0 && int64(b)%u.size == 0 {
			return strconv.FormatInt(int64(b)/u.size, 10) + u.name
		}
	}
	return strconv.FormatInt(int64(b), 10)
}

var byteForm = lazyregexp.New(`(?i)^([0-9]+(?:\.[0-9]+)?)(?: ?([KMGT]iB|B))?$`)

// ParseByteSize reads a size: a whole number of bytes, or a number with one of
// the units B, KiB, MiB, GiB, TiB. The result is at least 0.
func ParseByteSize(text string) (ByteSize, error) {
	parts := byteForm.FindStringSubmatch(text)
	if parts == nil {
		return 0, fmt.Errorf("%q is not a size; write bytes, or a number with KiB, MiB, GiB or TiB", text)
	}
	unit := int64(1)
	for _, u := range byteUnits {
		if strings.EqualFold(parts[2], u.name) {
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
