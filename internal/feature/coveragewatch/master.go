package coveragewatch

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// notJudged means that agents have sent processes, scripts, logins, file changes or policy scans within
// the last day, and that the ruleset has no rule that can alert on such events.
var notJudged = status.Declaration{
	Name:     "events-not-judged",
	Severity: status.Warning,
	Title:    "No rule judges some of the events that agents send",
}

// Rounds are shortRound apart, or longRound beyond fewAgents.
const (
	shortRound = 5 * time.Second
	longRound  = time.Minute
	fewAgents  = 500
)

// Agents answers questions about the cluster's agents; see agentapi.API.
type Agents interface {
	Hosts(ctx context.Context) ([]agentapi.Host, error)
	GroupNames() ([]string, error)
	Visible(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error)
}

// Master is the master's end of the exchange. It is safe for concurrent use.
type Master struct {
	Config
	started   int64
	failures  logging.Recurring
	accepting sync.Mutex // held during a change of the acceptances

	mu       sync.Mutex // held during a round
	tracker  *tracker   // nil until the first round
	isLoaded bool       // the tracker has the stored records
}

// Config configures a Master.
type Config struct {
	Node
	Tables  *ledger.Tables
	Cluster *fanout.Cluster
	Agents  Agents
	Health  *status.Board
	Log     *slog.Logger
}

// NewMaster returns a Master. The caller must call Run.
func NewMaster(c Config) *Master { return &Master{Config: c, started: time.Now().Unix()} }

// Run copies the nodes' knowledge into the ledger until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	for interval := shortRound; lifecycle.WaitTick(ctx, interval); {
		f, err := m.round(ctx)
		if err != nil {
			continue // the agent database reports its own trouble, and so does the next question
		}
		m.warn(ctx, m.forgetRemovedGroups(ctx))
		interval = shortRound
		if len(f.Agents) > fewAgents {
			interval = longRound
		}
	}
	return nil
}

// round asks all nodes, saves what is new, and returns the facts about all agents. While the table is
// unreadable, it works from memory.
func (m *Master) round(ctx context.Context) (coverage.Facts, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, err := m.survey(ctx)
	if err != nil {
		return coverage.Facts{}, err
	}
	if err := ctx.Err(); err != nil { // the nodes would all count as absent
		return coverage.Facts{}, err
	}
	store := m.Tables.Store(Table)
	if !m.isLoaded {
		stored, err := store.Load(ctx)
		m.isLoaded = err == nil
		if m.isLoaded || m.tracker == nil {
			m.tracker = newTracker(stored, m.started)
		}
	}
	m.tracker.update(s)
	if m.isLoaded {
		m.warn(ctx, m.tracker.save(func(changes ledger.Records) error { return store.Commit(ctx, changes) }))
	}

	own := m.Analysis()
	if own.Table != nil && own.Rules == nil {
		s.addGap(m.Cluster.Self, "it has no ruleset, so no rules are counted")
	}
	f := coverage.Facts{Now: time.Unix(s.now, 0), Rules: own.Rules, Gaps: s.gaps}
	f.Agents = m.tracker.agents(s, lostUntil(store.Gaps(ctx), s.now))
	m.reportUnjudged(&f)
	return f, nil
}

// lostUntil returns the end of the last period whose events a restore or an accident has cost, or 0.
func lostUntil(gaps ledger.Gaps, now int64) (until int64) {
	for _, gap := range gaps {
		if end := gap.Until.Unix(); end <= now+eventtype.Slack {
			until = max(until, end)
		}
	}
	return until
}

// reportUnjudged raises notJudged for the types that make a whole kind.
func (m *Master) reportUnjudged(f *coverage.Facts) {
	kinds := eventtype.Kinds
	if !f.Rules.JudgesBasics() { // such a ruleset is its operator's own, for other logs
		kinds = []eventtype.Kind{eventtype.Processes, eventtype.Scripts}
	}
	var whole, found eventtype.Set
	for _, kind := range kinds {
		for _, platform := range eventtype.Platforms {
			whole |= kind.On(platform).Whole
		}
	}
	yesterday := f.Now.Add(-24 * time.Hour).Unix()
	for t := range (whole & f.Rules.Ignored()).All() {
		for i := range f.Agents {
			if int64(f.Agents[i].Times[t]) > yesterday {
				found |= eventtype.SetOf(t)
			}
		}
	}
	if found == 0 {
		m.Health.Clear(notJudged)
		return
	}
	m.Health.Raise(notJudged, "No rule can alert on "+coverage.NameTypes(found)+", although agents send such events.", coverage.RulesStep)
}

func (m *Master) warn(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) && !errors.Is(err, ledger.ErrUnreadable) {
		m.failures.Fail(m.Log, slog.LevelWarn, "Can't save the state of coverage; the master keeps trying.", slog.Any("error", err))
	}
}
