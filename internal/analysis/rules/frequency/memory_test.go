package frequency

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"testudo/internal/analysis/rules/logtime"
)

func newRule(id, needed int, timeframe int64) *Rule {
	return &Rule{Identity: uint64(id), ID: id, Level: 10, Needed: needed, Timeframe: timeframe}
}

func at(r *Rule, key int, values ...uint64) Place {
	return Place{Rule: r, Key: uint64(key), Values: values, Times: 1}
}

func add(m *Memory, time int64, text string, places ...Place) {
	m.Add(Event{Time: time, Text: text, Mark: new(atomic.Int32)}, places)
}

func count(m *Memory, now int64, p Place) string {
	found, _ := m.Count(&p, logtime.Moment{Arrival: now}, nil)
	var texts []string
	for _, e := range found {
		texts = append(texts, e.Text)
	}
	return strings.Join(texts, " ")
}

// Memory keeps only some of a rule's events, in a list called a chain. Count must give
// the same result as a search through all events, and the chain must stay short.
func TestMemory_CountsLikeAList(t *testing.T) {
	for seed := range uint64(120) {
		random := rand.New(rand.NewPCG(seed, 1))
		m, r := New(1<<30, 0), newRule(1, 1+random.IntN(6), 20+random.Int64N(2000))
		fields, spread := int(seed%4), 0.2+3*random.Float64()
		var all [][]uint64
		for now := range 1000 {
			values := make([]uint64, fields)
			for i := range values {
				values[i] = (1 + uint64(random.ExpFloat64()*spread)) % 8 // some values are frequent, others rare
			}
			var want []string
			for i := now - 1; i >= 0 && int64(now-i) <= r.Timeframe && len(want) < r.Needed; i-- {
				if differ(values, all[i]) {
					want = append(want, strconv.Itoa(i))
				}
			}
			p := at(r, 1, values...)
			if got := strings.Fields(count(m, int64(now), p)); !slices.Equal(got, want) {
				t.Fatalf("seed %d, event %d: got %v, want %v", seed, now, got, want)
			}
			add(m, int64(now), strconv.Itoa(now), p)
			all = append(all, values)
		}
		if n := len(m.windows[1].chains[1].entries); fields < 2 && n > 6*r.Needed {
			t.Errorf("seed %d: %d entries for a count of %d", seed, n, r.Needed)
		}
	}
}

func TestMemory_Expiry(t *testing.T) {
	m, minute, hour := New(1<<20, 0), newRule(1, 5, 60), newRule(2, 5, 3600)
	add(m, 0, "a", at(minute, 1), at(hour, 1))
	one := m.Usage().Bytes
	if inTime, late := count(m, 60, at(minute, 1)), count(m, 61, at(minute, 1)); inTime != "a" || late != "" {
		t.Errorf("at the end of the timeframe %q, after it %q", inTime, late)
	}
	add(m, 3000, "b", at(minute, 2))
	if got := count(m, 3000, at(hour, 1)); got != "a" {
		t.Errorf("the rule with the longer timeframe finds %q", got)
	}
	for _, now := range []int64{100_000, 0} { // the clock is set forward, then back
		add(m, now, "c", at(minute, int(now)), at(hour, int(now)))
		if u := m.Usage(); u.Bytes != one || u.Evicted != 0 {
			t.Errorf("at %d: %+v, want the %d bytes of one event", now, u, one)
		}
	}
}

func TestMemory_AlertFreesItsEvents(t *testing.T) {
	m, p := New(1<<20, 0), at(newRule(1, 2, 60), 1)
	add(m, 0, "a", p)
	one := m.Usage().Bytes
	add(m, 0, "b", p)
	_, newest := m.Count(&p, logtime.Moment{}, nil)
	newest.Mark.Store(int32(p.Rule.Level))
	add(m, 0, "c", p)
	if got := count(m, 0, p); got != "c" || m.Usage().Bytes != one {
		t.Errorf("%q in %d bytes, want %d", got, m.Usage().Bytes, one)
	}
}

func TestMemory_LongerTimeframe(t *testing.T) {
	m, longer := New(1<<20, 0), newRule(1, 5, 600)
	add(m, 0, "a", at(newRule(1, 5, 60), 1))
	m.Update(longer)
	add(m, 500, "b", at(longer, 1))
	if got := count(m, 500, at(longer, 1)); got != "b a" {
		t.Errorf("got %q", got)
	}
}

func TestMemory_LateEventsHideNothing(t *testing.T) {
	m, r := New(1<<20, 0), newRule(1, 2, 60)
	add(m, 100, "a", at(r, 1))
	for range 20 {
		add(m, 10, "late", at(r, 1))
	}
	add(m, 101, "b", at(r, 1))
	if got := count(m, 102, at(r, 1)); got != "b a" {
		t.Errorf("got %q", got)
	}
}

// If a flood of events for one rule fills the memory, only that rule's least recently
// used chains are evicted. Other rules, and chains that keep receiving events, lose
// nothing.
func TestMemory_Full(t *testing.T) {
	m, quiet, flooded := New(1<<20, 0), newRule(1, 5, 60), newRule(2, 100, 60)
	add(m, 0, "quiet", at(quiet, 0))
	const flood = 50_000
	for i := range flood {
		add(m, 1, "flood", at(flooded, 1+i))
		if i%1000 == 0 {
			add(m, 1, "busy", at(flooded, 0))
		}
		if u := m.Usage(); u.Bytes > u.Limit {
			t.Fatalf("%+v", u)
		}
	}
	if got, busy := count(m, 1, at(quiet, 0)), strings.Count(count(m, 1, at(flooded, 0)), "busy"); got != "quiet" || busy != 50 {
		t.Errorf("the other rule finds %q, the busy key has %d events", got, busy)
	}
	kept := len(m.windows[2].chains) - 1
	if u := m.Usage(); u.Evicted != uint64(flood-kept) || u.EvictedFrom != 2 {
		t.Errorf("%+v with %d of %d events kept", u, kept, flood)
	}
	add(m, 1, strings.Repeat("x", 2<<20), at(flooded, 0))
	if u := m.Usage(); u.Bytes > u.Limit {
		t.Errorf("after an event larger than the memory: %+v", u)
	}
}

func TestMemory_CountsItsBytes(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, perKey := range []int{1, 20} {
		before := heap()
		m, a, b := New(8<<20, 0), newRule(1, 7, 60), newRule(2, 7, 60)
		for i := range 100_000 {
			add(m, 0, strings.Repeat("x", 50+i%200), at(a, i/perKey), at(b, i/perKey, uint64(i)))
		}
		if used, counted := heap()-before, m.Usage().Bytes; used > counted || used < counted*2/3 {
			t.Errorf("%d events a key: counted %d bytes, the heap has grown by %d", perKey, counted, used)
		}
	}
}

// BenchmarkKey reports how much of the memory's limit a key with one log line takes.
func BenchmarkKey(b *testing.B) {
	const keys = 10_000
	r := newRule(1, 7, 60)
	line := strings.Repeat("x", 120)
	var m *Memory
	for b.Loop() {
		m = New(128<<20, 0)
		for key := range keys {
			add(m, 0, line, at(r, key))
		}
	}
	b.ReportMetric(float64(m.Usage().Bytes)/keys, "B/key")
}
