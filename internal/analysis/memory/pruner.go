package memory

// pruner summarises the newer entries of a chain, to tell whether a count can get past
// them to an older entry. Without fields that must differ, their number decides. With
// such fields, a count skips the entries that share a value with its event.
type pruner struct {
	entries int
	tuples  map[uint64]int // entries by the hash of all their values
	fields  []histogram
}

// histogram counts the values of one field.
type histogram struct {
	counts        map[uint64]int
	mode          uint64 // most frequent value
	first, second int    // count of the mode; highest count of another value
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
		if value != 0 { // a missing field equals nothing
			p.fields[i].add(value)
		}
	}
}

// accepted returns how many of the newer entries a count accepts at least, if it would
// accept an entry with these values.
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

// highestExcept returns the highest count among the other values.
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
