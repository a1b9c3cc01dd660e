// Package layout names the paths in a node's installation directory (its "home"). They are
// relative to the home, and are those of a Wazuh installation unless they contain "testudo".
// Each file of state also has a Row, which says what backups and root do with it. Any other path
// that only one package uses is declared in that package.
package layout

// Configuration and secrets.
const (
	Settings             = "etc/testudo.yaml"
	Overrides            = "etc/overrides.yaml" // settings in which this node differs from the master
	LocalInternalOptions = "etc/local_internal_options.conf"
	Identity             = "etc/identity.json" // the private key and certificate of a node that has joined
	Keys                 = "etc/client.keys"
	EnrolPassword        = "etc/authd.pass" //nolint:gosec // a file's name
	SecretsDir           = "etc/secrets"    // passwords, keys and certificates from 'testudo config set' and the web UI
	EnrolCertificate     = "etc/sslmanager.cert"
	EnrolPrivateKey      = "etc/sslmanager.key"
	MastersKey           = "etc/masters.key" // the secret that master-eligible nodes share
	APIConfigDir         = "api/configuration"
	SecurityDir          = "api/configuration/security" // the API's users and keys
)

// The ruleset, and the files that are sent to agents.
const (
	RulesDir           = "etc/rules"
	SigmaDir           = "etc/rules/sigma" // a directory for each release that "testudo ruleset import" or the master installs
	DecodersDir        = "etc/decoders"
	ListsDir           = "etc/lists"
	DownloadedListsDir = "etc/lists/from-url"
	TrustedList        = "etc/lists/testudo-trusted" // the trusted addresses
	ShippedRulesDir    = "ruleset/rules"
	ShippedDecodersDir = "ruleset/decoders"
	SharedDir          = "etc/shared"      // a directory for each group
	MultigroupsDir     = "var/multigroups" // a directory for each combination of groups
)

// MergedName is the file that the node generates from the other files of a group or multigroup.
const MergedName = "merged.mg"

// The MITRE ATT&CK database (docs/internals/formats.md#the-mitre-database).
const (
	MitreDB       = "var/db/mitre.db"     // comes with a Wazuh installation
	SharedMitreDB = "etc/shared/mitre.db" // made by "testudo ruleset mitre"; synchronised, and preferred
)

// Programs.
const (
	ControlScript       = "bin/wazuh-control"
	ResponseProgramsDir = "active-response/bin"
)

// Directories of state. The single files are in statefiles.go.
const (
	DatabaseDir  = "queue/db"
	OldGroupsDir = "queue/agent-groups" // before Wazuh 4.4: a file for each agent id, with its groups separated by commas
)

// Local sockets.
const (
	SocketDir           = "queue/sockets"
	EventSocket         = "queue/sockets/queue"    // events for the analysis
	AnalysisSocket      = "queue/sockets/analysis" // commands for the analysis
	LogtestSocket       = "queue/sockets/logtest"
	EnrolSocket         = "queue/sockets/auth"
	ListenerSocket      = "queue/sockets/remote" // commands for the listener, and requests to agents
	DatabaseSocket      = "queue/db/wdb"
	HandoverSocket      = "var/run/handover" // "testudo restart" holds the node's sockets here between two processes
	UpgradeSocket       = "queue/tasks/upgrade"
	ResponseSocketDir   = "queue/alerts"
	AgentResponseSocket = "queue/alerts/ar"     // active responses for agents
	PolicyRequestSocket = "queue/alerts/cfgarq" // requests for agents' policy results
	ExecSocket          = "queue/alerts/execq"  // active responses for this node
)

// Logs.
const (
	AlertsDir     = "logs/alerts"
	AlertsJSON    = "logs/alerts/alerts.json"
	AlertsLog     = "logs/alerts/alerts.log"
	ArchivesDir   = "logs/archives"
	ArchivesJSON  = "logs/archives/archives.json"
	ArchiveGaps   = "logs/archives/.gaps"
	FirewallDir   = "logs/firewall"
	ClusterLog    = "logs/cluster.log" // the node's own log
	ClusterLogDir = "logs/cluster"     // its archives from past days
	OssecLog      = "logs/ossec.log"
	OssecJSON     = "logs/ossec.json"
	APILog        = "logs/api.log"
	APIJSON       = "logs/api.json"
	AuditLog      = "logs/api-audit.log"
)

// Backups.
const (
	DatabaseBackupDir = "backup/db"     // also holds other saved files: in a Wazuh installation the node may write here, but not in "backup"
	GroupBackupDir    = "backup/shared" // each group's previous agent.conf
	UndoneDir         = "backup/undone" // changes that a master wrote but the cluster never committed
)
