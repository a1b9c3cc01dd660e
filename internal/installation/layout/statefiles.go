package layout

// This file declares the files of a node's state. Its comments are the table in
// docs/reference/home.md#state: a block's comment is a heading, and a constant's comment is a row.

// Agents and their data.
const (
	// GlobalDB holds the agents and their groups. Each agent's own data is in NNN.db beside it (docs/reference/databases.md).
	GlobalDB = "queue/db/global.db"
	// TaskDB holds the tasks that upgrade agents.
	TaskDB = "queue/tasks/tasks.db"
	// UpgradesDir holds the packages for upgrades of agents. It exists only while there are jobs.
	UpgradesDir = "queue/tasks/testudo-upgrades"
	// AgentTimestamps records when each agent was enrolled. Root must create it, because the node doesn't own queue/.
	AgentTimestamps = "queue/agents-timestamp"
	// CountersDir holds the agents' message counters, which prevent replays.
	CountersDir = "queue/rids"
	// AgentStays records how current each agent's data is on this node. Without it, the node checks that data
	// again (docs/internals/formats.md#agents-stays).
	AgentStays = DatabaseDir + "/testudo-stays.jsonl"
	// AgentNames holds the earlier names of renamed agents (docs/reference/backup.md#ids-of-agents).
	AgentNames = "queue/db/testudo-names.json"
	// Arrivals records when each agent has last sent each type of events to this node. Without it, the master's
	// copy counts (docs/reference/coverage.md#types-of-events).
	Arrivals = "queue/db/testudo-arrivals.json"
)

// Keys and enrolment.
const (
	// KeysLock is locked by every program while it changes client.keys.
	KeysLock = "var/run/testudo-keys.lock"
	// KeysOpenLock is shared by the processes that have the keys open, and so reveals a crash.
	KeysOpenLock = "var/run/testudo-keys.open"
	// KeysMark holds the highest agent id, and says whether the keys are open.
	KeysMark = "queue/db/testudo-keys"
	// UnconfirmedKeys lists the enrolments that no agent had confirmed when the master stopped.
	UnconfirmedKeys = "queue/db/testudo-held"
	// UnwrittenGroups holds the groups of new agents while the master's agent database is down.
	UnwrittenGroups = "queue/db/testudo-unwritten"
)

// The node's place in its cluster.
const (
	// TableFiles holds the small tables of the cluster's state, each in testudo-TABLE.json. Its latest changes are
	// in a file that ends in .changes, and an unreadable file is set aside as .damaged-TIME. The mode is 0600,
	// because the tables identity, shared-key and history hold secrets (docs/reference/state.md).
	TableFiles = DatabaseDir + "/testudo-*.json*"
	// MastersDir holds the election's state on a master-eligible node, with mode 0750. On other nodes it is empty.
	MastersDir = "queue/masters"
	// KnownMasters lists the master-eligible nodes that this node last learned of.
	KnownMasters = "queue/db/testudo-masters.json"
	// SavedVersion holds the Wazuh version that the node presents at its next start. It also records when the home
	// was first used, a master's last refusal, and the workers that follow this
	// node (docs/reference/wazuh.md#the-version-that-a-node-presents).
	SavedVersion = "queue/db/testudo-version.json"
	// Readiness records whether the node has had the cluster's files, and whether it was revoked.
	Readiness = "queue/db/testudo-readiness.json"
	// Drain records whether the node is drained, and how many agents it had (docs/reference/agents.md#moving-agents).
	Drain = "queue/db/testudo-drain.json"
	// CoverageSnapshot is a worker's list of the other nodes and the gaps in their alerts, in case you promote it.
	CoverageSnapshot = "queue/db/testudo-outline.json"
	// Uptime records when the node has analysed events, so that outages can be reported (docs/reference/health-alerts.md#outages).
	Uptime = "queue/db/testudo-uptime.json"
	// TrustedTime records when the node last ran, and the jumps of its clock. Without it, the node trusts the
	// present date (docs/reference/settings.md#what-waits-for-a-trusted-date).
	TrustedTime = "queue/db/testudo-clock.json"
)

