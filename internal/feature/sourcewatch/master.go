package sourcewatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// notUnderstood means that the ruleset knows hardly any line of a syslog device, an HTTP sender or a
// file, or misses many of a source's failed logins, and no operator has accepted this.
var notUnderstood = status.Declaration{
	Name:     "sources-not-understood",
	Severity: status.Warning,
	Title:    "The logs of some sources aren't understood",
}

// sourcesSilent means that a steady source has stopped sending. Each such source has an alert, so this
// condition raises none.
var sourcesSilent = status.Declaration{
	Name:     "sources-silent",
	Severity: status.Warning,
	Title:    "Some sources have fallen silent",
}

// Rounds are shortRound apart, or longRound beyond fewSources.
const (
	shortRound = 5 * time.Second
	longRound  = time.Minute
	firstRound = time.Second
	fewSources = 500
)

// Agents answers questions about the cluster's agents; see agentapi.API.
type Agents interface {
	Visible(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error)
	PresenceOf(ctx context.Context, ids []agent.ID) (map[agent.ID]agentapi.Presence, error)
}

// Master is the master's end of the exchange. Set all exported fields, and call Run.
type Master struct {
	Node
	Settings config.SourceSettings
	Tables   *ledger.Tables
	Cluster  *fanout.Cluster
	Agents   Agents
	IsFormer func(agent.ID, agent.NameHash) bool // the id has passed to an agent with another name
	// LastGroups tells whether an agent is removed; see removedagents.Resolver. It may be nil.
	LastGroups func(agent.ID, agent.NameHash) (groups []string, isRemoved bool)
	Submit     func(ctx context.Context, message []byte) error
	Clock      *trustedtime.Clock // may be nil
	Health     *status.Board
	Log        *slog.Logger

	failures logging.Recurring
	asking   sync.Mutex // one user's question at a time, because each holds the tables of all nodes

	mu       sync.Mutex
	tracker  *tracker // nil until the first lock
	isLoaded bool     // the tracker has the stored records
}

// Offer implements member.Exchange.
func (m *Master) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	protocol.Serve(mux, operator.Handle(Command, m.Handle))
	return nil
}

// snapshot asks all nodes for their tables. It leaves out the sources of removed agents. Nodes list
// them for days, and they would use up the quota of existing agents' sources.
func (m *Master) snapshot(ctx context.Context) *snapshot {
	c := m.takeSnapshot(ctx, m.Cluster)
	for id, s := range c.sources {
		if !s.HasAgent() || m.LastGroups == nil {
			continue
		}
		if _, isRemoved := m.LastGroups(s.Agent(), agent.HashName(s.AgentName)); isRemoved {
			delete(c.sources, id)
		}
	}
	return c
}

// lock locks m.mu, and adds a snapshot to the tracker. The first call opens the tracker, so that a takeover
// doesn't wait for that. While the table is unreadable, the tracker works from memory.
func (m *Master) lock(ctx context.Context, c *snapshot) {
	m.mu.Lock()
	if !m.isLoaded {
		stored, err := m.Tables.Store(Table).Load(context.WithoutCancel(ctx))
		m.isLoaded = err == nil
		if m.isLoaded || m.tracker == nil {
			m.tracker = openTracker(m.Settings, stored)
		}
	}
	m.tracker.admit(c, m.Enrolled(), time.Now())
}

// unlock brings the conditions in line with the tracker, and unlocks m.mu.
func (m *Master) unlock() {
	defer m.mu.Unlock()
	m.reportSilent()
	m.reportNotUnderstood()
}

// reportSilent raises or clears sourcesSilent. The caller holds m.mu.
func (m *Master) reportSilent() {
	silences := 0
	for _, r := range m.tracker.records {
		if r.IsSilent && r.orphaned == 0 {
			silences++
		}
	}
	if silences == 0 {
		m.Health.Clear(sourcesSilent)
		return
	}
	m.Health.Raise(sourcesSilent, fmt.Sprintf("Sources that were steady have fallen silent: %d.", silences),
		"'testudo sources silent' lists them. If one is gone on purpose, run 'testudo sources accept SOURCE'.")
}

// reportNotUnderstood raises or clears notUnderstood. The caller holds m.mu.
func (m *Master) reportNotUnderstood() {
	titles := m.tracker.unknownTitles()
	if len(titles) == 0 {
		m.Health.Clear(notUnderstood)
		return
	}
	m.Health.Raise(notUnderstood, "The ruleset knows hardly any line, or misses many failed logins, of "+enumerate(titles)+
		", so attacks there may raise no alert.",
		"'testudo sources not-understood' shows their lines. Write a decoder and rules, or run 'testudo sources accept SOURCE'.")
}

