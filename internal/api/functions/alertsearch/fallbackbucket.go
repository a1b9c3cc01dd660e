package alertsearch

import (
	"math"
	"slices"
	"time"
)

// The indexer supplies nothing of the periods in which the bucket has supplied alerts. So it can't fill
// a gap within them.

// notInBucket narrows a clause to the documents outside the periods that the bucket has supplied.
func (f *fallback) notInBucket(documents object) object {
	clauses := []object{documents}
	for node, c := range f.fromBucket.coverages() {
		for _, p := range c.Supplied {
			supplied := Loss{Node: node, From: time.UnixMilli(p.First), Until: time.UnixMilli(p.Last)}
			clauses = append(clauses, not(f.in.ofLoss(supplied)))
		}
	}
	return allOf(clauses...)
}

// shadowed returns the parts of a node's period that notInBucket leaves out.
func (f *fallback) shadowed(node string, p period) (parts []period) {
	c := f.fromBucket.coverages()[node]
	if c == nil {
		return nil
	}
	for _, supplied := range c.Supplied {
		if supplied.overlaps(p) {
			parts = append(parts, period{max(p.First, supplied.First), min(p.Last, supplied.Last)})
		}
	}
	return parts
}

// inPeriod cuts p to the period of the search.
func (f *fallback) inPeriod(p period) period {
	p.First = max(p.First, f.since.UnixMilli())
	if !f.until.IsZero() {
		p.Last = min(p.Last, f.until.UnixMilli()-1)
	}
	return p
}

// keepUnsettled keeps the gap of an absent node for the time of which the bucket has only some alerts.
func (f *fallback) keepUnsettled(p *part) {
	c := f.fromBucket.coverages()[p.node.Name]
	if c == nil || c.Tail == "" {
		return
	}
	tail := f.inPeriod(period{c.Settled + 1, math.MaxInt64})
	for _, unsettled := range f.shadowed(p.node.Name, tail) {
		p.fails("Some of its alerts " + unsettled.loss().Period() + " may be missing, because it was still uploading them.")
	}
}

// fillHoles removes the bucket's holes whose alerts the indexer supplies.
func (f *fallback) fillHoles() {
	for node, c := range f.fromBucket.coverages() {
		limit, isSupplied := f.before[node]
		held := f.ranges.nodes[node]
		c.Holes = slices.DeleteFunc(slices.Clone(c.Holes), func(hole period) bool {
			hole = f.inPeriod(hole)
			isDelivered := held.first.UnixMilli() <= hole.First && hole.Last <= held.last.UnixMilli()
			return isSupplied && isDelivered && isBefore(time.UnixMilli(hole.Last), limit) && len(f.shadowed(node, hole)) == 0
		})
	}
}
