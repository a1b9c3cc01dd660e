package reconcile

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Agents gives access to the agent table.
type Agents interface {
	// EachAgent calls f for every agent, including agent 0.
	EachAgent(ctx context.Context, f func(id agent.ID, name string, key agentdb.KeyHash)) error
	// Registration returns an agent's name and key, and Size the number of rows. Both answer from memory.
	Registration(id agent.ID) (name string, key agentdb.KeyHash, ok bool)
	Size() int
	// FollowAgents inserts the rows of new agents without groups. The enrolment service may
	// insert the same agent a moment later, and that must still succeed.
	FollowAgents(ctx context.Context, agents []agentdb.NewAgent) error
	RenameAgent(ctx context.Context, id agent.ID, name string) error
	// SetKey stores the key and the address of an existing agent.
	SetKey(ctx context.Context, key agent.Key) error
	DeleteAgent(ctx context.Context, id agent.ID) error
	// DeleteFormerHolder deletes the row with the id of a key, unless the row has this key.
	DeleteFormerHolder(ctx context.Context, key agent.Key) error
}

// Groups gives access to the group table.
type Groups interface {
	GroupNames(ctx context.Context) ([]string, error)
	HasGroup(ctx context.Context, name string) (bool, error)
	InsertGroup(ctx context.Context, name string) error
	DeleteGroup(ctx context.Context, name string) error
}

// Self gives access to the row of agent 0, which describes this node.
type Self interface {
	RenameAgent(ctx context.Context, id agent.ID, name string) error
	// UpdateSelf sets the named columns of agent 0. All other columns become NULL.
	UpdateSelf(ctx context.Context, columns map[string]string) error
}

const (
	fullEvery = time.Minute
	// Grace is how long an agent must have been without a key before a master deletes
	// it.
	Grace = time.Minute
	// debounce is the delay between a change notification and the comparison.
	debounce = 50 * time.Millisecond
	// maxCooldown is the longest pause after a comparison. The pause grows with the
	// time that the comparison took. Change notifications don't start a new comparison
	// until the pause is over.
	maxCooldown = 5 * time.Second
	// retryDelay is the time until the next attempt after a failure.
	retryDelay = 5 * time.Second
	// fullBudget is the number of agents whose comparison is worth one fullEvery. Full
	// comparisons are only a safety net, so a larger fleet gets them less often.
	fullBudget = 20_000
	// parallel is the number of concurrent database changes. The database commits
	// concurrent changes in one transaction.
	parallel = 256
)

// Config configures a Reconciler.
type Config struct {
	Home     confine.Dir
	Keys     *keytable.Table // the node's keys; if nil, the Reconciler reads client.keys itself
	IsMaster func() bool     // reports the node's current role; nil means worker
	NodeName string
	Release  *wazuhversion.Current // supplies the version for the node's own row
	Agents   Agents
	Groups   Groups
	Self     Self
	// Watch must send a value on the channel whenever a group may have changed, until
	// ctx ends. If it is nil, only the periodic comparisons find changes.
	Watch func(ctx context.Context, changed chan<- struct{}) error
	// Changes names the paths that Watch has seen change. It may be nil.
	Changes filetree.Changes
	// Replaced receives a value when the database has been replaced, which triggers a
	// full comparison. It may be nil.
	Replaced <-chan struct{}
	// Removed is called for each agent whose row was deleted, to delete the agent's own
	// database. It may be nil.
	Removed func(ctx context.Context, id agent.ID) error
	// Renamed gets the earlier names of agents, before their rows are renamed. It may be nil.
	Renamed func(former map[agent.ID]string) error
	// Databases gives access to the agents' own databases, to delete leftover ones. It
	// may be nil.
	Databases Databases
	// KeysArrived reports whether a worker has received the master's files since it
	// started. A nil function counts as true, which suits a master.
	KeysArrived func() bool
	// Expected returns the agents whose keys are about to arrive in client.keys. Their
	// rows are kept. It may be nil.
	Expected func() map[agent.ID]bool
	// IsEphemeral reports whether an agent is ephemeral. Many ephemeral agents may go at once, so a worker doesn't
	// delay their removal. It may be nil.
	IsEphemeral func(agent.ID) bool
	Log         *slog.Logger
	Metrics     *status.Registry
	Health      *status.Board
}

