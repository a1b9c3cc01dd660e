package alertsearch

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"
)

// tally collects the matches of a search. It is safe for concurrent use.
type tally struct {
	*request
	cursor *Row // may be nil

	mu               sync.Mutex
	hits             []hit // unsorted; includes the newest Rows+1 matches
	floor            int64 // alerts before this time can't be among the newest
	counts, anyLevel Counts
	bars             []Bar
	tops             []*topCounter
	groups           groupCounter
	firsts           map[int]time.Time // by rule
	tracer           *tracer           // nil without request.Trace
}

func newTally(r *request) *tally {
	t := &tally{request: r, floor: math.MinInt64, bars: make([]Bar, r.Chart.Count), firsts: map[int]time.Time{}}
	t.cursor, _ = parseCursor(r.Cursor) // the request is valid
	if r.Fold != nil {
		t.groups.isFolding = true
		t.groups.cuts = indexCuts(r.Fold.Cuts)
	}
	if r.Trace != nil {
		t.tracer = newTracer(r.Trace)
	}
	for _, name := range r.Top {
		t.tops = append(t.tops, newTopCounter(name))
	}
	return t
}

// add takes the matches of a block, and returns the new floor.
func (t *tally) add(s *scanner) (floor int64, err error) {
	b := s.block
	var low Counts
	if t.cursor != nil || t.Level > 0 {
		s.rows = slices.DeleteFunc(s.rows, func(row int) bool {
			if t.isBeforePage(s, row) {
				return true
			}
			_, level := b.Rule(b.Kind(row))
			if level < t.Level && t.Level > 0 {
				low.count(level, 1)
				return true
			}
			return false
		})
	}
	if s.groupStates != nil {
		if err := s.selectState(t.State); err != nil {
			return math.MinInt64, err
		}
	}
	if t.tracer != nil {
		return math.MinInt64, t.tracer.add(s)
	}
	values, err := s.findValues(t.tops)
	if err != nil {
		return math.MinInt64, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	var counts Counts
	for _, row := range s.rows {
		ms := b.Time(row)
		_, level := b.Rule(b.Kind(row))
		counts.count(level, 1)
		if len(t.bars) > 0 {
			bar := &t.bars[t.Chart.index(ms)]
			bar.All++
			if level >= High {
				bar.High++
			}
		}
		if t.Rows > 0 && ms >= t.floor {
			t.keep(s.hit(row))
		}
	}
	t.counts.Add(counts)
	t.anyLevel.Add(counts)
	t.anyLevel.Add(low)
	for i, top := range t.tops {
		top.add(s, &values[i])
	}
	if t.Firsts {
		t.noteFirsts(s)
	}
	if t.Groups > 0 {
		t.groups.add(s, t.GroupAxis)
	}
	return t.floor, nil
}

// isBeforePage reports whether a row was on an earlier page.
func (t *tally) isBeforePage(s *scanner, row int) bool {
	if t.cursor == nil || s.block.Time(row) < t.cursor.Time.UnixMilli() {
		return false
	}
	own := &Row{Time: time.UnixMilli(s.block.Time(row)), Node: s.node, Position: s.position(row)}
	return compareRows(own, t.cursor) <= 0
}

func (t *tally) keep(h hit) {
	if t.hits = append(t.hits, h); len(t.hits) >= 2*(t.Rows+1) {
		t.sortHits()
	}
}

// sortHits reduces t.hits to the first ones, in order. The one after the rows shows that there are more.
func (t *tally) sortHits() {
	slices.SortFunc(t.hits, func(a, b hit) int {
		return cmp.Or(cmp.Compare(b.time, a.time), cmp.Compare(a.at.node(), b.at.node()), b.at.compare(a.at))
	})
	t.hits = t.hits[:min(len(t.hits), t.Rows+1)]
	if len(t.hits) > t.Rows {
		t.floor = t.hits[t.Rows].time
	}
}

// maxReplyText bounds the lines that one reply holds, in bytes. It holds at least one.
const maxReplyText = 8 << 20

// fill copies the tally into a reply. The rows have only the indexed columns. fill returns
// them, so that job.describe can complete them.
func (t *tally) fill(r *reply, w *wanted, past *history) (rows []*Row) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sortHits()
	room := maxReplyText
	for i, h := range t.hits {
		if room -= h.size; i == t.Rows || t.JSON && i > 0 && room < 0 {
			r.More = true
			break
		}
		r.Rows = append(r.Rows, h.row())
	}
	if t.readsAll() {
		r.Counts = t.counts
		r.AnyLevel = t.anyLevel
		r.Bars = slices.Clone(t.bars)
		r.Firsts = maps.Clone(t.firsts)
	}
	for i, top := range t.tops {
		var values []string
		if i < len(w.Values) {
			values = w.Values[i]
		}
		r.Top = append(r.Top, top.report(t.Values, values))
	}
	if t.Groups > 0 && t.Fold == nil { // see job.foldGroups
		r.Groups = t.groups.report(t.request, w.Groups, past)
	}
	for i := range r.Rows {
		rows = append(rows, &r.Rows[i])
	}
	for i := range r.Groups.List {
		if g := &r.Groups.List[i]; g.Count > 0 {
			rows = append(rows, &g.Latest)
		}
	}
	for _, top := range r.Top {
		for _, v := range top.Values {
			if v.example != nil {
				rows = append(rows, v.example)
			}
		}
	}
	return rows
}

// weight returns how many values and groups t holds.
func (t *tally) weight() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := len(t.hits) + len(t.groups.groups) + t.groups.spans/4
	for _, top := range t.tops {
		n += top.values.Len() + top.values.Bytes()/128
	}
	return n
}

func (h hit) row() Row {
	return Row{Node: h.at.node(), Position: h.at, Time: time.UnixMilli(h.time).UTC(), Level: h.level, Rule: h.rule, Agent: h.agent}
}
