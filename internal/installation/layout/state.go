package layout

import (
	"path"
	"slices"
)

// Class says what a backup and a restore do with a path.
type Class int

// The classes of paths. A path without a row is Archived.
const (
	Archived Class = iota // a restore takes it back
	History               // archived with the alerts; a restore adds it only where it is missing
	LeftOut               // not archived; a restore leaves it alone
)

// Chown says whether root, before it starts a node, gives the node those files of a row that
// belong to root. Wazuh's daemons, an operator or Testudo before 0.4 may have left them.
type Chown int

// The values of Chown. Whatever root runs or trusts must stay.
const (
	Stays       Chown = iota
	ToNode            // the regular files that match
	TreeToNode        // the directory, with all its content
	ToEnrolment       // like ToNode, but only if the node can enrol agents
)

// Row describes a file, or a directory with its content.
type Row struct {
	Pattern string // for path.Match
	Class   Class
	Chown   Chown
}

// rows has one row for each file of state. The architecture test fails if one is missing.
var rows = []Row{
	// Keys and enrolment. These are the default paths, because the node's account could point
	// ossec.conf at any file.
	{Keys, Archived, ToEnrolment},
	{AgentTimestamps, Archived, ToEnrolment},
	{EnrolCertificate, Archived, ToEnrolment},
	{EnrolPrivateKey, Archived, ToEnrolment},
	{KeysLock, LeftOut, ToEnrolment},
	{KeysOpenLock, LeftOut, ToEnrolment},
	{KeysMark, Archived, ToNode},
	{UnconfirmedKeys, Archived, ToNode},
	{UnwrittenGroups, Archived, ToNode},
	{CountersDir + "/*", Archived, ToNode},

	// Databases, with their journals.
	{GlobalDB + "*", Archived, ToNode},
	{ClusterDB + "*", Archived, ToNode},
	{DatabaseDir + "/[0-9]*.db*", Archived, ToNode},
	{DatabaseDir + "/.*.lock", LeftOut, ToNode},
	{AgentStays, Archived, ToNode},
	{TaskDB + "*", Archived, ToNode},
	{SecurityDir + "/rbac.db*", Archived, ToNode},
	{SecurityDir + "/security.yaml", Archived, ToNode},

	// The node's place in its cluster.
	{Identity, Archived, ToNode},
	{MastersKey, Archived, ToNode},
	{MastersDir, LeftOut, TreeToNode}, // an old copy of a log and a vote could undo acknowledged changes
	{KnownMasters, Archived, ToNode},
	{SavedVersion, Archived, ToNode},
	{Drain, LeftOut, ToNode},
	{Readiness, LeftOut, ToNode}, // a restore must not undo a revocation
	{CoverageSnapshot, Archived, ToNode},
	{InboxRestore, LeftOut, ToNode},
	{LogZones, LeftOut, ToNode},
	{Arrivals, LeftOut, ToNode},
	{LastRestore, LeftOut, ToNode},
	{Uptime, Archived, ToNode},      // a restore takes it back only for a move
	{TrustedTime, Archived, ToNode}, // a restored node mustn't trust its new machine's date at once

	// Synchronised files and settings.
	{AcceptedFiles, Archived, ToNode},
	{CommittedFiles, Archived, ToNode},
	{IncomingFiles + "*", LeftOut, ToNode},
	{FilesOrigin, Archived, ToNode},
	{KeysLostMark, Archived, ToNode},
	{ReleasedDir, Archived, TreeToNode},
	{Removals, Archived, TreeToNode},
	{HistoryDir, Archived, TreeToNode},
	{SettingsState, Archived, ToNode},
	{SettingsJournal, Archived, ToNode},
	{LastGoodSettings, Archived, ToNode},
	{LastGoodRuleset, Archived, ToNode},
	{LastGoodTrusted, Archived, ToNode},
	{GeneratedCommands, Archived, ToNode},
	{Digests, LeftOut, ToNode},

	// Vulnerabilities. A machine without a network can't download its feeds again.
	{FeedsDir, Archived, TreeToNode},
	{FeedsWorkDir, LeftOut, TreeToNode},
	{Findings + "*", LeftOut, ToNode}, // an old copy would repeat alerts

	// Logs, and positions in them. A position is valid only with the files that it points into.
	{"logs", History, Stays},
	{"stats", History, Stays},
	{ClusterLog, History, ToNode},
	{APILog, History, ToNode},
	{APIJSON, History, ToNode},
	{AuditLog, History, ToNode},
	{NotifyPositions, History, TreeToNode},
	{BucketStates, History, TreeToNode},
	{BucketDisk, LeftOut, ToNode},
	{LogPositions, History, ToNode},
	{JournaldCursor, History, ToNode},
	{AgentNames, History, ToNode},
	{SentReports, History, ToNode},
	{RetentionNotices, History, ToNode},
	{RetentionWaits, LeftOut, ToNode},
	{"logs/*/.index", LeftOut, Stays},
	{ArchiveGaps, History, ToNode},
	{AlertsDir + "/alerts.*", LeftOut, Stays}, // hard links to today's files, like the next two
	{ArchivesDir + "/archives.*", LeftOut, Stays},
	{FirewallDir + "/firewall.*", LeftOut, Stays},

	// The work in progress of this machine's node.
	{RunDir, LeftOut, Stays},
	{Lock, LeftOut, ToNode},
	{ClusterDir, LeftOut, Stays},
	{SpoolDir, LeftOut, TreeToNode},
	{EventSpoolDir, LeftOut, TreeToNode},
	{EventSpoolMark, LeftOut, ToNode},
	{EventLoss, LeftOut, ToNode},
	{RecordsDir, LeftOut, TreeToNode},
	{OfflineWrites, LeftOut, ToNode},
	{Reserve, LeftOut, ToNode},
	{DiskProbe, LeftOut, ToNode},
	{"*/" + DiskProbe, LeftOut, ToNode},
	{"*/*/" + DiskProbe, LeftOut, ToNode},
	{UpgradesDir, LeftOut, TreeToNode},
	{UnpackedLogs, LeftOut, ToNode},
	{RewriteJournals, LeftOut, ToNode},
	{ResponsesDir, LeftOut, Stays},
	{RootResponsesDir, LeftOut, Stays},
	{FirewallBlocks, LeftOut, ToNode},
	{NodeAddresses, LeftOut, ToNode},
	{"tmp", LeftOut, Stays},

	// Other backups.
	{"backup", LeftOut, Stays},
	{DailyBackup, LeftOut, ToNode},
	{DatabaseBackupDir + "/global.db-backup-*", LeftOut, ToNode},
	{GroupBackupDir, LeftOut, TreeToNode},
	{UndoneDir, LeftOut, TreeToNode},
	{"*.tar.gz", LeftOut, Stays},
	{"*.tgz", LeftOut, Stays},

	// Programs, which packages install, and the caches of Wazuh's daemons.
	{"bin", LeftOut, Stays},
	{"lib", LeftOut, Stays},
	{"framework", LeftOut, Stays},
	{"api/scripts", LeftOut, Stays},
	{"queue/vd*", LeftOut, Stays},
	{"queue/indexer", LeftOut, Stays},
	{"queue/fim", LeftOut, Stays},
	{"queue/syscollector", LeftOut, Stays},

	// The small tables, whose declarations decide what a restore does. These rows come last, because
	// their patterns match other files too.
	{DamagedTableFiles, LeftOut, ToNode},
	{TableFiles, Archived, ToNode},
}

// Rows returns all rows.
func Rows() []Row { return slices.Clone(rows) }

// Find returns the row of a path, or else that of its nearest directory.
func Find(name string) (row Row, found bool) {
	for ; name != "." && name != "/"; name = path.Dir(name) {
		for _, row := range rows {
			if matches, _ := path.Match(row.Pattern, name); matches { // the patterns are valid
				return row, true
			}
		}
	}
	return Row{}, false
}

// The unreadable files of small tables; see ledger.Declaration.
const (
	DamagedTableFiles = TableFiles + DamagedInfix + "*"
	DamagedInfix      = ".damaged-" // between the name of a file that was set aside, and the time
)

// TableFile returns the file of a small table.
func TableFile(table string) string { return DatabaseDir + "/testudo-" + table + ".json" }
