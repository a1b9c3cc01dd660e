package hostfacts

import (
	"context"
	"maps"
	"slices"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// This file keeps the facts current in the background, and tells watchers of changes.

const (
	// quietTime is the silence that ends a burst of changes. longQuietTime applies to a synchronisation,
	// which the agent throttles, and to topics without watchers. No burst lasts longer than maxBurst.
	quietTime     = time.Second
	longQuietTime = 5 * time.Second
	maxBurst      = time.Minute

	tick      = 250 * time.Millisecond
	batchSize = 256

	// A sweep is followed by a pause of sweepRest times its length, within these limits.
	sweepRest                    = 200
	minSweepPause, maxSweepPause = 5 * time.Second, 5 * time.Minute
)

// Watch keeps the Software of all agents current until stop is called. It calls changed whenever an
// agent's Entry may differ, also after its first reading and after the agent has left or been
// removed. changed must be fast, and must not call the Catalogue.
func (c *Catalogue) Watch(changed func(agent.ID)) (stop func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watchers = append(c.watchers, &changed)
	c.keepLocked(Software, time.Now())
	for _, s := range c.caches[Software].slots {
		c.queueLocked(s)
	}
	c.sweepAt = time.Time{}
	wakeup.Notify(c.wake)

	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.watchers = slices.DeleteFunc(c.watchers, func(w *func(agent.ID)) bool { return w == &changed })
	}
}

// Confirm notes that parts of an agent's data are no longer stale.
func (c *Catalogue) Confirm(id agent.ID, parts agenttable.Parts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.watchers) > 0 && parts&Software.parts() != 0 {
		s := c.slotLocked(id, Software)
		s.isSynchronising = false
		c.queueLocked(s)
	}
}

// note is the inventory.Observer.
func (c *Catalogue) note(id agent.ID, parts agenttable.Parts, effect inventory.Effect) {
	for _, topic := range [...]Topics{Software, Ports, Checks} {
		if parts&topic.parts() != 0 {
			c.noteTopic(id, topic, effect)
		}
	}
}

func (c *Catalogue) noteTopic(id agent.ID, topic Topics, effect inventory.Effect) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.caches[topic] == nil {
		return
	}
	s := c.slotLocked(id, topic)
	switch {
	case effect == inventory.Deleted: // the next holder of the id must not get the last known facts
		c.dropLocked(s)
		c.slotLocked(id, topic)
	case effect == inventory.Verified && s.last.gap == NoGap && s.last.changes == s.changes:
	default:
		s.changes++
		s.lastChange = time.Now()
		if s.firstChange.IsZero() {
			s.firstChange = s.lastChange
		}
		c.queueLocked(s)
	}
}

func (c *Catalogue) dropLocked(s *slot) {
	s.changes++ // a question may still hold the slot
	delete(c.due, s)
	if kept := c.caches[s.topic]; kept != nil && kept.slots[s.id] == s {
		delete(kept.slots, s.id)
	}
}

func (s *slot) isQuiet(now time.Time, silence time.Duration) bool {
	return now.Sub(s.lastChange) >= silence || now.Sub(s.firstChange) >= maxBurst
}

// Run reads changed databases until ctx ends.
func (c *Catalogue) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		c.sweepIfDue(ctx)
		batch := c.quietSlots()
		since := time.Now()
		for _, s := range batch {
			c.update(ctx, s)
			c.c.Pacer.Rest(ctx, &since)
		}
		if len(batch) == 0 {
			wakeup.WaitUntil(ctx, c.wake, c.nextChore())
		}
	}
	return nil
}

// nextChore returns a timer for Run, or nil if no topic is kept.
func (c *Catalogue) nextChore() <-chan time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case len(c.due) > 0:
		return lifecycle.Tick(tick)
	case len(c.caches) > 0:
		return lifecycle.Tick(minSweepPause)
	}
	return nil
}

// quietSlots takes some of the due slots whose burst of changes has ended.
func (c *Catalogue) quietSlots() (batch []*slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	for s := range c.due {
		silence := quietTime
		if s.isSynchronising || s.topic != Software {
			silence = longQuietTime
		}
		if !s.isQuiet(now, silence) {
			continue
		}
		s.firstChange = time.Time{}
		delete(c.due, s)
		batch = append(batch, s)
		if len(batch) == batchSize {
			break
		}
	}
	return batch
}

// update reads a slot if it has changed, and announces it.
func (c *Catalogue) update(ctx context.Context, s *slot) {
	e := c.entry(ctx, s)
	isOwn := c.c.IsOwn(ctx, s.id)

	c.mu.Lock()
	s.first.hasArrived = s.first.hasArrived || e.Gap == NoGap
	s.announced = conditionOf(e)
	if !isOwn { // the agent's row may lag behind its arrival
		s.announced = condition{gap: Elsewhere}
	}
	s.isSynchronising = e.Gap == Stale && e.Host != nil && !e.IsMute
	c.mu.Unlock()

	if s.id != agent.Manager || e.Host != nil {
		c.announce(s)
	}
}

func (c *Catalogue) announce(s *slot) {
	for _, changed := range c.watchersOf(s.topic) {
		(*changed)(s.id)
	}
}

func (c *Catalogue) watchersOf(topic Topics) []*func(agent.ID) {
	if topic != Software {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.watchers)
}

// sweepIfDue looks for the changes that nothing announces.
func (c *Catalogue) sweepIfDue(ctx context.Context) {
	began := time.Now()
	if !c.beginSweep(began) {
		return
	}

	isWatched := len(c.watchersOf(Software)) > 0
	if isWatched {
		for _, id := range c.Agents(ctx) {
			c.ask(id, Software, began)
		}
	}
	for _, s := range c.keptSlots(began) {
		if ctx.Err() != nil {
			return
		}
		c.review(ctx, s, isWatched && s.topic == Software)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.sweepAt.IsZero() { // otherwise a new watcher needs a sweep at once
		pause := max(sweepRest*time.Since(began), minSweepPause-tick)
		c.sweepAt = began.Add(min(pause, maxSweepPause))
	}
}

func (c *Catalogue) beginSweep(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Before(c.sweepAt) {
		return false
	}
	c.sweepAt = now
	return true
}

// keptSlots drops the topics that nobody needs any more, and returns the slots of the others.
func (c *Catalogue) keptSlots(now time.Time) (slots []*slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for topic, kept := range c.caches {
		isWatched := topic == Software && len(c.watchers) > 0
		if isWatched || now.Sub(kept.askedAt) < KeepTime {
			slots = slices.AppendSeq(slots, maps.Values(kept.slots))
			continue
		}
		delete(c.caches, topic)
	}
	if len(c.caches) == 0 {
		c.c.Databases.Observe(nil)
	}
	return slots
}

// review notices that an agent has left, that its database was deleted or can be read again, and
// that its standing has changed.
func (c *Catalogue) review(ctx context.Context, s *slot, isWatched bool) {
	c.mu.Lock()
	last, announced := s.last, s.announced
	_, isDue := c.due[s]
	c.mu.Unlock()

	switch {
	case isDue:
	case !c.c.IsOwn(ctx, s.id):
		c.mu.Lock()
		c.dropLocked(s)
		c.mu.Unlock()
		c.announce(s)
	case last.gap == Unreadable:
		c.noteTopic(s.id, s.topic, inventory.Written)
	case last.host != nil && !c.c.Databases.Exists(s.id):
		c.noteTopic(s.id, s.topic, inventory.Deleted)
	case isWatched && conditionOf(c.withStanding(ctx, s, last)) != announced:
		c.update(ctx, s)
	}
}
