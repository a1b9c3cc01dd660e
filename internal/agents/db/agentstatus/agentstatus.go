package agentstatus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// condition means that most agents fell silent at about the same time
// (docs/agents.md#notice-silent-agents).
var condition = status.Declaration{
	Name:     "agents-fell-silent",
	Severity: status.Warning,
	Title:    "Most agents fell silent at once",
}

// Source is the part of the agent database that a Tracker uses.
type Source interface {
	// DisconnectSilent marks agents as disconnected if they are active or pending and
	// have sent no keep-alive for longer than silence. It considers only agents with id
	// > after. It returns one page of the agents that it marked, as a JSON array of
	// {"id":N}; more reports whether another page follows.
	DisconnectSilent(ctx context.Context, after agent.ID, silence time.Duration, sync string) (page []byte, more bool, err error)
	// FillUnknownTimes sets missing registration and disconnection times to now.
	FillUnknownTimes(ctx context.Context) error
	// CountAgents counts agents by the node they report to and by status. It excludes
	// agent 0, the manager.
	CountAgents(ctx context.Context) (map[string]map[agent.Status]int, error)
}

const (
	// synced is the sync_status given to agents that time out. It keeps the change from
	// being sent to other nodes, whether this node is a master or a worker.
	synced = "synced"

	maxSweepInterval = time.Minute
	countInterval    = 5 * time.Second

	// manySilent is the threshold for a health warning. The warning is raised if one
	// check finds that at least this many agents, and more than half of the connected
	// ones, have timed out.
	manySilent = 10
)

// Grace returns how long a new master calls no agent silent, so that the old master's agents can
// move and the other nodes can report. It is short, or frequent takeovers would hide every silence.
func Grace(silence time.Duration) time.Duration { return min(silence, 3*time.Minute) }

var errPages = errors.New("pagination makes no progress")

// Config configures a Tracker.
type Config struct {
	Source Source
	// Silence is the time without a keep-alive after which an agent counts as
	// disconnected (agents_disconnection_time). The default is 10 minutes.
	Silence time.Duration
	// Disconnected, if set, is called with the agents that have timed out. It must not
	// block.
	Disconnected func(ids []agent.ID)
	// IsEphemeral reports whether an agent is expected to fall silent. It may be nil.
	IsEphemeral func(agent.ID) bool
	// CountEphemeral returns how many such agents are connected to any node, and how many exist. It may be nil.
	CountEphemeral func(context.Context) (connected, total int)
	// IsWorker reports whether the node is a worker at the moment. nil means never.
	IsWorker func() bool
	Node     string // this node's name
	Log      *slog.Logger
	Metrics  *status.Registry
	Health   *status.Board
}

// Tracker periodically counts agents and disconnects the silent ones.
type Tracker struct {
	cfg Config
	log *slog.Logger

	isWorker        bool            // the role at the last check; see noteRole
	published       map[string]bool // names of the nodes whose agent counts are exported as metrics
	connectedBefore int             // connected agents before a mass timeout; 0 if no warning is raised
	sweepFailures   logging.Recurring
	countFailures   logging.Recurring
	fillFailures    logging.Recurring

	isWarning atomic.Bool // the mass timeout warning is raised

	mu     sync.Mutex
	latest Counts
}

// New returns a Tracker. It does nothing until Run is called.
func New(cfg Config) *Tracker {
	if cfg.Silence <= 0 {
		cfg.Silence = 10 * time.Minute
	}
	cfg.Log = logging.OrDiscard(cfg.Log)
	if cfg.IsWorker == nil {
		cfg.IsWorker = func() bool { return false }
	}
	if cfg.IsEphemeral == nil {
		cfg.IsEphemeral = func(agent.ID) bool { return false }
	}
	return &Tracker{cfg: cfg, log: cfg.Log, isWorker: cfg.IsWorker(), published: map[string]bool{}}
}

// Run counts the agents every five seconds. It disconnects silent agents every minute, or
// at intervals of Config.Silence if that is shorter. It returns nil when ctx ends.
//
// No agent is disconnected until Config.Silence has passed since the start, so that agents
// have time to reconnect after this node was down. Run pauses for Grace after the node
// becomes the master.
func (t *Tracker) Run(ctx context.Context) error {
	count := time.NewTimer(countInterval)
	defer count.Stop()
	sweepTimer := time.NewTimer(t.cfg.Silence)
	defer sweepTimer.Stop()
	t.count(ctx)
	t.fillTimes(ctx)
	for {
		sweepIsDue := false
		select {
		case <-ctx.Done():
			return nil
		case <-count.C:
			count.Reset(lifecycle.Aligned(countInterval))
			t.count(ctx)
		case <-sweepTimer.C:
			sweepIsDue = true
		}
		if tookOver := t.noteRole(); tookOver {
			sweepTimer.Reset(Grace(t.cfg.Silence))
		} else if sweepIsDue {
			t.sweep(ctx)
			t.fillTimes(ctx)
			sweepTimer.Reset(min(t.cfg.Silence, maxSweepInterval))
		}
	}
}

