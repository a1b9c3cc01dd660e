package hostfacts

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/datamove"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/throttle"
	"testudo/internal/platform/wakeup"
)

const (
	// Patience is how long a question waits for agents whose facts must be read first.
	Patience = 1500 * time.Millisecond
	// KeepTime is how long a topic stays in memory after the last question about it.
	KeepTime = 72 * time.Hour

	readTimeout   = 10 * time.Second
	parallelReads = 8
)

// Config configures a Catalogue. Only Standing, the pacers and Log may be nil.
type Config struct {
	Databases *inventory.Store
	// Agents lists the agents whose last connection this node had, and IsOwn tests for one of them.
	Agents func(context.Context) []agent.ID
	IsOwn  func(context.Context, agent.ID) bool
	// Standing is [datamove.Keeper.Standing].
	Standing func(context.Context, agent.ID, agenttable.Parts) datamove.Standing
	// Platform returns the platform that an agent names in its keep-alives.
	Platform  func(context.Context, agent.ID) string
	Pacer     *throttle.Pacer // paces Run
	UserPacer *throttle.Pacer // paces the reads for a question
	Log       *slog.Logger
}

// Catalogue holds the facts of the agents whose last connection this node had. It is safe for
// concurrent use.
type Catalogue struct {
	c        Config
	pool     Pool
	failures logging.Recurring
	wake     chan struct{}
	// lanes are locks, chosen by an agent's id. They limit the parallel reads, and prevent duplicate ones.
	lanes [parallelReads]chan struct{}

	mu       sync.Mutex // the Store and the Keeper hold their own locks when they call the Catalogue
	caches   map[Topics]*topicCache
	due      map[*slot]struct{} // the slots that Run has yet to read and announce
	watchers []*func(agent.ID)
	revision uint64 // revision of the newest Host
	sweepAt  time.Time
}

// topicCache holds the slots of one topic.
type topicCache struct {
	slots   map[agent.ID]*slot
	askedAt time.Time
}

// slot holds one topic of one agent. Catalogue.mu guards the fields after topic.
type slot struct {
	id    agent.ID
	topic Topics

	first   firstInventory
	last    reading
	changes uint64 // counts the changes of the database, from 1

	firstChange, lastChange time.Time // since the slot was last announced
	isSynchronising         bool      // the agent's data was stale at that announcement
	announced               condition // as watchers have seen it last
}

// condition is the part of an Entry that can change without a write to the database.
type condition struct {
	gap    Gap
	isMute bool
}

func conditionOf(e Entry) condition { return condition{e.Gap, e.IsMute} }

// reading is the content of a database at one moment.
type reading struct {
	host    *Host
	gap     Gap
	changes uint64 // slot.changes before the database was read
}

// New returns an empty Catalogue, which costs nothing until it is asked. The caller must call Run.
func New(c Config) *Catalogue {
	c.Log = logging.OrDiscard(c.Log)
	catalogue := &Catalogue{
		c:        c,
		wake:     make(chan struct{}, 1),
		caches:   map[Topics]*topicCache{},
		due:      map[*slot]struct{}{},
		revision: rand.Uint64() >> 1, //nolint:gosec // it only has to differ from that of an earlier process
	}
	for i := range catalogue.lanes {
		catalogue.lanes[i] = make(chan struct{}, 1)
	}
	return catalogue
}

// Get returns an agent's current facts of one topic. It reads the agent's database if they have changed.
// They are also Stale during a burst of changes, such as an upgrade of packages, and after the
// agent has left. For an agent's first scan, Get returns the facts that Entries showed first, so
// later changes raise alerts.
func (c *Catalogue) Get(ctx context.Context, id agent.ID, topic Topics) Entry {
	s := &slot{id: id, topic: topic, changes: 1}
	isOwn := c.c.IsOwn(ctx, id)
	if isOwn { // otherwise the slot isn't kept, or its removal would be announced again
		s = c.ask(id, topic, time.Now())
	}
	e := c.entry(ctx, s)

	c.mu.Lock()
	defer c.mu.Unlock()
	isSettled := isOwn && s.isQuiet(time.Now(), quietTime)
	if e.Gap == NoGap && !isSettled {
		e.Gap = Stale
	}
	e.IsMute = e.IsMute && isSettled
	if e.Gap != NoGap {
		s.announced = conditionOf(e)
	}
	if e.Gap == NoGap || e.IsMute {
		e.Host = c.hostToScanLocked(s, e.Host)
	}
	return e
}

// Entries returns one entry for each agent. It reads changed databases until the deadline, and leaves
// the others Unread, for Run.
func (c *Catalogue) Entries(ctx context.Context, topic Topics, ids []agent.ID, deadline time.Time) []Entry {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	now := time.Now()
	slots := make([]*slot, len(ids))
	for i, id := range ids {
		slots[i] = c.ask(id, topic, now)
	}
	c.awaitFirst(ctx, slots, deadline)

	rested := time.Now()
	entries := make([]Entry, len(ids))
	for i, s := range slots {
		if _, isCurrent := c.lastOf(s); !isCurrent && ctx.Err() == nil {
			c.c.UserPacer.Rest(ctx, &rested)
		}
		e := c.entry(ctx, s)
		entries[i] = c.show(s, e)
	}
	return entries
}

