package envelope

import "math/bits"

const (
	// lookupBits is the maximum index width of the lookup table. Longer codes are rare
	// and are decoded bit by bit.
	lookupBits = 10
	maxBits    = 15
	maxSymbols = 288
)

// huffman is a canonical Huffman code (RFC 1951, §3.2.2).
type huffman struct {
	// lookup maps the next input bits to symbol<<4 | length. An entry is 0 if the code
	// is unused or longer than lookupBits.
	lookup [1 << lookupBits]uint16
	mask   uint64 // input & mask is the index into the lookup table

	ordered [maxSymbols]uint16  // symbol<<4 | length for each code, sorted by code
	counts  [maxBits + 1]uint16 // number of codes of each length; set only if the field long is true
	long    bool                // some codes are longer than lookupBits
}

// symbolLength is a symbol and the length of its code in bits.
type symbolLength struct {
	symbol uint16
	length uint8
}

// build constructs the code from list, which is sorted by symbol. Like zlib, it rejects
// over-subscribed and incomplete codes, except for a single one-bit code. An empty list
// is accepted, but the resulting code decodes nothing.
func (h *huffman) build(list []symbolLength) bool {
	var counts, next [maxBits + 1]uint16
	for _, c := range list {
		counts[c.length&maxBits]++
	}
	longest := maxBits
	for longest > 0 && counts[longest] == 0 {
		longest--
	}
	unused := 1
	for length := 1; length <= longest; length++ {
		if unused = 2*unused - int(counts[length]); unused < 0 {
			return false
		}
		next[length] = next[length-1] + counts[length-1]
	}
	if unused > 0 && longest > 1 {
		return false
	}
	for _, c := range list { // sort the symbols by code
		at := &next[c.length&maxBits]
		h.ordered[*at%maxSymbols] = c.symbol<<4 | uint16(c.length)
		*at++
	}
	// Make the table only as wide as the longest code needs. Short messages have short
	// codes, so their tables are quick to fill.
	width := min(longest, lookupBits)
	h.mask = 1<<width - 1
	h.fill(width, &counts, unused > 0)
	if h.long = longest > lookupBits; h.long {
		h.counts = counts
	}
	return true
}

// fill populates the lookup table. For each code length it doubles the table and then
// stores the codes of that length.
func (h *huffman) fill(width int, counts *[maxBits + 1]uint16, incomplete bool) {
	if incomplete {
		h.lookup[0], h.lookup[1] = 0, 0
	}
	code, at := 0, 0
	for length := 1; length <= width; length++ {
		copy(h.lookup[1<<(length-1):1<<length], h.lookup[:1<<(length-1)])
		for range counts[length] {
			h.lookup[bits.Reverse16(uint16(code))>>(16-length)&(1<<lookupBits-1)] = h.ordered[at%maxSymbols]
			code++
			at++
		}
		code <<= 1
	}
	if incomplete {
		return
	}
	for code >>= 1; code < 1<<width; code++ { // clear the entries that are prefixes of longer codes
		h.lookup[bits.Reverse16(uint16(code))>>(16-width)&(1<<lookupBits-1)] = 0
	}
}

// find returns the lookup entry for the next bits of the input.
func (h *huffman) find(input uint64) uint32 {
	return uint32(h.lookup[input&h.mask&(1<<lookupBits-1)])
}

// decodeLong decodes the next symbol bit by bit. It returns symbol<<4 | length, or 0 if
// the bits aren't a valid code.
func (h *huffman) decodeLong(input uint64) uint32 {
	if !h.long {
		return 0
	}
	code, first, index := 0, 0, 0
	for length := 1; length <= maxBits; length++ {
		code |= int(input & 1)
		input >>= 1
		count := int(h.counts[length])
		if code-first < count {
			return uint32(h.ordered[(index+code-first)%maxSymbols])
		}
		index += count
		first = (first + count) << 1
		code <<= 1
	}
	return 0
}