// noteRole reports whether the node has become the master since the last call. Any change
// of role clears the health warning about a mass timeout, because the node is then
// responsible for a different set of agents.
func (t *Tracker) noteRole() (tookOver bool) {
	if t.isWorker == t.cfg.IsWorker() {
		return false
	}
	t.isWorker = !t.isWorker
	t.endWarning()
	return !t.isWorker
}

func (t *Tracker) endWarning() {
	t.connectedBefore = 0
	t.isWarning.Store(false)
	t.cfg.Health.Clear(condition)
}

// HaveMostFallenSilent reports whether the Tracker warns of a mass timeout.
func (t *Tracker) HaveMostFallenSilent() bool { return t.isWarning.Load() }

// elsewhere returns the number of other nodes' agents that a worker's database shows as
// connected; 0 on a master. These rows are copies, which only the master times out.
func (t *Tracker) elsewhere(counts Counts) (n int) {
	for node, states := range counts.ByNode {
		if t.isWorker && node != t.cfg.Node && node != unknownNode {
			n += states[agent.Active] + states[agent.Pending]
		}
	}
	return n
}

func (t *Tracker) fillTimes(ctx context.Context) {
	if err := t.cfg.Source.FillUnknownTimes(ctx); err == nil {
		t.fillFailures.Recovered(t.log, "Filling in missing timestamps of agents works again.")
	} else if ctx.Err() == nil {
		t.fillFailures.Fail(t.log, slog.LevelWarn, "Can't fill in missing timestamps of agents; retrying.", slog.Any("error", err))
	}
}

// sweep disconnects silent agents and reports them in the log, the metrics and the
// node's health.
func (t *Tracker) sweep(ctx context.Context) {
	before := t.Latest()
	n, ephemeral, err := t.disconnect(ctx)
	if ctx.Err() != nil {
		return
	}
	if err == nil {
		t.count(ctx)
	}
	if n > 0 {
		t.log.Info("Marked silent agents as disconnected.", slog.Int("agents", n), slog.Duration("silence", t.cfg.Silence))
		t.cfg.Metrics.Add(timedOutTotal, int64(n))
	}
	t.warnIfMostFellSilent(ctx, before, n-ephemeral, ephemeral)
	if err != nil {
		t.sweepFailures.Fail(t.log, slog.LevelError, "Can't mark silent agents as disconnected; retrying.", slog.Any("error", err))
		return
	}
	t.sweepFailures.Recovered(t.log, "Marking silent agents as disconnected works again.")
}

// warnIfMostFellSilent raises the condition if a sweep has disconnected most of the watched agents. before
// holds the counts before that sweep; watched and ephemeral count the agents that it has disconnected.
func (t *Tracker) warnIfMostFellSilent(ctx context.Context, before Counts, watched, ephemeral int) {
	if watched < manySilent {
		return
	}
	connectedEphemeral, _ := t.countEphemeral(ctx)
	present := before.connected() - t.elsewhere(before) - ephemeral - connectedEphemeral
	present = max(present, watched)
	if watched <= present/2 {
		return
	}
	t.connectedBefore = present
	t.isWarning.Store(true)
	t.cfg.Health.Raise(condition,
		fmt.Sprintf("%d of %d agents fell silent at about the same time.", watched, present),
		"Check that their nodes are running and that the network and any load balancer in front of them work.")
}

// disconnect marks the agents that have been silent for too long as disconnected. It
// returns their number, and how many of them are ephemeral. Both are valid even if err isn't nil.
func (t *Tracker) disconnect(ctx context.Context) (n, ephemeral int, err error) {
	after := agent.Manager
	for {
		page, more, err := t.cfg.Source.DisconnectSilent(ctx, after, t.cfg.Silence, synced)
		if err != nil {
			return n, ephemeral, err
		}
		var rows []struct {
			ID agent.ID `json:"id"`
		}
		if err := json.Unmarshal(page, &rows); err != nil {
			return n, ephemeral, fmt.Errorf("read disconnected agents: %w", err)
		}
		n += len(rows)
		for _, row := range rows {
			if t.cfg.IsEphemeral(row.ID) {
				ephemeral++
			}
		}
		if t.cfg.Disconnected != nil && len(rows) > 0 {
			ids := make([]agent.ID, len(rows))
			for i := range rows {
				ids[i] = rows[i].ID
			}
			t.cfg.Disconnected(ids)
		}
		if !more {
			return n, ephemeral, nil
		}
		if len(rows) == 0 || rows[len(rows)-1].ID <= after {
			return n, ephemeral, fmt.Errorf("read disconnected agents: %w", errPages)
		}
		after = rows[len(rows)-1].ID
	}
}