// Synchronised files.
const (
	// ClusterDB holds the state of each synchronised file on each node.
	ClusterDB = "queue/db/cluster.db"
	// ClusterDir holds the transfers between nodes, in a directory of mode 0770 for each worker. Each start empties these.
	ClusterDir = "queue/cluster"
	// SpoolDir is a master's cache of compressed files. It is emptied at each start, and when the disk is full.
	SpoolDir = "queue/cluster/.spool"
	// Digests caches the hashes of the synchronised files, which speeds up the start.
	Digests = "queue/db/testudo-digests"
	// AcceptedFiles holds the last manifest that the master has approved for its
	// workers (docs/internals/formats.md#state-of-synchronised-files).
	AcceptedFiles = "queue/db/testudo-accepted.json"
	// ReleasedDir holds the master's last good copies of synchronised files.
	ReleasedDir = "queue/db/testudo-released"
	// Removals records deliberate deletions of synchronised files, so that the master doesn't hold them back.
	Removals = "queue/db/testudo-removals"
	// KeysLostMark exists while the master holds back an emptied client.keys.
	KeysLostMark = "queue/db/testudo-keys-lost"
	// CommittedFiles records the last committed version that the node had of each file.
	CommittedFiles = "queue/db/testudo-committed.json"
	// IncomingFiles lists the files of an update while they are moved into place.
	IncomingFiles = "queue/db/testudo-incoming.json"
	// FilesOrigin identifies the history of the elected master that has supplied the files.
	FilesOrigin = "queue/db/testudo-history"
	// RewriteJournals holds the old and new content of a mounted file while it is
	// overwritten (docs/reference/home.md#linked-and-mounted-files).
	RewriteJournals = DatabaseDir + "/testudo-rewrite-*" // package atomicfile repeats it, because it can't import this one
)

// Settings and their history.
const (
	// SettingsState holds the shared settings that the node has installed or accepted, and its last good files. Only
	// a node that follows the master or has followers has it (docs/internals/formats.md#shared-settings).
	SettingsState = "queue/db/testudo-settings"
	// SettingsJournal holds a change of several files of settings until all are written.
	SettingsJournal = "queue/db/testudo-settings.journal"
	// LastGoodSettings holds the files of settings with which the node last ran, with
	// mode 0600 (docs/reference/configuration.md#last-good-settings).
	LastGoodSettings = "queue/db/testudo-last-good.json"
	// LastGoodRuleset holds the files of the last ruleset that loaded.
	LastGoodRuleset = "queue/db/testudo-ruleset.zip"
	// LastGoodTrusted holds the last readable list of trusted addresses (docs/reference/active-response.md#trusted-addresses).
	LastGoodTrusted = "queue/db/testudo-trusted.json"
	// HistoryDir holds a fixed master's earlier versions of files, including
	// secrets (docs/reference/configuration.md#history).
	HistoryDir = "queue/db/testudo-history-files"
)

// Events and the audit log.
const (
	// EventSpoolDir holds the events that wait for the analysis, and the counts of frequency rules (docs/reference/spool.md).
	EventSpoolDir = "queue/db/testudo-spool"
	// EventSpoolMark exists while the node runs or events wait. It lets the next start report missing files of the
	// spool, and active responses that a crash may have lost.
	EventSpoolMark = "queue/db/testudo-spool.active"
	// EventLoss records when the node last lost events, so that searches can report a gap (docs/reference/search.md#gaps).
	EventLoss = "queue/db/testudo-loss.json"
	// RecordsDir holds the audit records that wait for the analysis (docs/reference/records.md).
	RecordsDir = "queue/db/testudo-records"
	// OfflineWrites lists the files that commands have changed while the node was stopped.
	OfflineWrites = "queue/db/testudo-written.json"
	// FirstSeenDir holds what the rules remember for "first time seen" (docs/reference/rules.md#what-the-rules-remember).
	FirstSeenDir = "queue/fts"
	// DiffDir holds earlier contents, with which rules and agentless checks compare new ones.
	DiffDir = "queue/diff"
	// LogZones holds the learned time zones of logs. Without it, the node learns them
	// again (docs/reference/origins.md#time-zones).
	LogZones = "queue/db/testudo-zones.json"
	// LogPositions records how far this machine's log files have been read (docs/reference/inputs.md#saved-positions).
	LogPositions = "queue/db/testudo-localfile.json"
	// JournaldCursor records how far systemd's journal has been read.
	JournaldCursor = "queue/db/testudo-journald.json"
	// UnpackedLogs holds rotated logs of this machine while they are read.
	UnpackedLogs = "queue/db/testudo-unpacked-*"
)