// Reconciler keeps the agent database in sync with client.keys and etc/shared.
type Reconciler struct {
	cfg    Config
	log    *slog.Logger
	noKeys *keytable.Text // stands for a missing or unreadable client.keys

	mu         sync.Mutex      // held during a comparison
	selfDone   bool            // agent 0 is up to date
	started    bool            // agents have been compared at least once
	cursor     keytable.Cursor // the changes of the keys that the database has
	periods    int             // periodic comparisons since the last full one of the agents
	flawless   bool            // at the last comparison, client.keys listed agents, was undamaged and agreed with the database
	badBefore  int             // number of malformed lines when client.keys and the database last agreed
	extra      mismatches
	groupDirs  stability // how long the group directories have been unchanged
	groupsDone bool      // the last comparison of groups succeeded
	groupsHeld bool      // it has delayed the removal of groups
	trusted    bool      // the running comparison was started by Sync

	groupsHinted atomic.Bool // Config.Watch has reported a change since the last comparison

	// reached is the version of the keys that the database matches. Ready waits for the version needed.
	reached, needed atomic.Uint64
	ready           atomic.Bool   // once set, Ready always returns true
	awaited         chan struct{} // receives a value at the first call of Ready

	failing, newcomers, badLines, holding, holdingGroups, holdingOrphans logging.Recurring
}

// New returns a Reconciler.
func New(cfg Config) *Reconciler {
	cfg.Log = logging.OrDiscard(cfg.Log)
	if cfg.IsMaster == nil {
		cfg.IsMaster = func() bool { return false }
	}
	if cfg.Keys == nil {
		cfg.Keys = keytable.Open(keytable.File{Home: cfg.Home})
	}
	return &Reconciler{cfg: cfg, log: cfg.Log, noKeys: keytable.Empty(), awaited: make(chan struct{}, 1)}
}

// Run compares the database with the files and updates it: immediately, then at
// intervals of fullEvery, shortly after each change notification, and when the
// database is replaced. It returns nil when ctx ends.
func (r *Reconciler) Run(ctx context.Context) error {
	changed := make(chan struct{}, 1)
	if r.cfg.Watch != nil {
		var watching sync.WaitGroup
		defer watching.Wait()
		watching.Go(func() {
			if err := r.cfg.Watch(ctx, changed); err != nil && ctx.Err() == nil {
				r.log.Warn("Can't watch the group directories; changes will be found by periodic comparisons.", slog.Any("error", err))
			}
		})
	}
	presented := r.cfg.Release.Changed()
	_, keysChanged := r.cfg.Keys.State()
	timer := time.NewTimer(0)
	defer timer.Stop()
	full := time.Now() // time of the next full comparison
	due := full
	var rest time.Time // end of the cooldown, which limits comparisons to about 10% of the time
	hurry := func() {
		soon := time.Now().Add(debounce)
		if soon.Before(rest) {
			soon = rest
		}
		if soon.Before(due) {
			due = soon
			timer.Reset(time.Until(due))
		}
	}
	renew := func() {
		r.forgetAll()
		full = time.Now()
		due = full
		timer.Reset(0)
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-keysChanged:
			_, keysChanged = r.cfg.Keys.State()
			hurry()
		case <-changed:
			r.groupsHinted.Store(true)
			hurry()
		case <-r.awaited: // the node's readiness doesn't wait for the cooldown
			rest = time.Time{}
			hurry()
		case <-r.cfg.Replaced:
			renew()
		case <-presented:
			presented = r.cfg.Release.Changed()
			renew()
		case <-timer.C:
			start := time.Now()
			full = r.next(ctx, full)
			rest = time.Now().Add(min(9*time.Since(start), maxCooldown))
			due = full
			timer.Reset(time.Until(due))
		}
	}
}

// next runs one comparison and returns the time at which the next full comparison is
// due. The argument "full" is the time for which it is currently scheduled. If that
// time is still in the future, next compares only the files that have changed.
func (r *Reconciler) next(ctx context.Context, full time.Time) time.Time {
	hinted := time.Now().Before(full)
	result, err := r.round(ctx, hinted)
	r.logRound(ctx, hinted, result, err)
	now := time.Now()
	switch soon := now.Add(retryDelay); {
	case err != nil && (!hinted || soon.Before(full)):
		return soon
	case hinted:
		return full
	}
	return now.Add(fullEvery)
}

