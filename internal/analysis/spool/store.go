package spool

import (
	"cmp"
	"slices"
)

// This file appends records to the heads, which are the segments that get new records.

// A flood goes into segments of its own. Otherwise its long backlog would keep the
// finished events of all other senders on disk.
const (
	mainLane = iota
	floodLane
	lanes
)

const (
	// longCopy is the size from which copying records takes longer than locking Spool.mu again.
	longCopy = 512
	// A head has one writer at a time, so that a crash leaves no hole in it. A lane gets up to
	// headsPerLane if it has concurrent writers.
	headsPerLane = 4

	// While the segments hold less than noBacklog, a head is replaced after shortRun. The spool then
	// reuses a few pages between two syncs, and writes only those.
	shortRun, noBacklog = 16 << 10, minSegment
)

// store appends records to one segment, and reports whether there was room. The caller holds s.mu,
// which store may release for a time.
//
// If the records come from the inbox, store frees their slot. A crash in between leaves their sequence
// number in the slot, and loadInbox frees it.
func (s *Spool) store(from *origin, lane int, records []record) bool {
	g := s.awaitHead(lane, sizeOf(records))
	if g == nil {
		return false
	}
	s.awaitDisk()
	for i := range records {
		records[i].ticket.sequence = s.next
		s.next++
	}
	if from.sequence == nil {
		return s.appendTo(g, records)
	}
	// A killed process has made its stores in the order of the program, so they needn't be atomic.
	*from.sequence = records[0].ticket.sequence
	ok := s.appendTo(g, records)
	if ok {
		*from.size = isFree
	}
	*from.sequence = 0
	return ok
}

// appendTo appends records to a head that has room, and reports whether its file has taken them.
func (s *Spool) appendTo(g *segment, records []record) bool {
	size := sizeOf(records)
	g.live += len(records) // from here on, g is neither emptied nor deleted
	var err error
	if size < longCopy {
		err = g.write(g.end, records)
	} else {
		err = s.writeUnlocked(g, records)
	}
	if err != nil {
		s.retire(g)
		s.fail(err)
		g.live -= len(records)
		if g.live == 0 {
			s.empty(g)
		}
		return false
	}
	g.end += size
	g.isDirty = true
	s.used += int64(size)
	return true
}

func (s *Spool) writeUnlocked(g *segment, records []record) error {
	offset := g.end
	g.isWriting = true
	s.writers++
	s.mu.Unlock()
	err := g.write(offset, records)
	s.mu.Lock()
	g.isWriting = false
	s.writers--
	s.written.Broadcast()
	return err
}

// awaitHead returns a head with size bytes of room and no writer, or nil if the spool is full or closed.
func (s *Spool) awaitHead(lane, size int) *segment {
	for !s.isClosed {
		if g := s.headFor(lane, size); g != nil || s.writers == 0 {
			return g
		}
		s.written.Wait()
	}
	return nil
}

// headFor is like awaitHead, but returns nil instead of waiting. It replaces a full head with an
// empty segment, or else takes any other head.
func (s *Spool) headFor(lane, size int) *segment {
	heads := s.heads[lane*headsPerLane:][:headsPerLane]
	free := slices.IndexFunc(heads, func(g *segment) bool { return g == nil || !g.isWriting })
	if free < 0 {
		return nil
	}
	fits := func(g *segment) bool { return g != nil && !g.isWriting && g.room() >= size }
	if fits(heads[free]) {
		if heads[free].end >= shortRun && s.used < noBacklog {
			heads[free] = cmp.Or(s.spareSegment(size), heads[free])
		}
		return heads[free]
	}
	if g := s.emptySegment(size); g != nil {
		heads[free] = g
		return g
	}
	if other := slices.IndexFunc(s.heads[:], fits); other >= 0 {
		return s.heads[other]
	}
	return nil
}

// emptySegment returns a spare or a new segment with size bytes of room, or nil.
func (s *Spool) emptySegment(size int) *segment {
	if g := s.spareSegment(size); g != nil {
		return g
	}
	return s.grow(size)
}

// spareSegment returns the first spare segment with size bytes of room, or nil.
func (s *Spool) spareSegment(size int) *segment {
	for _, g := range s.segments {
		if s.isSpare(g) && g.room() >= size {
			return g
		}
	}
	return nil
}

// dropExtraHeads makes the empty heads spare, except for the first of each lane.
func (s *Spool) dropExtraHeads() {
	for i, g := range s.heads {
		if i%headsPerLane > 0 && g != nil && g.live == 0 {
			s.heads[i] = nil
		}
	}
}
