package inventoryindex

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
	"testudo/internal/platform/throttle"
	"testudo/internal/platform/wakeup"
)

const (
	roundPause   = time.Second
	parallel     = 4 // agents that are compared at once, each with one request at a time
	inspectEvery = 15 * time.Second
	maxBackoff   = time.Minute
)

// roundRetries spaces the rounds with an index that fails.
var roundRetries = retry.Policy{First: roundPause, Max: maxBackoff}

// Config configures a Mirror.
type Config struct {
	Cluster, Node string
	Client        *opensearch.Client
	Databases     *inventory.Store
	Agents        func(context.Context, func(agentdb.Agent)) error // see [agentdb.Store.Each]

	// IsMaster reports whether this node is the master, and its agents match client.keys.
	IsMaster func() bool
	// AskMaster sends a worker's request to the master's database socket.
	AskMaster func(ctx context.Context, request string) (reply []byte, err error)
	// HighestRemoved returns at least the highest id that this node has ever purged.
	HighestRemoved func() int
	// StaleParts returns the parts of an agent's data that may be incomplete or outdated. It may be
	// nil.
	StaleParts func(agent.ID) agenttable.Parts

	SkipsTables bool // leave the indices of the inventory alone

	Scanner         Scanner         // nil leaves the index of vulnerabilities alone
	FindingsCluster string          // replaces Cluster for that index
	Pacer           *throttle.Pacer // paces the work on that index

	Log    *slog.Logger
	Health *status.Board
}

// Mirror writes the inventory to the indexer. Its methods are safe for concurrent use.
type Mirror struct {
	Config

	// Run owns these fields. During a round, each comparison owns its agent's entry.
	fleet
	targets        [len(kinds)]target
	masterFailures int // in a row
	masterErr      error

	failing, refusing, leavingOut, unreadable logging.Recurring

	mu     sync.Mutex
	marks  map[agent.ID]mark // since the last round; only registered agents get one
	status Status
	isIdle bool // no kind is turned on
}

// mark says which tables an agent has changed, and which of them in a synchronisation.
type mark struct {
	changed, synced kindSet
	isFromAgent     bool
}

// target is an index with its retries, so that one blocked index doesn't stop the others.
type target struct {
	index
	refreshed func() error // refreshes the index, once in a round
	inspectAt time.Time
	err       error // error of the last attempt
	failures  int   // failed rounds in a row
	failure   error // in this round; guarded by Mirror.mu
}

// New returns a Mirror. It doesn't connect yet.
func New(c Config) *Mirror {
	m := &Mirror{Config: c, marks: map[agent.ID]mark{}, status: Status{LeftOut: map[string]uint64{}}}
	m.entries = map[agent.ID]*entry{}
	m.waiting = map[agent.ID]*entry{}
	m.isIdle = c.SkipsTables
	if !c.SkipsTables {
		m.active = tableKinds
	}
	for i := range findingsAt {
		name := "wazuh-states-inventory-" + kinds[i].name + "-" + strings.ToLower(c.Cluster)
		m.targets[i].index = index{kind: &kinds[i], name: name, client: c.Client}
	}
	return m
}

// Mark notes a change for the next round; see [inventory.Options.Changed].
func (m *Mirror) Mark(id agent.ID, c agenttable.Change) {
	var set kindSet
	for i := range kinds {
		if c.Affects(kinds[i].table) {
			set |= 1 << i
		}
	}
	m.mark(id, set, c.Sync)
}

// MarkConfirmed notes that parts are no longer stale, so they may replace another node's documents.
func (m *Mirror) MarkConfirmed(id agent.ID, parts agenttable.Parts) {
	var set kindSet
	for i := range kinds {
		if parts&agenttable.PartOfTable(kinds[i].table) != 0 {
			set |= 1 << i
		}
	}
	if set != 0 {
		m.mark(id, set, true)
	}
}

func (m *Mirror) mark(id agent.ID, set kindSet, isSynced bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isIdle {
		return
	}
	marked := m.marks[id]
	marked.isFromAgent = true
	marked.changed |= set
	if isSynced {
		marked.synced |= set & tableKinds
	}
	m.marks[id] = marked
}

// Run compares tables and indices in rounds until ctx ends.
func (m *Mirror) Run(ctx context.Context) error {
	defer m.Client.Close()
	var watching sync.WaitGroup
	defer watching.Wait()
	if m.Scanner != nil {
		watching.Go(func() { m.Scanner.Watch(ctx, m.markFindings) })
	}
	for lifecycle.Sleep(ctx, roundPause) {
		switched := m.followScanner()
		if m.active != 0 {
			m.round(ctx, time.Now())
			continue
		}
		wakeup.Wait(ctx, switched)
	}
	return nil
}

func (m *Mirror) round(ctx context.Context, now time.Time) {
	m.survey(ctx, now)
	m.takeMarks(now)
	ready := m.prepare(ctx, now)
	m.findRemoved(ctx, now, ready)
	var group errgroup.Group
	group.SetLimit(parallel)
	chosen := m.choose(now, ready)
	own := m.keepOwn(ctx, now, chosen)
	for _, e := range own {
		group.Go(func() error {
			m.compareAgent(ctx, now, e, ready)
			return nil
		})
	}
	_ = group.Wait() // the comparisons record their errors
	if ready.has(findingsAt) {
		m.compareFindings(ctx, now, own)
	}
	m.release(chosen)
	for i := range m.targets {
		switch t := &m.targets[i]; {
		case t.failure != nil:
			t.failures++
			t.err = t.failure
			t.failure = nil
			t.inspectAt = now.Add(roundRetries.Pause(t.failures))
		case ready.has(i):
			t.err, t.failures = nil, 0
		}
	}
	if ctx.Err() == nil {
		m.report()
	}
}

// prepare inspects the indices that are due, and returns those that this round can use.
func (m *Mirror) prepare(ctx context.Context, now time.Time) (ready kindSet) {
	var unreachable error
	var renewed kindSet
	for i := range m.targets {
		t := &m.targets[i]
		if !m.active.has(i) || now.Before(t.inspectAt) && t.err != nil {
			continue
		}
		if !now.Before(t.inspectAt) {
			var isNew bool
			if t.failure = unreachable; t.failure == nil {
				isNew, t.failure = t.inspect(ctx)
			}
			if t.failure != nil {
				if code := opensearch.StatusOf(t.failure); code == http.StatusUnauthorized || code == 0 && !errors.Is(t.failure, errMapping) {
					unreachable = t.failure // don't repeat a timeout or a failed login for each index
				}
				continue
			}
			t.inspectAt = now.Add(inspectEvery)
			if isNew {
				renewed |= 1 << i
				m.purgeAt = now
			}
		}
		t.refreshed = sync.OnceValue(func() error { return t.refresh(ctx) })
		ready |= 1 << i
	}
	m.recheckAll(renewed)
	return ready
}

// failureOf records err, if it is the first of an index in this round, and returns the first.
func (m *Mirror) failureOf(t *target, err error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	t.failure = cmp.Or(t.failure, err)
	return t.failure
}
