package config

import (
	"log/slog"
	"math"
	"net"
	"strconv"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/wazuhversion"
)

// Config is the whole configuration of a node. It does not change after Load; a node that
// applies new settings makes a copy with Config.With.
type Config struct {
	// Home is the node's installation directory, exactly as it was passed in. All other
	// paths are relative to it.
	Home string
	// ConfFile is the path of the ossec.conf that Load read. It is empty if the Config
	// didn't come from Load.
	ConfFile string
	// Installed is the release of the Wazuh installation in the home; zero if there is none.
	Installed wazuhversion.Release `setting:"the installed release of Wazuh"`
	// HasIdentity is true if the home had layout.Identity when Load ran.
	HasIdentity bool `setting:"-"`
	// Cluster is the <cluster> section of ossec.conf.
	Cluster Cluster
	// Items, Intervals and DistributedAPI come from cluster.json.
	Items          manifest.Items `setting:"files"`
	Intervals      Intervals
	DistributedAPI bool `setting:"distributed_api.enabled"` // if false, every API request runs on the node that receives it
	// Debug is the log level from the option wazuh_clusterd.debug: 0 is info, 1 is
	// debug, 2 is debug2. DebugUnusable is true if the option is set but invalid; see
	// DebugLevel.
	Debug         int  `setting:"wazuh_clusterd.debug"`
	DebugUnusable bool `setting:"wazuh_clusterd.debug"`
	// Agents, Backup, Database and Shared are the settings of the agent database and
	// related tasks, from ossec.conf and the internal options. They are ignored unless
	// the node runs AgentDBService.
	Agents   Agents
	Backup   Backup
	Database DatabaseOptions
	Shared   SharedOptions
	// Auth holds the enrolment settings. They are ignored if an external daemon handles
	// enrolment.
	Auth Auth
	// Remote holds the settings of the port that agents connect to. Monitor says what
	// to do about disconnected agents. Both are ignored if an external daemon listens
	// for agents.
	Remote  Remote
	Monitor MonitorOptions
	// Analysis holds the settings of event analysis. They are ignored if an external
	// daemon does the analysis.
	Analysis Analysis
	// Notifications holds the destinations of alerts.
	Notifications Notifications
	// Indexer says what the node sends to OpenSearch.
	Indexer Indexer

	// Bucket and DailyBackup say what the node keeps in object stores.
	Bucket      Bucket
	DailyBackup DailyBackup

	Heartbeat Heartbeat
	Sigma     SigmaSource

	// SSO holds the settings of single sign-on.
	SSO SSO

	Vulnerabilities Vulnerabilities
	// Daily holds the options for the daily processing of old logs.
	Daily DailyOptions
	// Reports holds the settings of the daily mail reports.
	Reports Reports
	// Agentless holds the settings for monitoring agentless devices.
	Agentless Agentless
	// LocalFiles holds the logs of this machine that the node reads.
	LocalFiles LocalFiles `setting:"localfile"`
	// Upgrades holds the settings for upgrading agents.
	Upgrades Upgrades `setting:"agent-upgrade"`
	// Execd holds the settings for running active responses on this machine.
	Execd Execd
	// API holds the settings from api.yaml. APIError is the file's first error, or nil.
	API      APIConf
	APIError error `setting:"api"`
	// Testudo holds the settings from etc/testudo.yaml.
	Testudo Settings `setting:"/"`

	sources map[string]string // maps a setting's path to the FILE:LINE that set it; defaults are absent

	asClusterd   bool               // see LoadOptions.AsClusterd
	leftToDaemon [serviceCount]bool // indexed by Service; true if the choice Auto resolves to External

	files     map[string][]byte // during Load: LoadOptions.Files
	overrides overrides         // during Load

	overridden []string // see Overridden

	// These fields are for Reread.
	external      []Service            // see LoadOptions.External
	hadAPIConf    bool                 // api.yaml existed
	yielded       [serviceCount]string // the choices that WithExternal has replaced
	otherServices []string             // the settings of the services that the files assign otherwise

	demands    []demand  // the settings that need a daemon in order to take effect
	noUpgrades bool      // <agent-upgrade> is turned off
	written    []Setting // the options in the ossec.conf sections that the node reads, with their unparsed values
}

// Role is a node's role in its cluster.
type Role string

// The two roles.
const (
	Master Role = "master"
	Worker Role = "worker"
)

// Cluster is the <cluster> section (docs/reference/settings.md#cluster).
type Cluster struct {
	Present  bool // ossec.conf has the section; without it, the cluster is disabled
	Disabled bool
	Name     string // name of the cluster; must be the same on all nodes
	NodeName string // name of this node; must be unique in the cluster
	Role     Role   `setting:"node_type"` // may be invalid if Load reported an error
	Key      Secret // 32 letters, digits or underscores; may be empty on a fixed master, or unless Config.NeedsKey
	Port     int    // 1025 to 65534
	BindAddr string // address on which a master listens for workers
	Nodes    []string
	Hidden   string            // "yes" or "no"; the cluster code ignores it
	Extra    map[string]string // all other options in the section, keyed by lower-case name
	HAProxy  *HAProxy          `setting:"haproxy_helper"` // nil without <haproxy_helper>
}

