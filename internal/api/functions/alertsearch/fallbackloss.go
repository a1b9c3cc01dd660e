package alertsearch

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// ofLoss selects the documents of a lost period.
func (in *indices) ofLoss(l Loss) object {
	return allOf(oneOf(nodeName, []string{l.Node}, in.Store.cfg.Node), between(l.From, l.Until.Add(time.Millisecond)))
}

// findLost looks up the indexer's first and last alert in each lost period.
func (f *fallback) findLost(ctx context.Context) error {
	f.delivered = map[int]timeRange{}
	if len(f.lost) == 0 {
		return nil
	}
	aggs := object{}
	periods := make([]object, len(f.lost))
	for i, l := range f.lost {
		periods[i] = f.in.ofLoss(l)
		aggs["lost"+strconv.Itoa(i)] = object{"filter": periods[i], "aggs": rangeAggs}
	}
	found, err := f.in.aggregate(ctx, new(problems), f.notInBucket(anyOf(periods...)), aggs) // a failed shard leaves a gap
	for i, l := range f.lost {
		held := timeRangeOf(found.at("lost" + strconv.Itoa(i)))
		if !held.first.IsZero() && l.Cause != Unanalysed {
			f.delivered[i] = held
		}
	}
	return err
}

// supplied selects the documents that the indexer adds to the answers of the nodes.
func (f *fallback) supplied() object {
	clauses := f.in.ofNodes(f.before)
	for i, l := range f.lost {
		if _, ok := f.delivered[i]; ok {
			clauses = append(clauses, f.in.ofLoss(l))
		}
	}
	return f.notInBucket(anyOf(clauses...))
}

// accountForLosses reduces each loss to the parts before and after the indexer's alerts.
func (f *fallback) accountForLosses(trouble string) {
	var rest []Loss
	for i, l := range f.lost {
		held, ok := f.delivered[i]
		if !ok {
			rest = append(rest, l)
			continue
		}
		const format = "The alerts of %s %s come from the indexer; any that it hadn’t delivered are missing."
		f.notes = append(f.notes, fmt.Sprintf(format, l.Node, l.Period()))
		if trouble != "" {
			f.gaps = append(f.gaps, Gap{Node: l.Node, Partial: true, Reason: trouble})
		}
		hasEarlier := isBefore(f.ranges.nodes[l.Node].first, l.From) // the delivery had begun by then
		if !hasEarlier && held.first.After(l.From) {
			head := l
			head.Until = held.first.Add(-time.Millisecond)
			rest = append(rest, head)
			l.From = held.first
		}
		for _, p := range f.shadowed(l.Node, period{l.From.UnixMilli(), l.Until.UnixMilli()}) {
			unsettled := l
			unsettled.From = time.UnixMilli(p.First)
			unsettled.Until = time.UnixMilli(p.Last)
			rest = append(rest, unsettled)
		}
		if held.last.Before(l.Until) { // not l.Newest: the node may have raised alerts that the master never saw
			l.From = held.last.Add(time.Millisecond)
			rest = append(rest, l)
		}
	}
	f.isFilled = true
	f.unfilled = lossesIn(rest, f.Text, f.since, f.until)
}