// Delivery and retention of alerts.
const (
	// NotifyPositions records how far each destination has read the alerts. It also has the counts of a folded backlog
	// and of bots' noise, the period of skipped alerts, and an empty NAME.program for each integration that has run a
	// program (docs/notifications.md#keep-or-drop-a-backlog).
	NotifyPositions = "queue/db/testudo-notifications"
	// SentReports records the last day for which each recipient has got each daily report.
	SentReports = "queue/db/testudo-reports.json"
	// BucketStates records how much of each day's file the bucket has. A master or standby also records which period
	// each node has there (docs/bucket.md).
	BucketStates = "queue/db/testudo-bucket"
	// BucketDisk holds the number by which the bucket tells this home from the node's earlier ones.
	BucketDisk = "queue/db/testudo-bucket-disk.json"
	// RetentionNotices holds the announced times at which undelivered files are deleted, so that a restart doesn't
	// move them (docs/reference/disk.md#undelivered-files).
	RetentionNotices = "queue/db/testudo-retention.json"
	// RetentionWaits lists the limits of retention that wait for a day. Without it, they are in force at
	// once (docs/reference/disk.md#a-retention-that-waits).
	RetentionWaits = "queue/db/testudo-grace.json"
)

// Active responses.
const (
	// GeneratedCommands holds the lines of etc/shared/ar.conf that the node wrote, and so may
	// replace (docs/reference/active-response.md#settings).
	GeneratedCommands = "queue/alerts/testudo-ar.conf"
	// ResponsesDir holds the active responses that have to be undone (docs/reference/active-response.md#commands-on-the-node).
	ResponsesDir = "queue/alerts/testudo-responses"
	// RootResponsesDir holds the active responses that root has to undo, where the node's account can't forge them.
	RootResponsesDir = "var/testudo-responses"
	// FirewallBlocks lists the addresses that this machine's firewall blocks (docs/reference/active-response.md#blocks-on-the-node).
	FirewallBlocks = "queue/alerts/testudo-blocks.json"
	// NodeAddresses lists the other nodes' addresses, which no response may
	// block (docs/reference/active-response.md#protected-addresses).
	NodeAddresses = "queue/alerts/testudo-nodes.json"
)

// Vulnerabilities.
const (
	// FeedsDir holds the compiled feeds, and their origins in state.json (docs/reference/vulnerabilities.md#copies).
	FeedsDir = "queue/db/testudo-feeds" // Wazuh 4.7 has queue/vulnerabilities, but only root can enter it
	// FeedsWorkDir holds the feeds that are being downloaded, compiled or received. Each start empties it.
	FeedsWorkDir = "queue/db/testudo-downloads"
	// Findings holds each agent's last scan. Without it, the next scan raises no alerts (docs/internals/formats.md#baselines-of-scans).
	Findings = "queue/db/testudo-findings"
)

// Backups and restores.
const (
	// DailyBackup records this node's last daily backup. Without it, a master makes one at
	// once (docs/reference/backup.md#the-daily-backup).
	DailyBackup = "queue/db/testudo-backups.json"
	// LastRestore records when the home was restored on a new disk, and when its backup was made.
	LastRestore = "queue/db/testudo-restore.json"
	// InboxRestore holds the period whose changes of the inbox a restore has undone. Only Testudo 0.4 wrote it.
	InboxRestore = "queue/db/testudo-inbox-restore.json"
)

// The process and its disk.
const (
	// RunDir holds pid files, locks, and the state files of Wazuh's daemons (docs/reference/wazuh.md#pid-files).
	RunDir = "var/run"
	// Lock is locked by the running node, or by a command that keeps the node from starting.
	Lock = "var/run/testudo.lock"
	// DiskProbe shows whether writes return. There is one in queue/, and one on each further file
	// system (docs/reference/disk.md#a-disk-that-hangs).
	DiskProbe = ".testudo-probe"
	// Reserve takes up disk space, which the node frees when another program has filled the
	// disk (docs/reference/disk.md#the-reserve).
	Reserve = "queue/testudo-reserve"
)
