package datamove

import (
	"context"
	"encoding/json"
	"iter"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

const (
	// holdTime is how long after an agent's arrival its reports may wait for the handover. It is
	// also the limit for the waits of all agents in one holdPeriod, because they stall the analysis.
	holdTime   = 5 * time.Second
	holdPeriod = 20 * time.Second
	// memory stands for an agent's Memory. It is handed over like a part, but the agent can't be
	// asked for it.
	memory agenttable.Parts = 1 << 31
)

// Line describes an agent's connection, and its last message since the node's start.
type Line struct {
	Last      uint64    // the number of the agent's last message
	Heard     time.Time // when the last message came; zero before the first
	Connected bool
}

// Agents reaches the agents of this node.
type Agents interface {
	Line(agent.ID) Line
	// Send sends a command, if the agent is connected. It doesn't block.
	Send(id agent.ID, command string)
	// Request sends a request such as "syscheck getconfig rootcheck", and returns the agent's reply.
	Request(ctx context.Context, id agent.ID, request string) ([]byte, error)
}

// Memory holds the values outside an agent's database with which the analysis compares its events.
type Memory struct {
	Logs  map[int][]byte    `json:"logs,omitempty"`  // the last log for each rule with check_diff
	Hosts map[string]string `json:"hosts,omitempty"` // the open ports of the hosts that the agent has scanned
}

// IsZero reports whether the Memory is empty.
func (m Memory) IsZero() bool { return len(m.Logs) == 0 && len(m.Hosts) == 0 }

// Analysis is the node's analysis.
type Analysis interface {
	// HasEventsOf reports whether events of the agent have yet to be analysed.
	HasEventsOf(agent.ID) bool
	Memory(agent.ID) (Memory, error)
	SetMemory(agent.ID, Memory) error
}

// Roll holds the other nodes' replies to one question.
type Roll struct {
	Replies map[string]json.RawMessage // by node
	Absent  bool                       // a node that could know hasn't replied
	// Calm is how long all nodes have been connected, and able to reply.
	Calm time.Duration
}

// Cluster passes requests to [Keeper.Answer] on other nodes.
type Cluster interface {
	AskAll(ctx context.Context, request []byte) Roll
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// Config configures a Keeper. Open uses only Home, Databases and Earlier.
type Config struct {
	Home      confine.Dir
	Databases *inventory.Store
	Agents    Agents
	Analysis  Analysis
	Cluster   Cluster

	// Registered is false only for an agent that has been removed.
	Registered func(agent.ID) bool
	// WasHere reports whether the cluster lists this node as the agent's last node.
	WasHere func(context.Context, agent.ID) bool
	// LastKeepalive returns a Unix time, or 0.
	LastKeepalive func(agent.ID) int64
	// Earlier lists the agents of this node with their LastKeepalive, for a home that has no record of stays yet.
	Earlier iter.Seq2[agent.ID, int64]
	// Confirmed is called when parts are no longer stale. It must be fast.
	Confirmed func(agent.ID, agenttable.Parts)
	// Moved is called when another node turns out to have a later stay of an agent. It must be fast, and may be nil.
	Moved func(agent.ID)

	Log *slog.Logger
}

// Keeper tracks the stays of agents at this node. It is safe for concurrent use.
type Keeper struct {
	c          Config
	arrived    chan struct{}  // wakes the task that looks for copies
	queued     chan struct{}  // wakes a task that fetches copies
	surveys    chan *recovery // the agents to ask for their configuration
	recovering atomic.Int64   // len(recoveries), so that reports usually need no lock

	saveFailures, fetchFailures logging.Recurring

	since   int64 // see saved.Since
	journal journal
	holds   holdBudget

	// importing keeps an agent's reports out during an import. Lock it before mu.
	importing [256]sync.Mutex

	mu         sync.Mutex
	records    map[agent.ID]*record
	recoveries map[agent.ID]*recovery
	fetches    []*recovery       // the queue of fetchCopies
	policies   []string          // the policies that agents have reported here; at most maxPolicies
	changed    map[agent.ID]bool // the records that have changed since the last save
	lastRoll   time.Time
	wasAbsent  bool // Roll.Absent at lastRoll
}

// recovery tracks the repair of an agent's stale data. Keeper.mu guards its fields.
type recovery struct {
	id     agent.ID
	record *record
	began  time.Time
	search

	syncs     [len(modules)]syncState
	policies  policyState
	survey    survey
	differing agenttable.Parts // the parts that have failed an integrity check
	scanning  bool             // a scan for rootkits has begun during this stay
	hasLapsed bool             // unusedTime has passed

	attended time.Time // the last call of attend; only askAgents uses it
}

// follows reports whether no message is missing between the numbers last and first.
func follows(first, last uint64) bool { return last > 0 && first == last+1 }

// Arrive notes a new connection of an agent, before any of its events. first is the number of its first
// message, and before is the agent's Line until then. isNew says that the agent has never sent a
// report. Arrive doesn't block.
func (k *Keeper) Arrive(id agent.ID, first uint64, isNew bool, before Line) {
	isBehind := k.c.Analysis.HasEventsOf(id)
	k.mu.Lock()
	defer k.mu.Unlock()
	own, wasHere := k.recordLocked(id)
	own.update(before)
	own.LeftAt = 0
	own.Disabled = 0
	k.changed[id] = true
	if follows(first, own.Last) {
		if own.Stale != 0 {
			k.recoveryLocked(id).askAgain()
		}
		return
	}

	earlier := *own
	if r := k.recoveries[id]; r != nil && r.isUnchanged() { // the last stay was too short for a handover
		earlier = r.earlier
	}
	k.endLocked(id)
	r := k.recoveryLocked(id)
	r.search = search{
		first:   first,
		isNew:   isNew && !wasHere,
		earlier: earlier,
		done:    make(chan struct{}),
		nextAt:  r.began,
	}
	r.survey = newSurvey()
	if !isBehind { // otherwise the reports of the earlier stay would be applied to newer data
		r.untouched = agenttable.AllParts | memory
	}
	own.markStale(agenttable.AllParts)
	wakeup.Notify(k.arrived)
}

func (k *Keeper) importLock(id agent.ID) *sync.Mutex { return &k.importing[uint8(id)] }

func (k *Keeper) recordLocked(id agent.ID) (r *record, existed bool) {
	r, existed = k.records[id]
	if !existed {
		r = new(record)
		k.records[id] = r
	}
	return r, existed
}

// recoveryLocked returns the agent's recovery, and begins one if there is none.
func (k *Keeper) recoveryLocked(id agent.ID) *recovery {
	if k.recoveries[id] == nil {
		own, _ := k.recordLocked(id)
		k.recoveries[id] = &recovery{id: id, record: own, began: time.Now()}
		k.recovering.Add(1)
	}
	return k.recoveries[id]
}

func (k *Keeper) endLocked(id agent.ID) {
	if r := k.recoveries[id]; r != nil {
		r.release()
		r.untouched = 0
		delete(k.recoveries, id)
		k.recovering.Add(-1)
	}
}

// confirmLocked marks parts as current, unless the agent has arrived again since r began.
func (k *Keeper) confirmLocked(r *recovery, parts agenttable.Parts) {
	parts &= r.record.Stale
	if parts == 0 || k.recoveries[r.id] != r {
		return
	}
	r.record.Stale &^= parts
	r.record.Disabled &^= parts
	r.record.setAsOf(parts, 0)
	r.untouched &^= parts
	k.changed[r.id] = true
	k.c.Confirmed(r.id, parts)
}

// Run takes data over from other nodes, asks agents, and saves the stays, until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	var tasks sync.WaitGroup
	tasks.Go(func() { k.findCopies(ctx) })
	for range parallelFetches {
		tasks.Go(func() { k.fetchCopies(ctx) })
	}
	for range parallelSurveys {
		tasks.Go(func() { k.surveyAgents(ctx) })
	}
	tasks.Go(func() { k.askAgents(ctx) })
	k.keepSaved(ctx)
	tasks.Wait()
	return nil
}