// MasterAddress returns the address that a worker connects to: the first of Nodes. It is
// HOST or HOST:PORT.
func (c *Cluster) MasterAddress() string {
	if len(c.Nodes) == 0 {
		return ""
	}
	return c.Nodes[0]
}

// MasterHostPort splits MasterAddress. Without a port there, the master has this node's Port.
func (c *Cluster) MasterHostPort() (host string, port int) {
	host, text, err := net.SplitHostPort(c.MasterAddress())
	if number, _ := strconv.ParseUint(text, 10, 32); err == nil && number > 0 && number <= math.MaxUint16 {
		return host, int(number)
	}
	return c.MasterAddress(), c.Port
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

// GoString returns the result of String in double quotes.
func (s Secret) GoString() string { return `"` + s.String() + `"` }

// MarshalText hides the secret in JSON and similar encodings.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// LogValue hides the secret from log/slog.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// Intervals are the periods, time-outs and sizes of cluster.json
// (docs/reference/settings.md#clusterjson).
type Intervals struct {
	Worker        WorkerIntervals
	Master        MasterIntervals
	Communication Communication
}

// WorkerIntervals is the "intervals.worker" section of cluster.json.
type WorkerIntervals struct {
	SyncIntegrity            time.Duration
	SyncAgentInfo            time.Duration
	SyncAgentGroups          time.Duration // unused, as in Wazuh
	TimeoutAgentGroups       time.Duration
	KeepAlive                time.Duration
	ConnectionRetry          time.Duration
	MaxFailedKeepAlives      int // consecutive failed keep-alives after which the connection is closed
	AgentGroupsMismatchLimit int // checksum mismatches after which a worker requests all agents' groups
}

// MasterIntervals is the "intervals.master" section of cluster.json.
type MasterIntervals struct {
	ProcessPoolSize                int // in Wazuh, the number of child processes; here, a limit on parallel work
	SyncAgentGroups                time.Duration
	TimeoutExtraValid              time.Duration // unused, as in Wazuh
	RecalculateIntegrity           time.Duration
	TimeoutAgentInfo               time.Duration
	AgentGroupStartDelay           time.Duration
	CheckWorkerLastKeepAlive       time.Duration
	MaxAllowedTimeWithoutKeepAlive time.Duration
	MaxLockedIntegrityTime         time.Duration
}

// Communication is the "intervals.communication" section of cluster.json.
type Communication struct {
	TimeoutRequest       time.Duration
	TimeoutDAPIRequest   time.Duration
	TimeoutReceivingFile time.Duration
	MaxZipSize           int64   // upper bound of the adaptive size limit for a bundle of files, in bytes
	MinZipSize           int64   // lower bound of the size limit for a bundle of files, in bytes
	CompressLevel        int     // zlib compression level: 0 to 9, or -1 for the default
	ZipLimitTolerance    float64 // fraction by which each adjustment changes the bundle size limit, in [0, 1)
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

// Default returns the configuration of an installation that has no configuration files:
// the built-in values, with the cluster disabled.
func Default(home string) *Config {
	return &Config{
		Home:            home,
		Cluster:         defaultCluster(),
		Items:           manifest.DefaultItems(),
		Intervals:       defaultIntervals(),
		DistributedAPI:  true,
		Agents:          defaultAgents(),
		Backup:          defaultBackup(),
		Database:        defaultDatabase(),
		Shared:          defaultShared(),
		Auth:            defaultAuth(),
		Analysis:        defaultAnalysis(),
		Remote:          defaultRemote(),
		Monitor:         defaultMonitor(),
		Daily:           defaultDaily(),
		Execd:           Execd{RequestTimeout: 60, MaxRestartLock: 600},
		Upgrades:        defaultUpgrades(),
		Notifications:   defaultNotifications(),
		Testudo:         defaultSettings(),
		sources:         map[string]string{},
		API:             defaultAPIConf(),
		Indexer:         defaultIndexer(),
		Vulnerabilities: defaultVulnerabilities(),
		leftToDaemon:    [serviceCount]bool{APIService: true},
		Bucket:          defaultBucket(),
		DailyBackup:     defaultDailyBackup(),
		SSO:             defaultSSO(),
		Heartbeat:       defaultHeartbeat(),
		Sigma:           defaultSigmaSource(),
	}
}

// DebugLevel returns the log level (0 is info, 1 is debug, 2 is debug2), given the
// number of -d flags on the command line. If the option wazuh_clusterd.debug is
// non-zero, it overrides the flags. If it is invalid, the level is 0
// (docs/reference/settings.md#internal-options).
func (c *Config) DebugLevel(flags int) int {
	switch {
	case c.DebugUnusable:
		return 0
	case c.Debug > 0:
		return c.Debug
	}
	return min(max(flags, 0), 2)
}