// Agents returns the agents whose last connection this node had, as far as it knows. The manager is
// among them only if it has an inventory.
func (c *Catalogue) Agents(ctx context.Context) []agent.ID {
	return slices.DeleteFunc(c.c.Agents(ctx), func(id agent.ID) bool {
		if id != agent.Manager {
			return false
		}
		return !c.c.Databases.Exists(id) || c.Get(ctx, id, Software).Host == nil
	})
}

// ask returns a slot, and keeps its topic for another KeepTime.
func (c *Catalogue) ask(id agent.ID, topic Topics, now time.Time) *slot {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keepLocked(topic, now)
	return c.slotLocked(id, topic)
}

func (c *Catalogue) keepLocked(topic Topics, now time.Time) {
	if c.caches[topic] == nil {
		c.caches[topic] = &topicCache{slots: map[agent.ID]*slot{}}
		c.c.Databases.Observe(new(inventory.Observer(c.note)))
	}
	c.caches[topic].askedAt = now
}

// slotLocked returns an agent's slot of a topic that is kept. A new slot is due.
func (c *Catalogue) slotLocked(id agent.ID, topic Topics) *slot {
	slots := c.caches[topic].slots
	s := slots[id]
	if s == nil {
		s = &slot{id: id, topic: topic, changes: 1}
		slots[id] = s
		c.queueLocked(s)
	}
	return s
}

func (c *Catalogue) queueLocked(s *slot) {
	if len(c.due) == 0 {
		wakeup.Notify(c.wake)
	}
	c.due[s] = struct{}{}
}

func (c *Catalogue) lastOf(s *slot) (last reading, isCurrent bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return s.last, s.last.changes == s.changes
}

// entry returns a slot's facts with the agent's standing. It reads no facts once ctx has ended.
func (c *Catalogue) entry(ctx context.Context, s *slot) (e Entry) {
	for range 2 {
		last, isCurrent := c.lastOf(s)
		if !isCurrent {
			last, isCurrent = c.refresh(ctx, s)
		}
		if !isCurrent {
			return Entry{Host: last.host, Gap: Unread}
		}
		e = c.withStanding(ctx, s, last)

		// If the database has changed meanwhile, the standing may describe a finished synchronisation
		// while the facts show it half done. Then try once more.
		after, isStillCurrent := c.lastOf(s)
		isUnchanged := isStillCurrent && after == last
		if isUnchanged || e.Gap != NoGap {
			return e
		}
	}
	e.Gap = Stale
	return e
}

func (c *Catalogue) withStanding(ctx context.Context, s *slot, r reading) Entry {
	e := Entry{Host: r.host, Gap: r.gap}
	if c.c.Standing == nil || r.gap == Unreadable {
		return e
	}
	parts := s.topic.parts()
	if r.host.needsOnlySystem() {
		parts = agenttable.System
	}

	// The Keeper would take an interrupted check for a failed one. It has timeouts of its own.
	standing := c.c.Standing(context.WithoutCancel(ctx), s.id, parts)
	if standing.IsStale {
		e.IsMute = standing.IsMute && r.gap == NoGap
		e.Gap = Stale
	}
	if r.host != nil && r.gap != Stale {
		e.AsOf = standing.AsOf
	}
	return e
}

// refresh reads the agent's database. It returns the earlier reading and false if ctx ends first.
func (c *Catalogue) refresh(ctx context.Context, s *slot) (reading, bool) {
	lane := c.lanes[uint(s.id)%parallelReads]
	select {
	case lane <- struct{}{}:
		defer func() { <-lane }()
	case <-ctx.Done():
		return c.lastOf(s)
	}

	c.mu.Lock()
	last, changes := s.last, s.changes
	c.mu.Unlock()
	if last.changes == changes || ctx.Err() != nil {
		return last, last.changes == changes
	}

	host, gap, err := c.read(ctx, s.id, s.topic)
	switch {
	case ctx.Err() != nil:
		return last, false
	case err != nil:
		c.failures.Fail(c.c.Log, slog.LevelWarn,
			"Can't read the database of an agent; answers about the fleet name the agent until a retry succeeds.",
			slog.String("agent", s.id.String()), slog.Any("error", err))
		host, gap = last.host, Unreadable
	case host == nil:
	case host.hasFactsOf(last.host):
		host = last.host
	default:
		c.pool.Share(host)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if host != nil && host != last.host {
		c.revision++
		host.Revision = c.revision
	}
	s.last = reading{host, gap, changes}
	return s.last, true
}

func (c *Catalogue) read(ctx context.Context, id agent.ID, topic Topics) (host *Host, gap Gap, err error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	gap = NotReported
	err = c.c.Databases.Peek(ctx, id, func(conn *sqlitedb.Conn) error {
		r := reader{conn: conn, host: Host{ID: id}, comparesSums: c.c.Standing == nil || id == agent.Manager}
		host, gap = r.read(topic)
		return r.err
	})
	switch {
	case errors.Is(err, inventory.ErrNoAgent):
		return nil, NotReported, nil
	case err != nil, host == nil:
		return nil, gap, err
	}

	if host.System.Platform == "" && host.System.Name != "" {
		platform := c.c.Platform(ctx, id)
		host.System.Platform = platform[:min(len(platform), MaxTextBytes)]
	}
	if c.c.Databases.IsFull(id) {
		gap = Oversized
	}
	return host, gap, nil
}
