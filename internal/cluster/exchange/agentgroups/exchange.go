package agentgroups

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/platform/setdiff"
)

// Cluster commands for sending changed group assignments, and for sending all of them
// (a full sync).
const (
	cmdChanges       = "syn_g_m_w"
	cmdChangesDone   = "syn_w_g_e"
	cmdChangesFailed = "syn_w_g_err"
	cmdAsk           = "syn_w_g_c"
	cmdFull          = "syn_g_m_w_c"
	cmdFullDone      = "syn_wgc_e"
	cmdFullFailed    = "syn_wgc_err"
)

// The feature and commands with which Testudo nodes send only changes, and repair differences by
// sums (docs/internals/agent-sync.md#memberships).
const (
	feature      = "memberships"
	cmdSubscribe = "t_gr_sub"
	cmdBatch     = "t_gr_batch"
	cmdSums      = "t_gr_sums"
)

// Tags of the log lines.
const (
	taskLocal    = "Local agent-groups"
	taskSend     = "Agent-groups send"
	taskSendFull = "Agent-groups send full"
	taskRecv     = "Agent-groups recv"
	taskRecvFull = "Agent-groups recv full"
)

const (
	exchangeName = "agent-groups"

	// setCommand and payload name the wazuh-db command that a 4.7.5 node runs for each
	// chunk.
	setCommand = "global set-agent-groups"
	payload    = `{"mode": "override", "sync_status": "synced"}`
)

// Status describes the latest transfer of group assignments, whether incremental or full
// (docs/internals/agent-sync.md#status).
type Status struct {
	Started time.Time // zero if there has been no transfer yet
	Ended   time.Time // when the transfer's result arrived; zero until then
	Chunks  int       // number of chunks stored
}

// finish ends a successful transfer, and logs that as Wazuh does.
func (s *Status) finish(log *slog.Logger) {
	s.Ended = time.Now()
	line, _ := chunks.Result{Chunks: s.Chunks}.Line(s.Ended.Sub(s.Started))
	log.Info(line)
}

// Source is the master's database.
type Source interface {
	// PendingGroups returns the groups of all agents with unconfirmed changes. The last
	// chunk includes the checksum of all groups:
	// [{"data":[{"id":1,"groups":["default"]}],"hash":"…"}]. Call confirm when the
	// workers have stored the chunks; agents that have changed again since stay
	// pending.
	PendingGroups(ctx context.Context) (chunks [][]byte, confirm func(context.Context) error, err error)
	// AllGroups returns the groups of all agents, in chunks that carry no checksum. It
	// first recomputes the group checksums stored in the database.
	AllGroups(ctx context.Context) (chunks [][]byte, err error)
	// AgentNames returns the names of the given agents. It omits unknown agents.
	AgentNames(ctx context.Context, ids []agent.ID) (map[agent.ID]string, error)
}

// Changer is implemented by a Source that signals its changes. One value on the channel
// may stand for many changes.
type Changer interface {
	GroupsChanged() <-chan struct{}
}

// Sink is the worker's database.
type Sink interface {
	// SetSyncGroups replaces the groups of the agents in a JSON list of
	// {"id":1,"groups":["default"]}.
	SetSyncGroups(ctx context.Context, list []byte) error
	// GroupsHash returns the checksum of all groups. ok is false if no agent has a
	// group.
	GroupsHash(ctx context.Context) (hash string, ok bool, err error)
	RecalculateGroupHashes(ctx context.Context) error
	GroupNames(ctx context.Context) ([]string, error)
	// GroupsOf returns the groups of the given agents. It omits unknown agents.
	GroupsOf(ctx context.Context, ids []agent.ID) (map[agent.ID][]string, error)
}

// Summer is a database that keeps the sums of its memberships.
type Summer interface {
	// CheckMemberships makes the sums valid after another program has changed the database.
	CheckMemberships(ctx context.Context) error
	MembershipSums() *setdiff.Table
	MarkGroupsSent(ctx context.Context) (marked bool, err error)
}

// StreamSource is a Source that numbers its changes. agentdb.Store implements it, and describes
// the methods.
type StreamSource interface {
	Summer
	MembershipsChanged() <-chan struct{}
	MembershipChanges(since uint64) (b groupbatch.Batch, number uint64, complete bool)
	MembershipsIn(buckets *groupbatch.Buckets, after agent.ID) groupbatch.Batch
}

// StreamSink is a Sink that takes batches, and keeps the memberships that arrive before their
// agent or group. agentdb.Store implements it, and describes the methods.
type StreamSink interface {
	Summer
	StoreMemberships(ctx context.Context, b groupbatch.Batch, differed func(id agent.ID, was, is string)) (total uint64, err error)
	GroupAdded() <-chan struct{}
	IsWaitingDue() bool
	StoreWaiting(ctx context.Context) error
	Waiting() (count int, first agent.ID)
}
