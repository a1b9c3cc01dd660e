package sigmawindow

import (
	"cmp"
	"container/list"
	"math"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/frequency"
)

// Key identifies a window.
type Key struct {
	Rule  uint64 // Rule.Identity
	Group uint64 // hash of the values of group-by
}

// Hit is an event that a correlation counts.
type Hit struct {
	Key
	Order int   // set by [Store.Add]; hits and outcomes must be restored in this order
	Time  int64 // Unix nanoseconds
	Delay int64 // by which Time lies before the arrival; a sliding window expires that much later
	Count int   // 1, except in the results of [Store.All]

	// Value is the hash of the value for Values and Share, the index of the rule for Inputs and
	// Sequence, the bits of the number for Percentile and Median, and otherwise 0.
	Value uint64
	Sum   float64 // the number, for Sum and Average

	Evidence string // returned in the Outcome
	Origin   event.Origin
}

// Outcome says that a window has lost its hits from one time to another, inclusive, because
// the rule has fired or the window has closed.
type Outcome struct {
	Key
	Order    int // see Hit.Order
	From, To int64
	Alerts   []Alert

	// Origins has the agent of each Evidence but the newest, and then the other agents of the hits.
	Origins []event.Origin
}

// Alert is a measure that meets a rule's limits.
type Alert struct {
	Measure  float64
	Evidence []string // evidence of the last hits, newest first; only one if the rule doesn't slide
}

// Store holds the windows of all rules, up to a size limit. It is safe for concurrent use.
type Store struct {
	lateness func() time.Duration

	mu      sync.Mutex
	tables  map[uint64]*table // by Rule.Identity
	usage   frequency.Usage
	changes int // the last Order
}

// table holds the windows of one rule.
type table struct {
	rule    *Rule
	windows map[uint64]*window
	order   list.List // list of *window; the front is the next to expire
	bytes   int64
}

// New returns a store that uses at most limit bytes. lateness returns how long sliding windows
// keep hits beyond their timespan, so that late hits still count together with them.
func New(limit int64, lateness func() time.Duration) *Store {
	return &Store{lateness: lateness, usage: frequency.Usage{Limit: limit}}
}

// Use switches to other rules. It keeps the windows of the identities that stay.
func (s *Store) Use(rules []*Rule) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.tables
	s.tables = make(map[uint64]*table, len(rules))
	s.usage.Bytes = 0
	for _, r := range rules {
		t := cmp.Or(old[r.Identity], &table{windows: map[uint64]*window{}})
		t.rule = r
		s.tables[r.Identity] = t
		s.usage.Bytes += t.bytes
	}
}

// Add counts a hit. If the rule fires, the outcome has an alert, and the group starts anew. A
// window that doesn't slide yields an outcome if the hit comes after its end; the hit then
// belongs to the next window.
func (s *Store) Add(h *Hit) (o Outcome, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tables[h.Rule]
	if t == nil {
		return o, false
	}
	defer s.evict()
	span := int64(t.rule.Span)
	if !t.rule.Slides() {
		if w := t.windows[h.Group]; w != nil && h.Time > w.oldest+span {
			o, ok = s.close(t, w), true
		} else if w != nil && h.Time < w.newest-span { // it is late, and belongs to an earlier window
			h.Group = frequency.Mix(h.Group, uint64((w.oldest-h.Time)/span))
		}
		s.put(t, h)
		return o, ok
	}
	w, at := s.put(t, h)
	defer s.resize(t, w, w.size())
	span += int64(tie) // so that keeping the order of hits pushes none out
	keep := span
	if len(w.entries) <= maxLateEntries {
		keep += int64(s.lateness())
	}
	w.forget(math.MinInt64, min(w.newest-keep, at-span)-1)
	for _, to := range slices.Compact([]int64{at, min(w.newest, at+span)}) { // two only for a late hit
		if measure, fires := w.judge(t.rule, to-span, to); fires {
			o = Outcome{
				Key:     h.Key,
				Order:   s.nextOrder(),
				From:    to - span,
				To:      to,
				Alerts:  []Alert{{measure, w.evidence(to-span, to)}},
				Origins: w.origins(to-span, to),
			}
			w.forget(o.From, o.To)
			return o, true
		}
	}
	return o, false
}

// put stores a hit, and returns its window and the time at which it counts.
func (s *Store) put(t *table, h *Hit) (w *window, at int64) {
	var before int64
	if w = t.windows[h.Group]; w == nil {
		w = &window{group: h.Group, oldest: h.Time}
		w.place = t.order.PushBack(w)
		t.windows[h.Group] = w
	} else {
		before = w.size()
		if t.rule.Slides() {
			t.order.MoveToBack(w.place)
		}
	}
	h.Order = s.nextOrder()
	at = w.add(t.rule, h)
	s.resize(t, w, before)
	return w, at
}

func (s *Store) nextOrder() int {
	s.changes++
	return s.changes
}

// resize accounts for a window whose size was before, and drops the window if it is empty.
func (s *Store) resize(t *table, w *window, before int64) {
	growth := w.size() - before
	if len(w.entries) == 0 {
		delete(t.windows, w.group)
		t.order.Remove(w.place)
		growth = -before
	}
	t.bytes += growth
	s.usage.Bytes += growth
}

