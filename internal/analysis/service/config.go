package service

import (
	"context"
	"log/slog"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
	"testudo/internal/installation/eventloss"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/status"
)

// Config configures a Service.
type Config struct {
	Home     string
	Settings *config.Analysis
	Cluster  *alert.Cluster // shown in alerts; nil if there is no cluster or it is hidden
	NodeName string         // used to ask the database for this node's agents

	Database   Database         // for looking up connected agents; may be nil
	Agents     func() int       // returns the number of enrolled agents; may be nil
	Labels     output.Labels    // source of agent labels; if nil, no agent has any
	Techniques alert.Techniques // MITRE technique names; if nil, alerts show only the ids
	Health     *status.Board    // may be nil
	Metrics    *status.Registry // may be nil
	Log        *slog.Logger     // nil disables logging

	// Modules creates a decoder for the messages that aren't log lines; each worker gets
	// its own (see forker). If Modules is nil, these messages are only archived.
	Modules func() module.Decoder
	// BeforeDiff is engine.Options.BeforeDiff.
	BeforeDiff func(agentID string)

	// Responses sends active responses. The service passes it each new version of
	// ossec.conf. It may be nil.
	Responses *response.Responder

	// SpoolBytes limits the disk space for waiting events.
	SpoolBytes int64
	// Losses learns of lost events and alerts. It may be nil.
	Losses *eventloss.Record
	// Retention returns the retention in force. It may be nil.
	Retention func() config.RetentionSettings
	// Index gets the rows and words of the records that the workers render. It may be nil.
	Index *alertindex.Indexer
	// StartsPaused leaves all events in the spool until Resume is called.
	StartsPaused bool
	// Stalled is called with true when alerts can no longer be written, and with false when
	// they can again. It may be nil.
	Stalled func(isStalled bool)

	// MemoryBytes limits the memory that each worker uses to remember events for
	// frequency rules.
	MemoryBytes int64
	// Share sends a record of an event to the master, which passes it to
	// [Service.CountForwarded] for the cluster-wide frequency rules. Share must not
	// block or retain the record. It is nil if cluster-wide counting is off.
	Share func(record []byte)
	// IsShared reports whether the master counts what it gets from Share. It may be nil.
	IsShared func() bool
	// CountsCluster lets this node count the events of all nodes for cluster-wide rules.
	// On the master, Share passes the node's own events to CountForwarded.
	CountsCluster bool
	// Logins, if set, sends a worker's logins to the master's [Service.CountLogins].
	Logins engine.LoginSender
	// EventTime lets late lines count by their own times.
	EventTime bool

	// Watch sends on the given channel whenever the ruleset files may have changed,
	// until ctx ends. If Watch is nil, changes are found by polling within 5 seconds.
	Watch func(ctx context.Context, changed chan<- struct{}) error
	// Notifier spares the polling of unchanged ruleset files. It may be nil.
	Notifier *filewatch.Notifier
	// Replacing reports whether several ruleset files are in the middle of being
	// replaced, so that some are new and others still old. It may be nil.
	Replacing func() bool
	// Held returns an error while the ruleset files must not be loaded. It may be nil.
	Held func() error

	// ConfFile is the path of ossec.conf, or "" to ignore changes to that file. Reload
	// reads the file again; it is called after each change and for each new logtest
	// session. If Reload is nil, sessions use Settings.
	ConfFile string
	Reload   func() (*config.Analysis, error)
	// Extra lists further files whose change reloads the ruleset, so that Loaded can read
	// them again and alerts are rendered anew.
	Extra []string
	// Loaded is called with each ruleset before it comes into use, one call at a time. It may be nil.
	Loaded func(*ruleset.Ruleset)

	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
}

// Database answers requests in the wazuh-db protocol.
type Database = agentlabels.Database
