package hostfacts

import (
	"context"
	"slices"
	"time"

	"testudo/internal/platform/lifecycle"
)

// This file gives questions and the scanner the same first inventory of an agent. A first scan raises
// no alerts, so it must not include a change that a user makes after seeing the first findings.

// maxAwaited is the most agents for which a question awaits first inventories. In a larger fleet, one
// may always be arriving.
const maxAwaited = 100

// firstInventory tracks a slot until its first scan.
type firstInventory struct {
	hasArrived bool
	shown      *Host // the facts in the first answer
	isScanned  bool
}

func (c *Catalogue) awaitsScanLocked(s *slot) bool {
	return s.topic == Software && len(c.watchers) > 0 && !s.first.isScanned
}

func (c *Catalogue) isArrivingLocked(s *slot) bool {
	return c.awaitsScanLocked(s) && !s.first.hasArrived && !s.isQuiet(time.Now(), quietTime)
}

// awaitFirst waits while first inventories are arriving. It leaves time to read them before the deadline.
func (c *Catalogue) awaitFirst(ctx context.Context, slots []*slot, deadline time.Time) {
	if len(slots) > maxAwaited {
		return
	}
	for ctx.Err() == nil && time.Until(deadline) > tick && c.isAnyArriving(slots) {
		lifecycle.Sleep(ctx, tick/5)
	}
}

func (c *Catalogue) isAnyArriving(slots []*slot) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(slots, c.isArrivingLocked)
}

// show returns an entry for an answer. It withholds a partial first inventory, and keeps a whole one.
func (c *Catalogue) show(s *slot, e Entry) Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case e.Gap != NoGap, !c.awaitsScanLocked(s):
	case c.isArrivingLocked(s):
		return Entry{Gap: Unread}
	case s.first.shown == nil:
		s.first = firstInventory{hasArrived: true, shown: e.Host}
	}
	return e
}

// hostToScanLocked returns the facts in the first answer if they haven't been scanned, and otherwise current.
func (c *Catalogue) hostToScanLocked(s *slot, current *Host) *Host {
	shown := s.first.shown
	s.first = firstInventory{isScanned: true}
	if shown == nil || shown == current {
		return current
	}
	c.queueLocked(s) // to announce the current facts
	return shown
}
