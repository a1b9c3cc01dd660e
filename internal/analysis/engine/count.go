package engine

import (
	"hash/maphash"
	"sync"

	"testudo/internal/analysis/memory"
	"testudo/internal/analysis/rule"
)

// maxEarlier is the number of earlier texts that a verdict shows.
const maxEarlier = 11

// counting is the memory of events that rules count over all agents, and of all
// events that another rule counts together with these.
type counting struct {
	seed   maphash.Seed // of all hashes in this memory and those of the workers
	mu     sync.Mutex
	memory *memory.Memory // guarded by mu
}

func newCounting(size int) *counting {
	return &counting{seed: maphash.MakeSeed(), memory: memory.New(size)}
}

// counter is the working memory of counting one event.
type counter struct {
	places []memory.Place
	values []uint64
	texts  []uint64 // numbers of the events whose texts are shown
	seen   int      // events that the last count found, the current one included; 0 if it lacks a field that must be the same
}

// mix adds a value to a hash.
func mix(hash, value uint64) uint64 {
	hash ^= value
	hash *= 0x9e3779b97f4a7c15
	return hash ^ hash>>32
}

// chain returns the hash that the event has in common with all events that the
// rule can count together with it. It returns false if a field is missing that
// must be the same.
func (w *Worker) chain(c *rule.Counts) (uint64, bool) {
	counting := w.engine.counting
	hash := w.rules.counts.identity[c]
	if !c.Global {
		hash = mix(hash, maphash.String(counting.seed, w.event.AgentID))
	}
	if c.Regex {
		hash = mix(hash, maphash.String(counting.seed, w.category()))
	}
	for _, s := range c.Same {
		text, ok := w.text(s)
		if !ok {
			return 0, false
		}
		hash = mix(hash, maphash.String(counting.seed, text))
	}
	return hash, true
}

// differing appends the hashes of the fields that must differ.
func (w *Worker) differing(values []uint64, c *rule.Counts) []uint64 {
	if c.DifferentDynamic {
		values = append(values, uint64(min(1, len(w.event.Dynamic))))
	}
	for _, s := range c.Different {
		value := uint64(0)
		if text, ok := w.text(s); ok {
			value = maphash.String(w.engine.counting.seed, text) | 1
		}
		values = append(values, value)
	}
	return values
}

// differ returns whether no field is present and equal in both events.
func differ(c *rule.Counts, a, b []uint64) bool {
	if c.DifferentDynamic {
		if a[0]+b[0] == 0 {
			return false
		}
		a, b = a[1:], b[1:]
	}
	for i := range a {
		if a[i] == b[i] && a[i] != 0 {
			return false
		}
	}
	return true
}

// count returns whether enough earlier events lie within the timeframe of a
// rule. It marks the event and the newest one counted, so that rules of the
// same or a lower level start again from there.
func (w *Worker) count(c *rule.Counts) bool {
	w.counter.seen = 0
	chain, ok := w.chain(c)
	if !ok {
		return false
	}
	w.counter.seen = 1
	m := w.memory
	if w.rules.counts.shared[c] {
		counting := w.engine.counting
		counting.mu.Lock()
		defer counting.mu.Unlock()
		m = counting.memory
	}
	w.counter.values = w.differing(w.counter.values[:0], c)
	w.counter.texts = w.counter.texts[:0]
	accepted, newest := 0, uint64(0)
	for walk := m.Walk(chain); walk.Next(); {
		if w.now-walk.Time() > c.Timeframe {
			return false
		}
		if !differ(c, w.counter.values, walk.Values()) {
			continue
		}
		if walk.Marked() >= c.Rule.Level {
			return false
		}
		for range walk.Times() {
			w.counter.seen++
			if accepted < maxEarlier && (accepted < c.Earlier || !c.Regex) {
				w.counter.texts = append(w.counter.texts, walk.Number())
			}
			if accepted < c.Earlier {
				if accepted++; accepted == 1 {
					newest = walk.Number()
				}
				continue
			}
			w.mark = c.Rule.Level
			if accepted > 0 {
				m.Mark(newest, w.mark)
			}
			w.show(m)
			return true
		}
	}
	return false
}

// show adds the texts of the counted events. Those that a parent rule has shown
// in the same place stay.
func (w *Worker) show(m *memory.Memory) {
	for i := len(w.earlier); i < len(w.counter.texts); i++ {
		w.earlier = append(w.earlier, m.Text(w.counter.texts[i]))
	}
}

// remember keeps the event for the rules that count events of r.
func (w *Worker) remember(r *rule.Rule) {
	if len(r.CountedBy) == 0 {
		return
	}
	k, counting := &w.counter, w.engine.counting
	k.places, k.values = k.places[:0], k.values[:0]
	for _, by := range r.CountedBy {
		c := by.Counts
		if c.Pattern != nil && !c.Pattern.Match(w.event.Log) {
			continue
		}
		if chain, ok := w.chain(c); ok {
			from := len(k.values)
			k.values = w.differing(k.values, c)
			k.places = append(k.places, memory.Place{Chain: chain, Times: by.Times, Values: k.values[from:]})
		}
	}
	if len(k.places) == 0 {
		return
	}
	m := w.memory
	if w.rules.counts.shared[r.CountedBy[0].Counts] {
		counting.mu.Lock()
		defer counting.mu.Unlock()
		m = counting.memory
	}
	m.Add(w.now, w.mark, w.event.Full, k.places, w.now-w.rules.counts.longest)
}