func (m *Master) warn(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) {
		m.failures.Fail(m.Log, slog.LevelWarn,
			"Alerts about sources may come late, twice or not at all; 'testudo sources' shows their last events.",
			slog.Any("error", err))
	}
}

// Run watches the sources until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	last := time.Now()
	interval := firstRound
	for lifecycle.WaitTick(ctx, min(interval, m.Settings.SilenceTime/2)) {
		in := round{now: time.Now(), clock: m.Clock, snapshot: m.snapshot(ctx)}
		in.step = min(in.now.Sub(last), 2*interval) // this process may have been suspended
		last = in.now
		if ctx.Err() == nil {
			m.warn(ctx, m.watch(ctx, in))
		}
		interval = shortRound
		if len(in.sources) > fewSources {
			interval = longRound
		}
	}
	return nil
}

// watch runs one round.
func (m *Master) watch(ctx context.Context, in round) error {
	m.lock(ctx, in.snapshot)
	defer m.unlock()
	var ids []agent.ID
	for _, r := range m.tracker.records {
		if r.HasAgent() {
			ids = append(ids, r.Agent())
		}
	}
	var agentsErr error
	in.agents, agentsErr = m.Agents.PresenceOf(ctx, ids)
	in.submit = func(e event.Health) error { return m.submit(ctx, e) }
	updateErr := m.tracker.update(in)
	saveErr := m.save(ctx, m.tracker.unsaved()) // also after an error, because some alerts may have been raised
	return errors.Join(agentsErr, updateErr, saveErr)
}

func (m *Master) submit(ctx context.Context, e event.Health) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return m.Submit(ctx, e.Message())
}

func (m *Master) save(ctx context.Context, changed map[string]*record) error {
	return m.tracker.save(changed, func(values ledger.Records) error { return m.Tables.Store(Table).Commit(ctx, values) })
}

// Handle answers Command. The answer to an Acceptance lists the sources that it has changed.
func (m *Master) Handle(ctx context.Context, r Request) (source.List, error) {
	if r.Source == "" {
		return m.list(ctx, r.Query, localUser), nil
	}
	c := m.snapshot(ctx)
	items, err := m.accept(ctx, c, r.Acceptance, localUser)
	return source.List{Sources: items, Gaps: c.missingNodes()}, err
}

func (m *Master) list(ctx context.Context, q Query, v viewer) source.List {
	m.asking.Lock()
	defer m.asking.Unlock()
	c := m.snapshot(ctx)
	m.lock(ctx, c)
	items := m.tracker.items(c)
	full := slices.Collect(maps.Keys(m.tracker.full))
	m.unlock()
	var gaps []source.Gap
	if senders := v.describe(full); senders != "" {
		gaps = append(gaps, source.Gap{Node: m.Name, Reason: "it has no room to watch all sources of " + senders})
	}
	return c.list(ctx, items, q, v, gaps)
}

// accept changes the sources that a names, and returns them. It fails with errcode.UnknownSource.
func (m *Master) accept(ctx context.Context, c *snapshot, a Acceptance, v viewer) ([]source.Item, error) {
	m.lock(ctx, c)
	defer m.unlock()
	changed := map[string]*record{}
	var ends []event.Health
	for id, r := range m.tracker.records {
		if !a.names(id, r.Source) || !v.sees(r.Source) {
			continue
		}
		next := *r
		isForFold := a.namesFold(r.Source)
		staysWatched := a.Source == cmp.Or(r.Log, r.Name) && isForFold // a path is accepted for its lines
		isLeaving := r.IsSilent || r.state(m.Settings) == source.Steady && !staysWatched
		if a.Undo || r.IsUnknown || !isLeaving {
			next.IsAccepted = !a.Undo
			next.IsFoldAccepted = !a.Undo && (isForFold || r.IsFoldAccepted)
		}
		if r.IsSilent && !a.Undo {
			ends = append(ends, r.event(event.HealthEnded, "An operator has accepted the silence of "+r.Title()))
		}
		if isLeaving && !a.Undo {
			next.retire()
		}
		changed[id] = &next
	}
	if len(changed) == 0 {
		return nil, errcode.New(errcode.UnknownSource, nil)
	}

	if err := m.save(ctx, changed); err != nil {
		return nil, err
	}
	for _, e := range ends {
		m.warn(ctx, m.submit(ctx, e))
	}
	items := m.tracker.items(c)
	maps.DeleteFunc(items, func(id string, _ source.Item) bool { return changed[id] == nil })
	return slices.SortedFunc(maps.Values(items), compareItems), nil
}
