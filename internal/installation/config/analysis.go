package config

import (
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
)

// Analysis holds the settings of event analysis, from ossec.conf and the internal
// options analysisd.* (docs/get-logs-in.md). They are read only if the node runs
// AnalysisService; see LoadAnalysis.
type Analysis struct {
	JSONAlerts   bool // <jsonout_output>: write alerts.json
	TextAlerts   bool // <alerts_log>: write alerts.log
	TextArchives bool // <logall>: write archives.log
	JSONArchives bool // <logall_json>: write archives.json

	StatsLevel        int           // <stats>: level of the "too many events" alert; 0 turns statistics off
	MemorySize        int           // <memory_size>: number of past events that frequency rules need room for; at least 2048
	WhiteList         []string      `setting:"/global.white_list"` // <white_list>: addresses and host patterns that active responses never block
	RotateInterval    time.Duration // <rotate_interval>: time between log rotations; 0 means daily
	MaxOutputSize     ByteSize      // <max_output_size>: rotate a log at this size; 0 means no limit
	CustomAlertOutput string        // <custom_alert_output>: format of alerts.log; "" is the default
	EPS               EPSLimit

	LogAlertLevel   int // lowest rule level that produces an alert
	EmailAlertLevel int // lowest level at which an alert has its mail flag set

	FileIntegrity FileIntegrity `setting:"/syscheck"`

	Ruleset   Ruleset  `setting:"/ruleset"`
	Labels    []Label  `setting:"/labels"` // labels for the manager's own events (agent 000)
	RuleTest  RuleTest `setting:"/rule_test"`
	Commands  []ResponseCommand
	Responses []ActiveResponse
	Reported  ReportedSettings `setting:"/global"`
	Options   AnalysisOptions

	Release *wazuhversion.Current `setting:"-"` // see Config.HomeRelease; nil means 4.7.5
}

// EPSLimit is the events-per-second limit, from <limits><eps>. It allows at most
// Maximum*Timeframe events in any window of Timeframe seconds.
type EPSLimit struct {
	Maximum   int // events per second; 0 means no limit
	Timeframe int // length of the window in seconds
}

// defaultEPSTimeframe is the Timeframe of an <eps> section that sets none.
const defaultEPSTimeframe = 10

// Ruleset lists the files with decoders, rules and lists. Paths are relative to the
// installation directory.
type Ruleset struct {
	DecoderDirs, RuleDirs         []RulesetDir
	DecoderIncludes, RuleIncludes []string // single files, in addition to the directories
	DecoderExcludes, RuleExcludes []string // file names or paths to skip in the directories
	Lists                         []string // paths of lookup lists as rules refer to them, without ".cdb"
}

// RulesetDir is a directory of decoder or rule files.
type RulesetDir struct {
	Path    string
	Pattern string // OS_Regex pattern; only files whose path matches it are loaded
}

// Label is a key and value that is added to the alerts for this node's own events.
type Label struct {
	Key, Value string
	Hidden     bool
}

// RuleTest is <rule_test>, the settings of the logtest socket.
type RuleTest struct {
	Enabled        bool
	Threads        int // maximum number of concurrent requests; 0 ("auto") means one per processor
	MaxSessions    int
	SessionTimeout time.Duration
}

// ResponseCommand is a <command> that active responses run.
type ResponseCommand struct {
	Name, Executable, ExtraArgs string
	TimeoutAllowed              bool
}

// ActiveResponse is an <active-response> that is not disabled.
type ActiveResponse struct {
	Command    string
	Location   string   // the text of <location>
	Locations  []string // the places that Location names: "server", "local", "defined-agent", "defined-group" or "all", in this order
	AgentID    string
	AgentGroup string // names of groups, separated by commas
	RulesID    string
	RulesGroup string
	Level      int
	Timeout    int // seconds
	Line       int `setting:"-"` // line of the section in ossec.conf
}

// ReportedSettings are options of <global> that have no effect. The analysis only includes
// them when it reports its configuration.
type ReportedSettings struct {
	EmailNotification bool
	IntegrityChecking int
	RootkitDetection  int
	HostInformation   int
	PreludeOutput     bool
	ZeroMQOutput      bool
}

// AnalysisOptions are the internal options analysisd.*.
type AnalysisOptions struct {
	DefaultTimeframe int // in seconds, for rules without a timeframe
	StatsMaxDiff     int
	StatsMinDiff     int
	StatsPercentDiff int
	FTSListSize      int
	FTSMinSize       int // fts_min_size_for_str: two <fts> values match if their common prefix is longer than this
	LogFirewall      bool
	DecoderOrderSize int // maximum number of fields in a decoder's <order>, and in a rule
	LabelCacheAge    time.Duration
	ShowHiddenLabels bool
	OpenFiles        int           // rlimit_nofile: no effect, only shown when the configuration is queried
	MinRotate        time.Duration // min_rotate_interval: shortest time between log rotations
	EventThreads     int           // number of analysis goroutines; 0 means one per processor
	RuleThreads      int           // rule_matching_threads: like EventThreads; the larger of the two is used
	StateInterval    time.Duration // time between updates of wazuh-analysisd.state; 0 disables the file
	Debug            int
	Queues           AnalysisQueues
}

// AnalysisQueues are the queue sizes from the options analysisd.*_queue_size, as
// numbers of events.
type AnalysisQueues struct {
	Event, Syscheck, Syscollector, Rootcheck, SCA, Hostinfo, Winevt, Output int
	Archives, Statistical, Alerts, Firewall, FTS, DBSync, Upgrade           int
}

// Defaults for an ossec.conf that names no directory of decoders or rules.
const (
	defaultPattern = ".xml$"
)

const minMemorySize = 2048

func defaultRuleset() Ruleset {
	return Ruleset{
		DecoderDirs: []RulesetDir{{layout.ShippedDecodersDir, defaultPattern}},
		RuleDirs:    []RulesetDir{{layout.ShippedRulesDir, defaultPattern}},
	}
}

func defaultAnalysis() Analysis {
	const queue = 16384
	return Analysis{
		JSONAlerts: true, TextAlerts: true, StatsLevel: 4, MemorySize: 8192,
		LogAlertLevel: 1, EmailAlertLevel: 7, Ruleset: defaultRuleset(),
		FileIntegrity: FileIntegrity{AlertNewFiles: true, IgnoreFrequency: 10, IgnoreTimeframe: hour},

		RuleTest: RuleTest{Enabled: true, Threads: 1, MaxSessions: 64, SessionTimeout: 15 * time.Minute},
		Reported: ReportedSettings{IntegrityChecking: 8, RootkitDetection: 8, HostInformation: 8},
		Options: AnalysisOptions{
			DefaultTimeframe: 360, StatsMaxDiff: 999000, StatsMinDiff: 1250, StatsPercentDiff: 150,
			FTSListSize: 32, FTSMinSize: 14, LogFirewall: true, DecoderOrderSize: 256,
			LabelCacheAge: 10 * time.Second, OpenFiles: 458752, MinRotate: 10 * time.Minute,
			StateInterval: 5 * time.Second,
			Queues: AnalysisQueues{
				queue, queue, queue, queue, queue, queue, queue, queue, queue, queue, queue, queue, queue, queue, queue,
			},
		},
	}
}
