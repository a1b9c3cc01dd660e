package sigmawindow

import (
	"cmp"
	"container/list"
	"math"
	"slices"
	"time"

	"testudo/internal/analysis/event"
)

// window holds the hits of one rule and group.
type window struct {
	group   uint64
	place   *list.Element // in table.order
	entries []entry
	byValue map[uint64]int // indexes in entries, if the window doesn't slide
	recent  []evidence     // oldest first

	oldest, newest int64 // times of the first hit and of the latest one
	delay          int64 // delay of the last hit
	textBytes      int   // size of all evidence
}

// entry stands for one hit, or for several that were merged.
type entry struct {
	time     int64
	value    uint64
	count    int
	sum      float64
	evidence string // only for Share
	origin   event.Origin
}

type evidence struct {
	time   int64
	text   string
	origin event.Origin
}

const (
	// tie is the difference below which two hits count in the order of their arrival.
	tie = time.Millisecond
	// maxRecent is the number of hits whose evidence a sliding window keeps.
	maxRecent = 11
	// maxOrigins is the number of agents that an outcome names.
	maxOrigins = 32
	// steps is the number of hits that a window stores separately. A later hit is merged with an
	// earlier one in the same time bucket, whose width is the timespan divided by steps. Merged hits
	// expire together.
	steps = 512
	// maxLateEntries is the size above which a sliding window keeps nothing for late hits.
	maxLateEntries = 4 * steps
)

func (w *window) size() int64 {
	const perWindow, perEntry, perIndex, perEvidence = 256, 56, 40, 32
	return int64(perWindow + perEntry*cap(w.entries) + perIndex*len(w.byValue) + perEvidence*cap(w.recent) + w.textBytes)
}

// add stores a hit, and returns the time at which it counts.
func (w *window) add(r *Rule, h *Hit) int64 {
	e := entry{time: h.Time, value: h.Value, count: h.Count, sum: h.Sum, origin: h.Origin}
	if e.count > 0 {
		if behind := w.newest - e.time; behind >= 0 && behind < int64(tie) && len(w.entries) > 0 {
			e.time = w.newest + 1 // clocks are coarse, so keep the order of arrival
		}
		w.newest = max(w.newest, e.time)
		w.delay = h.Delay
		if at := w.mergeable(r, &e); at >= 0 {
			w.entries[at].merge(r, &e)
		} else {
			if r.Kind == Share {
				e.evidence = h.Evidence
				w.textBytes += len(h.Evidence)
			}
			w.entries = append(w.entries, e)
		}
	}
	if h.Evidence != "" && r.Kind != Share {
		if len(w.recent) == maxRecent || len(w.recent) > 0 && !r.Slides() {
			w.textBytes -= len(w.recent[0].text)
			w.recent = slices.Delete(w.recent, 0, 1)
		}
		w.recent = append(w.recent, evidence{e.time, h.Evidence, h.Origin})
		w.textBytes += len(h.Evidence)
	}
	return e.time
}

// mergeable returns the index of the entry into which e can be merged, or -1 if the caller
// must append e.
func (w *window) mergeable(r *Rule, e *entry) int {
	if r.Kind != Sequence && !r.Slides() {
		if at, ok := w.byValue[e.value]; ok {
			return at
		}
		if w.byValue == nil {
			w.byValue = map[uint64]int{}
		}
		w.byValue[e.value] = len(w.entries)
		return -1
	}
	anyTime := r.Kind == Values || r.Kind == Inputs
	step := max(int64(r.Span)/steps, 1)
	if anyTime || len(w.entries) >= steps {
		for i := len(w.entries) - 1; i >= 0; i-- {
			if old := &w.entries[i]; old.value == e.value && (anyTime || old.time/step == e.time/step) {
				return i
			}
		}
	}
	return -1
}

func (old *entry) merge(r *Rule, e *entry) {
	old.count += e.count
	old.sum += e.sum
	if old.origin != e.origin {
		old.origin = event.UnknownOrigin
	}
	switch {
	case !r.Slides() || r.Kind == Events || r.Kind == Sum: // keep the first time, so that no hit counts for too long
	case e.time > old.time || old.time-e.time > int64(r.Span): // the latter if a backlog is being counted
		old.time = e.time
	}
}

