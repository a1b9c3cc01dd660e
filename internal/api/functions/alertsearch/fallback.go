package alertsearch

import (
	"context"
	"slices"
	"time"
)

// fallback adds the indexer's alerts to the answers of the nodes. Each alert has one source: a
// node that answers supplies its alerts from reply.Oldest on, and the indexer supplies the rest.
//
// Oldest is the midnight that begins a node's oldest file if the node has deleted files, and otherwise the time
// of its oldest alert. While the master can't list the nodes, the indexer supplies all alerts of unknown nodes,
// and the answer is incomplete. Days that were deleted between a node's files remain a gap if the master never
// saw them.
type fallback struct {
	*round
	in           *indices
	since, until time.Time // zero if unlimited

	ranges *nodeRanges
	before map[string]time.Time // the nodes whose alerts the indexer supplies, and up to when; zero if unlimited
	former time.Time            // the limit for nodes that have left the cluster

	lost      []Loss            // request.Lost, without the parts that the bucket has
	delivered map[int]timeRange // the indexer's alerts of each loss, by its index in lost

	notes []string
	gaps  []Gap // gaps of nodes that have no part
}

func newFallback(r *round, in *indices) *fallback {
	f := &fallback{round: r, in: in, lost: r.unsaved()}
	f.since, f.until = r.bounds()
	return f
}

// lacks reports whether a node's answer may lack a part of the period.
func (f *fallback) lacks(p part) bool { return p.err != nil || isBefore(f.since, p.Oldest) }

func (f *fallback) isNeeded() bool {
	return f.unknown != nil || len(f.lost) > 0 || slices.ContainsFunc(f.parts, f.lacks)
}

// isBefore reports whether t precedes a limit, which is zero if there is none.
func isBefore(t, limit time.Time) bool { return limit.IsZero() || t.Before(limit) }

// finish returns the whole result. If the indexer fails, the gaps of the nodes remain, and say why.
func (f *fallback) finish(ctx context.Context) *Result {
	started := time.Now()
	s, indexed, err := f.ask(ctx)
	var oldest time.Time
	if err != nil {
		f.blame(explain(err))
	} else {
		f.account(s)
		if s != nil {
			oldest = f.first()
			f.parts = append(f.parts, part{reply: indexed})
		}
	}
	found, _ := f.merge()
	found.Notes = append(found.Notes, f.notes...)
	found.Gaps = append(found.Gaps, f.gaps...)
	found.Took += time.Since(started)
	if !oldest.IsZero() && isBefore(oldest, found.Oldest) {
		found.Oldest = oldest
	}
	return found
}

// ask returns the indexer's search and its answer; s is nil if it supplies nothing. It also
// completes the answers of the nodes.
func (f *fallback) ask(ctx context.Context) (s *indexerSearch, indexed reply, err error) {
	if err = f.divide(ctx); err == nil && f.widenAxes() {
		f.waitForNodes(ctx)
		err = f.divide(ctx) // a node may have failed meanwhile
	}
	hasBucket := f.fromBucket.coverages() != nil
	parts := f.withBucket()
	asked := slices.Clone(f.parts)
	if err == nil && len(f.before)+len(f.delivered) > 0 {
		if s, err = f.in.newSearch(ctx, f.who, f.request, f.supplied()); err == nil {
			indexed, err = s.run(ctx)
		}
		parts = append(parts, part{reply: indexed, err: err})
	}
	_, f.Wanted = merge(f.request, parts, f.unknown)
	if f.Wanted.isEmpty() {
		return s, indexed, err
	}
	f.waitForNodes(ctx)
	for _, p := range asked { // the indexer wasn't asked in place of a node that fails only now
		if now := f.partOf(p.node.Name); now != nil && now.err != nil && p.err == nil {
			p.fails("It has stopped answering, so its counts of values and groups may be too low.")
			*now = p
		}
	}
	if s != nil && err == nil {
		err = s.addWanted(ctx, &indexed)
	}
	if hasBucket && f.fromBucket.err != nil { // the indexer has left out its periods
		return s, indexed, f.fromBucket.err
	}
	return s, indexed, err
}

func (f *fallback) waitForNodes(ctx context.Context) {
	for isDone := false; !isDone && ctx.Err() == nil; {
		isDone = f.askAgain(ctx)
	}
}

// divide decides which alerts the indexer supplies.
func (f *fallback) divide(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, indexerTimeout)
	defer cancel()
	if f.ranges, err = f.in.timeRanges(ctx); err != nil {
		return err
	}
	f.before = map[string]time.Time{}
	// A node that isn't in the cluster may have been renamed, and then its files have its alerts.
	f.former = time.Time{}
	for _, p := range f.parts {
		if f.unknown == nil && p.err == nil && !p.Oldest.IsZero() && isBefore(p.Oldest, f.former) {
			f.former = p.Oldest
		}
	}
	for name, held := range f.ranges.nodes {
		limit := f.former
		isSilent := f.unknown != nil
		if p := f.partOf(name); p != nil {
			limit = p.Oldest // Oldest is zero after a failure
			isSilent = p.err != nil
		}
		hasEnded := !isSilent && held.last.Add(2*keepCatalogue).Before(f.since)
		if isBefore(held.first, limit) && isBefore(held.first, f.until) && isBefore(f.since, limit) && !hasEnded {
			f.before[name] = limit
		}
	}
	return f.findLost(ctx)
}

func (f *fallback) partOf(node string) *part {
	if i := slices.IndexFunc(f.parts, func(p part) bool { return p.node.Name == node }); i >= 0 {
		return &f.parts[i]
	}
	return nil
}

// first returns the oldest time that the indexer supplies, or zero.
func (f *fallback) first() (first time.Time) {
	for name := range f.before {
		if t := f.ranges.nodes[name].first; isBefore(t, first) {
			first = t
		}
	}
	for _, held := range f.delivered {
		if isBefore(held.first, first) {
			first = held.first
		}
	}
	return first
}

// widenAxes lets the charts of an unlimited period begin with the indexer's oldest alert. It
// reports whether that has changed them.
func (f *fallback) widenAxes() bool {
	if !f.since.IsZero() || f.Bars == 0 && f.Groups == 0 || f.first().IsZero() || !f.first().Before(f.axesFrom) {
		return false
	}
	f.setAxes(f.first(), f.axesTo)
	return true
}