func (s *Store) drop(t *table, w *window) {
	before := w.size()
	w.entries = nil
	s.resize(t, w, before)
}

// evict drops the oldest windows of the largest rule until the store is within its limit.
func (s *Store) evict() {
	for s.usage.Bytes > s.usage.Limit {
		largest := &table{}
		for _, t := range s.tables {
			if t.bytes > largest.bytes {
				largest = t
			}
		}
		w := largest.order.Front().Value.(*window)
		s.usage.Evicted += uint64(len(w.entries))
		s.usage.EvictedFrom = largest.rule.ID
		s.drop(largest, w)
	}
}

// CloseNext judges the window that has ended first, provided that was more than delay before
// now. If there is none, it drops the sliding windows that can no longer count, and returns false.
func (s *Store) CloseNext(now time.Time, delay time.Duration) (Outcome, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var due *table
	end := now.Add(-delay).UnixNano()
	for _, t := range s.tables {
		w := t.front(now)
		if w == nil || t.rule.Slides() {
			continue
		}
		// The id decides between windows that end together, so that the map's order doesn't.
		if ends := w.oldest + int64(t.rule.Span); ends < end || ends == end && due != nil && t.rule.ID < due.rule.ID {
			due, end = t, ends
		}
	}
	if due != nil {
		return s.close(due, due.front(now)), true
	}
	for _, t := range s.tables {
		oldestKept := end - int64(t.rule.Span+s.lateness())
		for w := t.front(now); w != nil && t.rule.Slides() && w.newest+w.delay < oldestKept; w = t.front(now) {
			s.drop(t, w)
		}
	}
	return Outcome{}, false
}

// front returns the next window to expire, or nil. It skips those from before the clock was set back.
func (t *table) front(now time.Time) *window {
	for place := t.order.Front(); place != nil; place = place.Next() {
		if w := place.Value.(*window); w.oldest <= now.UnixNano() {
			return w
		}
	}
	return nil
}

// close judges and drops a window that doesn't slide.
func (s *Store) close(t *table, w *window) Outcome {
	defer s.drop(t, w)
	r := t.rule
	o := Outcome{Key: Key{r.Identity, w.group}, Order: s.nextOrder(), From: math.MinInt64, To: max(w.newest, w.oldest+int64(r.Span))}
	o.Origins = w.origins(o.From, o.To)
	measure, fires := w.judge(r, o.From, o.To)
	if r.Kind != Share {
		if fires {
			o.Alerts = []Alert{{measure, w.evidence(o.From, o.To)}}
		}
		return o
	}
	for _, e := range w.entries {
		if share := 100 * float64(e.count) / measure; r.holds(share) {
			o.Alerts = append(o.Alerts, Alert{share, []string{e.evidence}})
		}
	}
	return o
}

// All calls yield with hits from which Restore rebuilds the store.
func (s *Store) All(yield func(*Hit)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for identity, t := range s.tables {
		for place := t.order.Front(); place != nil; place = place.Next() {
			w := place.Value.(*window)
			key := Key{identity, w.group}
			for _, e := range w.entries {
				yield(&Hit{
					Key:      key,
					Time:     e.time,
					Delay:    w.delay,
					Count:    e.count,
					Value:    e.value,
					Sum:      e.sum,
					Evidence: e.evidence,
					Origin:   e.origin,
				})
			}
			for _, e := range w.recent {
				yield(&Hit{Key: key, Time: e.time, Evidence: e.text, Origin: e.origin})
			}
		}
	}
}

// Restore stores a hit of an earlier run, and judges nothing.
func (s *Store) Restore(h *Hit) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.tables[h.Rule]; t != nil {
		s.put(t, h)
		s.evict()
	}
}

// Forget repeats an outcome of an earlier run, without its alerts.
func (s *Store) Forget(o *Outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tables[o.Rule]
	if t == nil || t.windows[o.Group] == nil {
		return
	}
	w := t.windows[o.Group]
	if t.rule.Slides() {
		defer s.resize(t, w, w.size())
		w.forget(o.From, o.To)
	} else if w.oldest <= o.To {
		s.drop(t, w)
	}
}

// Clear drops a sliding window, and returns the outcome with which Forget does the same.
func (s *Store) Clear(k Key) *Outcome {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.tables[k.Rule]; t != nil && t.windows[k.Group] != nil {
		s.drop(t, t.windows[k.Group])
	}
	return &Outcome{Key: k, Order: s.nextOrder(), From: math.MinInt64, To: math.MaxInt64}
}

// Measure returns the measure of a window's last timespan, or false if it isn't open.
func (s *Store) Measure(k Key) (float64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tables[k.Rule]
	if t == nil || t.windows[k.Group] == nil {
		return 0, false
	}
	w := t.windows[k.Group]
	return w.measure(t.rule, w.newest-int64(t.rule.Span), w.newest), true
}

// Usage returns how full the store is.
func (s *Store) Usage() frequency.Usage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.usage
}