// forget removes the hits from one time to another, inclusive.
func (w *window) forget(from, to int64) {
	w.entries = slices.DeleteFunc(w.entries, func(e entry) bool { return from <= e.time && e.time <= to })
	w.recent = slices.DeleteFunc(w.recent, func(e evidence) bool {
		isGone := from <= e.time && e.time <= to
		if isGone {
			w.textBytes -= len(e.text)
		}
		return isGone
	})
}

// judge returns the measure of the hits in a time range, and whether the rule fires for them.
func (w *window) judge(r *Rule, from, to int64) (measure float64, fires bool) {
	measure = w.measure(r, from, to)
	if r.Condition == nil {
		return measure, r.holds(measure)
	}
	completed := period{w, from, to}.completion(r.Condition, from, r.Kind == Sequence)
	return measure, completed != never
}

// measure returns the rule's measure, such as the count or the sum, of the hits in a time range.
func (w *window) measure(r *Rule, from, to int64) float64 {
	if r.Condition != nil {
		return float64(period{w, from, to}.inputs())
	}
	entries, count, sum := 0, 0, 0.0
	for i := range w.entries {
		if e := &w.entries[i]; from <= e.time && e.time <= to {
			entries++
			count += e.count
			sum += e.sum
		}
	}
	switch r.Kind {
	case Values, Inputs:
		return float64(entries)
	case Sequence:
		return float64(w.inOrder(from, to))
	case Sum:
		return sum
	case Average:
		return sum / float64(count)
	case Percentile:
		return w.percentile(r.Percentile / 100 * float64(count))
	case Median:
		lower, upper := (count+1)/2, count/2+1
		return w.percentile(float64(lower))/2 + w.percentile(float64(upper))/2
	default:
		return float64(count)
	}
}

// inOrder returns how many inputs have hits that follow each other, from the first input on.
func (w *window) inOrder(from, to int64) (input uint64) {
	for ; ; input++ {
		earliest := w.earliest(input, from, to)
		if earliest == never {
			return input
		}
		from = earliest + 1
	}
}

// earliest returns the time of an input's first hit in a time range, or never.
func (w *window) earliest(input uint64, from, to int64) int64 {
	earliest := int64(never)
	for i := range w.entries {
		if e := &w.entries[i]; e.value == input && from <= e.time && e.time <= to {
			earliest = min(earliest, e.time)
		}
	}
	return earliest
}

// percentile returns the smallest number that at least rank hits don't exceed.
func (w *window) percentile(rank float64) (number float64) {
	numberOf := func(e entry) float64 { return math.Float64frombits(e.value) }
	for _, e := range slices.SortedFunc(slices.Values(w.entries), func(a, b entry) int { return cmp.Compare(numberOf(a), numberOf(b)) }) {
		number = numberOf(e)
		rank -= float64(e.count)
		if rank < 1e-9 { // tolerate rounding
			break
		}
	}
	return number
}

// evidence returns the evidence from one time to another, newest first.
func (w *window) evidence(from, to int64) (texts []string) {
	for _, e := range slices.Backward(w.recent) {
		if from <= e.time && e.time <= to {
			texts = append(texts, e.text)
		}
	}
	return texts
}

// origins returns Outcome.Origins for the hits from one time to another.
func (w *window) origins(from, to int64) (all []event.Origin) {
	for _, e := range slices.Backward(w.recent) {
		if from <= e.time && e.time <= to {
			all = append(all, e.origin)
		}
	}
	all = all[min(1, len(all)):]
	for i := range w.entries {
		e := &w.entries[i]
		if e.time < from || e.time > to || slices.Contains(all, e.origin) {
			continue
		}
		if len(all) == maxOrigins {
			return append(all, event.UnknownOrigin)
		}
		all = append(all, e.origin)
	}
	return all
}
