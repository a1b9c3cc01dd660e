package agentinfo

import (
	"context"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/status"
)

// Commands of the exchange.
const (
	cmdPermission = "syn_a_w_m_p"
	cmdString     = "syn_a_w_m"
	cmdDone       = "syn_m_a_e"
	cmdFailed     = "syn_m_a_err"
	cmdBrief      = "t_ag_brief" // like cmdString, for a [BriefSource]'s rows (docs/internals/extensions.md)
)

const (
	task         = "Agent-info sync" // tag of the log lines
	exchangeName = "agent-info"

	// setCommand is the wazuh-db command that a 4.7.5 master runs for each chunk.
	setCommand = "global sync-agent-info-set"
	payload    = "{}"

	// briefCommand takes the place of setCommand when an upload holds brief rows, which
	// have only the fields that change often (see [BriefSource]).
	briefCommand = "testudo agents brief"
)

// Status describes the synchronisation of agent information with one worker
// (docs/internals/agent-sync.md#status).
type Status struct {
	Free    bool      // no transfer is in progress
	Started time.Time // start of the last finished exchange; zero if there was none
	Ended   time.Time
	Chunks  int // number of chunks stored in the last finished exchange

	Problem status.Problem // on a master: failures to store the worker's data

	// On a master, Lead is how far the worker's clock is ahead. HasLead is set after two measurements.
	Lead    time.Duration
	HasLead bool
}

// Source is the worker's database.
type Source interface {
	// ReportAll marks all agents of the node as pending, so that they are sent to the
	// master.
	ReportAll(ctx context.Context, node string) error
	// ReportAgain marks agents that the master couldn't store, so that they stay pending.
	// Call it before the confirm function that came with their rows.
	ReportAgain(ctx context.Context, ids []agent.ID) error
	// PendingInfo returns the rows of at most max pending agents, as JSON lists of
	// about 64 kB. Call confirm when the master has stored them; agents that have
	// changed again since stay pending.
	PendingInfo(ctx context.Context, max int) (chunks [][]byte, more bool, confirm func(context.Context) error, err error)
}

// Sink is the master's database.
type Sink interface {
	// SetSyncInfo stores a JSON list of agents.
	SetSyncInfo(ctx context.Context, list []byte) error
	// SetUpdates stores keep-alives and status changes.
	SetUpdates(ctx context.Context, updates []agentreport.Update) error
	// Missing returns the agents of ids that the database doesn't have. The other
	// methods may skip them without an error.
	Missing(ctx context.Context, ids []agent.ID) ([]agent.ID, error)
}

// BriefSource is a Source that can also send brief rows. A brief row holds only the
// fields that change often, for an agent whose other fields the master already has.
type BriefSource interface {
	Source
	// PendingBrief returns the brief rows of at most max pending agents with id >
	// after, or nil if there are none. last is the highest id returned. Call confirm
	// once the master has answered, and pass the agents for which it wants a complete
	// row; all others are marked as sent.
	PendingBrief(ctx context.Context, after agent.ID, max int) (list []byte, last agent.ID, confirm func(ctx context.Context, whole []agent.ID) error, err error)
	// PendingWhole is like PendingBrief for the agents that need a complete row. It
	// encodes them as PendingInfo does.
	PendingWhole(ctx context.Context, after agent.ID, max int) (chunks [][]byte, last agent.ID, confirm func(context.Context) error, err error)
}

// BriefSink is a Sink that accepts brief rows.
type BriefSink interface {
	Sink
	// SetBrief stores a list from PendingBrief, and returns the agents for which it
	// needs a complete row.
	SetBrief(ctx context.Context, list []byte) (whole []agent.ID, err error)
}

// Changer is implemented by a Source that signals its changes. One value on the channel
// may stand for many changes.
type Changer interface {
	InfoChanged() <-chan struct{}
}
