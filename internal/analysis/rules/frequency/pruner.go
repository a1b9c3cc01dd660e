package frequency

// pruner decides whether a frequency rule can forget an old event (an entry of a
// [chain]). It can if enough newer entries would always be counted first, so the pruner
// collects statistics on the newer entries.
//
// If the rule has no different_* fields, only the number of newer entries matters. If
// it has such fields, the rule skips entries that share a value with the current event,
// so the pruner also tracks how often each value occurs.
type pruner struct {
	entries int
	tuples  map[uint64]int // number of entries with each combination of field values, keyed by its hash
	fields  []histogram
}

// histogram counts the values of one field.
type histogram struct {
	counts        map[uint64]int
	mode          uint64 // most frequent value
	first, second int    // how often the most frequent and the second most frequent value occur
}

func (p *pruner) reset(fields int) {
	p.entries = 0
	if fields == 0 {
		return
	}
	p.tuples, p.fields = make(map[uint64]int), p.fields[:0]
	for range fields {
		p.fields = append(p.fields, histogram{counts: make(map[uint64]int)})
	}
}

func (p *pruner) add(values []uint64) {
	p.entries++
	if len(values) > 1 {
		p.tuples[hashOf(values)]++
	}
	for i, value := range values {
		if value != 0 { // 0 is a missing field, which never equals another value
			p.fields[i].add(value)
		}
	}
}

// accepted helps to decide whether an older entry can be dropped. values holds that entry's
// values of the different_* fields. The result is the minimum number of newer entries that
// count for any future event for which the older entry would count. If they are enough for
// the rule to fire, the older entry is redundant.
func (p *pruner) accepted(values []uint64) int {
	accepted := p.entries
	for i, value := range values {
		accepted -= p.fields[i].highestExcept(value)
	}
	if len(values) > 1 {
		accepted = max(accepted, p.tuples[hashOf(values)])
	}
	return accepted
}

func (h *histogram) add(value uint64) {
	h.counts[value]++
	switch n := h.counts[value]; {
	case value == h.mode:
		h.first = n
	case n > h.first:
		h.mode, h.first, h.second = value, n, h.first
	default:
		h.second = max(h.second, n)
	}
}

// highestExcept returns the highest count of any value other than the given one.
func (h *histogram) highestExcept(value uint64) int {
	if value == h.mode {
		return h.second
	}
	return h.first
}

func hashOf(values []uint64) uint64 {
	hash := uint64(1)
	for _, value := range values {
		hash = Mix(hash, value)
	}
	return hash
}

// Mix adds a value to a hash.
func Mix(hash, value uint64) uint64 {
	hash ^= value
	hash *= 0x9e3779b97f4a7c15
	return hash ^ hash>>32
}