// logResult logs the changes that a comparison has made, if any.
func (r *Reconciler) logResult(result Result) {
	var keys slog.Attr // left out if it is empty
	if result.KeysUpdated > 0 {
		keys = slog.Int("keys_updated", result.KeysUpdated)
	}
	if result != (Result{}) {
		r.log.Info("Updated the agent database from client.keys and the group directories.", slog.Int("agents_added", result.AgentsAdded),
			slog.Int("agents_removed", result.AgentsRemoved), slog.Int("agents_renamed", result.AgentsRenamed),
			slog.Int("groups_added", result.GroupsAdded), slog.Int("groups_removed", result.GroupsRemoved), keys)
	}
}

// logRound logs the outcome of a comparison.
func (r *Reconciler) logRound(ctx context.Context, hinted bool, result Result, err error) {
	r.logResult(result)
	switch {
	case ctx.Err() != nil:
	case err != nil:
		r.failing.Fail(r.log, slog.LevelError, "Can't update the agent database from client.keys and the group directories; retrying.", slog.Any("error", err))
	case !hinted: // only a full comparison proves recovery; a partial one may skip the failing part
		r.failing.Recovered(r.log, "Updating the agent database works again.")
	}
}

// Result counts the changes that one Round made to the database.
type Result struct {
	AgentsAdded, AgentsRemoved, AgentsRenamed int
	KeysUpdated                               int
	GroupsAdded, GroupsRemoved                int
}

// Ready reports whether the database has caught up with the files at least once since
// the start. That means that the group table has matched the directories, and the
// agents have matched the keys that the node had at the first call. On a worker, call it only
// after the master's files and keys have arrived.
func (r *Reconciler) Ready() bool {
	if r.ready.Load() {
		return true
	}
	if r.needed.Load() == 0 {
		r.needed.Store(r.cfg.Keys.Refresh().Version)
		wakeup.Notify(r.awaited)
	}
	if r.reached.Load() < r.needed.Load() {
		return false
	}
	if !r.mu.TryLock() {
		return false // a comparison is running and holds the lock; don't wait for it
	}
	defer r.mu.Unlock()
	if r.started && r.groupsDone && !r.directoriesChanged() {
		r.ready.Store(true)
	}
	return r.ready.Load()
}

// Round runs one full comparison and updates the database: the node's own row (agent
// 0), the groups and the agents. A failure in one part doesn't stop the others; the
// error joins the failures.
func (r *Reconciler) Round(ctx context.Context) (Result, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cursor = keytable.Cursor{}
	return r.roundLocked(ctx, false)
}

// forgetAll makes the next comparison write agent 0 again, and compare all agents.
func (r *Reconciler) forgetAll() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.selfDone, r.cursor = false, keytable.Cursor{}
}

// Sync catches up with files that were just written from replicated state. It compares only the
// agents whose keys have changed since the last comparison. Anything
// missing from them was removed on purpose, so Sync deletes any number of agents and groups
// without delay. Only an unusable client.keys, or a missing default group, still delays
// that.
func (r *Reconciler) Sync(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.trusted = true
	defer func() { r.trusted = false }()
	result, err := r.roundLocked(ctx, false)
	r.logResult(result)
	return err
}

// round compares the database with the files once and updates it.
//
// hinted is true if a change notification triggered the comparison. round then skips
// the groups if their directories are unchanged, and the agents whose keys are.
func (r *Reconciler) round(ctx context.Context, hinted bool) (Result, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.roundLocked(ctx, hinted)
}

func (r *Reconciler) roundLocked(ctx context.Context, hinted bool) (Result, error) {
	var result Result
	err := r.updateSelf(ctx)
	if !hinted || r.groupsHinted.Swap(false) && !r.followGroups(ctx, &result) && r.directoriesChanged() {
		err = errors.Join(err, r.updateGroups(ctx, &result))
	}
	var orphans []agent.ID
	full := false
	if !hinted && !r.trusted {
		orphans = r.findOrphans()
		r.periods++
		if r.periods > r.rows()/fullBudget || len(orphans) > 0 {
			full, r.periods = true, 0
		}
	}
	err = errors.Join(err, r.reconcileAgents(ctx, full, &result))
	if err == nil {
		err = r.removeOrphans(ctx, orphans)
	}
	return result, err
}

// updateGroups is reconcileGroups, and records whether that has succeeded.
func (r *Reconciler) updateGroups(ctx context.Context, result *Result) error {
	err := r.reconcileGroups(ctx, result)
	r.groupsDone = err == nil
	return err
}
