package config

import (
	"log/slog"
	"time"

	"testudo/internal/files/manifest"
)

// Config is the whole configuration of a node. It does not change after Load.
type Config struct {
	// Home is the node's directory, as given. All other paths are relative to it.
	Home string
	// ConfFile is the ossec.conf that Load read; "" without Load.
	ConfFile string
	// Cluster is the <cluster> section of ossec.conf.
	Cluster Cluster
	// Items, Intervals and DistributedAPI come from cluster.json.
	Items          manifest.Items
	Intervals      Intervals
	DistributedAPI bool // if false, every API request runs on the node that receives it
	// Debug is wazuh_clusterd.debug: 0 info, 1 debug, 2 debug2. DebugUnusable is true
	// if the option is set but invalid; see DebugLevel.
	Debug         int
	DebugUnusable bool
	// Agents, Backup, Database and Shared are the settings around the agent database,
	// from ossec.conf and the internal options. They are read only if AgentDBEmbedded
	// is true.
	Agents   Agents
	Backup   Backup
	Database DatabaseOptions
	Shared   SharedOptions
	// Auth holds the enrolment settings. They are read only if enrolment is embedded.
	Auth Auth
	// Remote holds the settings of the agents' port, and Monitor those for silent
	// agents. They are read only if the listener is embedded.
	Remote  Remote
	Monitor MonitorOptions
	// Analysis holds the settings of event analysis. They are read only if it is
	// embedded.
	Analysis Analysis
	// Testudo is etc/testudo.yaml.
	Testudo Settings

	sources map[string]string // by setting path, the FILE:LINE that set it; no entry for defaults
}

// Role is a node's role in its cluster.
type Role string

// The two roles.
const (
	Master Role = "master"
	Worker Role = "worker"
)

// Cluster is the <cluster> section (docs/configuration.md#cluster).
type Cluster struct {
	Present  bool // ossec.conf has the section; without it, the cluster is disabled
	Disabled bool
	Name     string // of the cluster, equal on all nodes
	NodeName string // of this node, unique
	Role     Role   // may be invalid if Load reported an error
	Key      Secret // 32 letters, digits or underscores
	Port     int    // 1025 to 65534
	BindAddr string // where a master listens
	Nodes    []string
	Hidden   string            // "yes" or "no"; the cluster code ignores it
	Extra    map[string]string // other options of the section, by their lower-case names
}

// MasterAddress returns the address that a worker connects to: the first of Nodes.
func (c *Cluster) MasterAddress() string {
	if len(c.Nodes) == 0 {
		return ""
	}
	return c.Nodes[0]
}

func defaultCluster() Cluster {
	return Cluster{
		Disabled: true, Name: "wazuh", NodeName: "node01", Role: Master, Port: 1516,
		BindAddr: "0.0.0.0", Nodes: []string{"NODE_IP"}, Hidden: "no", Extra: map[string]string{},
	}
}

// Secret is a string that prints as "***".
type Secret string

const masked = "***"

// Reveal returns the secret's text.
func (s Secret) Reveal() string { return string(s) }

// String returns "***", or "" for an empty secret.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return masked
}

// GoString returns String in quotes.
func (s Secret) GoString() string { return `"` + s.String() + `"` }

// MarshalText hides the secret in JSON and similar encodings.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// LogValue hides the secret from log/slog.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// Intervals are the periods, time-outs and sizes of cluster.json
// (docs/configuration.md#clusterjson).
type Intervals struct {
	Worker        WorkerIntervals
	Master        MasterIntervals
	Communication Communication
}

// WorkerIntervals is intervals.worker.
type WorkerIntervals struct {
	SyncIntegrity            time.Duration
	SyncAgentInfo            time.Duration
	SyncAgentGroups          time.Duration // unused, as in Wazuh
	TimeoutAgentGroups       time.Duration
	KeepAlive                time.Duration
	ConnectionRetry          time.Duration
	MaxFailedKeepAlives      int // in a row, before the connection is closed
	AgentGroupsMismatchLimit int // checksum mismatches before a worker asks for all groups
}

// MasterIntervals is intervals.master.
type MasterIntervals struct {
	ProcessPoolSize                int // Wazuh's number of child processes; here it bounds parallel work
	SyncAgentGroups                time.Duration
	TimeoutExtraValid              time.Duration // unused, as in Wazuh
	RecalculateIntegrity           time.Duration
	TimeoutAgentInfo               time.Duration
	AgentGroupStartDelay           time.Duration
	CheckWorkerLastKeepAlive       time.Duration
	MaxAllowedTimeWithoutKeepAlive time.Duration
	MaxLockedIntegrityTime         time.Duration
}

// Communication is intervals.communication.
type Communication struct {
	TimeoutRequest       time.Duration
	TimeoutDAPIRequest   time.Duration
	TimeoutReceivingFile time.Duration
	MaxZipSize           int64   // bytes; upper bound of the package limit
	MinZipSize           int64   // bytes; lower bound of the package limit
	CompressLevel        int     // zlib: 0 to 9, or -1 for the default
	ZipLimitTolerance    float64 // fraction by which the package limit shrinks and grows; at least 0, below 1
}

func defaultIntervals() Intervals {
	return Intervals{
		Worker: WorkerIntervals{
			SyncIntegrity: 9 * time.Second, SyncAgentInfo: 10 * time.Second, SyncAgentGroups: 30 * time.Second,
			TimeoutAgentGroups: 40 * time.Second, KeepAlive: time.Minute, ConnectionRetry: 10 * time.Second,
			MaxFailedKeepAlives: 2, AgentGroupsMismatchLimit: 5,
		},
		Master: MasterIntervals{
			ProcessPoolSize: 2, SyncAgentGroups: 10 * time.Second, TimeoutExtraValid: 40 * time.Second,
			RecalculateIntegrity: 8 * time.Second, TimeoutAgentInfo: 40 * time.Second,
			AgentGroupStartDelay: 30 * time.Second, CheckWorkerLastKeepAlive: time.Minute,
			MaxAllowedTimeWithoutKeepAlive: 2 * time.Minute, MaxLockedIntegrityTime: 1000 * time.Second,
		},
		Communication: Communication{
			TimeoutRequest: 20 * time.Second, TimeoutDAPIRequest: 200 * time.Second,
			TimeoutReceivingFile: 2 * time.Minute, MaxZipSize: 1 << 30, MinZipSize: 30 << 20,
			CompressLevel: 1, ZipLimitTolerance: 0.2,
		},
	}
}

// Default returns the configuration of a home without any files: the built-in values,
// with the cluster disabled.
func Default(home string) *Config {
	return &Config{
		Home: home, Cluster: defaultCluster(), Items: manifest.DefaultItems(), Intervals: defaultIntervals(),
		DistributedAPI: true, Agents: defaultAgents(), Backup: defaultBackup(),
		Database: defaultDatabase(), Shared: defaultShared(), Auth: defaultAuth(),
		Analysis: defaultAnalysis(), Remote: defaultRemote(), Monitor: defaultMonitor(),
		Testudo: defaultSettings(), sources: map[string]string{},
	}
}

// DebugLevel combines wazuh_clusterd.debug with the number of -d flags: 0 info, 1
// debug, 2 debug2. A non-zero option overrides the flags, and an invalid one forces 0
// (docs/configuration.md#internal-options).
func (c *Config) DebugLevel(flags int) int {
	switch {
	case c.DebugUnusable:
		return 0
	case c.Debug > 0:
		return c.Debug
	}
	return min(max(flags, 0), 2)
}
