package envelope

import (
	"encoding/binary"
	"hash/adler32"
	"sync"
)

// inflater decompresses zlib streams (RFC 1950, RFC 1951) that are entirely in memory
// and expand to at most MaxSize bytes. Messages are short, so building the Huffman
// tables dominates the cost. The inflater keeps the tables small and builds them only
// from the symbols in use. BenchmarkInflate compares it with compress/zlib.
type inflater struct {
	literals, distances huffman
	lengths             huffman // Huffman code that encodes the code lengths of the literal and distance codes
	list                [maxSymbols + maxDistances]symbolLength

	in   []byte // the whole stream
	next int    // index of the next input byte to load into the bit buffer
	bits uint64
	have uint // number of valid bits in f.bits
	out  []byte
	size int // bytes of out in use
}

// slack is the extra space at the end of the output buffer that allows copying 8 bytes
// at a time.
const slack = 8

const (
	maxDistances = 32
	endOfBlock   = 256
	maxMatch     = 258
)

// Base values and extra bits of lengths and distances, from RFC 1951, §3.2.5. A base of
// 0 marks an invalid symbol.
var (
	lengthBase = [32]uint16{3, 4, 5, 6, 7, 8, 9, 10, 11, 13, 15, 17, 19, 23, 27, 31, 35, 43, 51, 59, 67, 83, 99, 115, 131, 163, 195, 227, maxMatch}
	lengthBits = [32]uint8{8: 1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5, 0}

	distanceBase = [maxDistances]uint16{1, 2, 3, 4, 5, 7, 9, 13, 17, 25, 33, 49, 65, 97, 129, 193, 257, 385, 513, 769, 1025, 1537, 2049, 3073, 4097, 6145, 8193, 12289, 16385, 24577}
	distanceBits = [maxDistances]uint8{4: 1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 8, 8, 9, 9, 10, 10, 11, 11, 12, 12, 13, 13}

	lengthOrder = [19]uint8{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15}
)

// fixedCodes returns the fixed literal and distance codes of RFC 1951, §3.2.6.
var fixedCodes = sync.OnceValue(func() *[2]huffman {
	list := make([]symbolLength, 0, maxSymbols)
	for symbol := range uint16(maxSymbols) {
		length := uint8(8)
		switch {
		case symbol >= 144 && symbol < 256:
			length = 9
		case symbol >= 256 && symbol < 280:
			length = 7
		}
		list = append(list, symbolLength{symbol, length})
	}
	fixed := new([2]huffman)
	fixed[0].build(list)
	list = list[:0]
	for symbol := range uint16(maxDistances) {
		list = append(list, symbolLength{symbol, 5})
	}
	fixed[1].build(list)
	return fixed
})

// inflate decompresses the zlib stream at the start of the input into out, and returns
// the decompressed size. That size is limited to len(out)-slack. Bytes after the stream
// are ignored.
func (f *inflater) inflate(out, in []byte) (size int, ok bool) {
	if len(in) < 2 || in[0]&0x0f != 8 || in[0]>>4 > 7 || in[1]&0x20 != 0 || (int(in[0])<<8|int(in[1]))%31 != 0 {
		return 0, false
	}
	f.in, f.next, f.bits, f.have = in, 2, 0, 0
	f.out, f.size = out, 0
	defer func() { f.in, f.out = nil, nil }()
	for last := false; !last; {
		f.refill()
		last = f.bits&1 == 1
		kind := f.bits >> 1 & 3
		f.drop(3)
		switch kind {
		case 0:
			ok = f.stored()
		case 1:
			fixed := fixedCodes()
			ok = f.compressed(&fixed[0], &fixed[1])
		case 2:
			ok = f.readCodes() && f.compressed(&f.literals, &f.distances)
		default:
			ok = false
		}
		if !ok {
			return 0, false
		}
	}
	end := f.next - int(f.have/8)
	if end < 0 || end+4 > len(in) {
		return 0, false
	}
	return f.size, binary.BigEndian.Uint32(in[end:]) == adler32.Checksum(out[:f.size])
}

// refill ensures that at least 56 bits are buffered. Past the end of the input it
// supplies zeros but still advances f.next, which is how inflate later detects a
// truncated stream.
func (f *inflater) refill() {
	if f.next+8 <= len(f.in) {
		f.bits |= binary.LittleEndian.Uint64(f.in[f.next:]) << (f.have & 63)
		f.next += int(63-f.have) >> 3
		f.have |= 56
		return
	}
	for ; f.have < 56; f.have += 8 {
		if f.next < len(f.in) {
			f.bits |= uint64(f.in[f.next]) << (f.have & 63)
		}
		f.next++
	}
}

func (f *inflater) drop(n uint) {
	f.bits >>= n & 63
	f.have -= n
}

// stored copies an uncompressed block.
func (f *inflater) stored() bool {
	at := f.next - int(f.have/8)
	f.bits, f.have = 0, 0
	if at+4 > len(f.in) {
		return false
	}
	length := int(binary.LittleEndian.Uint16(f.in[at:]))
	if length != int(^binary.LittleEndian.Uint16(f.in[at+2:])) {
		return false
	}
	at += 4
	if at+length > len(f.in) || f.size+length > len(f.out)-slack {
		return false
	}
	copy(f.out[f.size:], f.in[at:at+length])
	f.size += length
	f.next = at + length
	return true
}

// readCodes reads the dynamic Huffman codes of a block (RFC 1951, §3.2.7).
func (f *inflater) readCodes() bool {
	f.refill()
	literals := int(f.bits&31) + 257
	distances := int(f.bits>>5&31) + 1
	count := int(f.bits>>10&15) + 4
	f.drop(14)
	if literals > 286 || distances > 30 {
		return false
	}
	var lengths [19]uint8
	for i, symbol := range lengthOrder[:count] {
		if i == 0 || i == 14 {
			f.refill()
		}
		lengths[symbol] = uint8(f.bits & 7)
		f.drop(3)
	}
	used := f.list[:0]
	for symbol, length := range lengths {
		if length > 0 {
			used = append(used, symbolLength{uint16(symbol), length})
		}
	}
	if !f.lengths.build(used) {
		return false
	}
	split, used, ok := f.readLengths(literals, literals+distances)
	if !ok || !f.literals.build(used[:split]) {
		return false
	}
	for i := range used[split:] {
		used[split+i].symbol -= uint16(literals)
	}
	return f.distances.build(used[split:])
}

// readLengths reads the code lengths of all symbols and returns the symbols that have a
// code. used[:split] belong to the literal/length alphabet, and the rest to the
// distance alphabet.
func (f *inflater) readLengths(literals, all int) (split int, used []symbolLength, ok bool) {
	count := 0
	previous := uint8(0)
	for symbol := 0; symbol < all; {
		if f.have < 14 {
			f.refill()
		}
		entry := f.lengths.find(f.bits)
		if entry == 0 {
			return 0, nil, false
		}
		f.drop(uint(entry & 15))
		length, repeat := uint8(entry>>4), 1
		if length >= 16 {
			if length == 16 && symbol == 0 {
				return 0, nil, false
			}
			length, repeat = f.repeat(length, previous)
			if symbol+repeat > all {
				return 0, nil, false
			}
		}
		previous = length
		if length == 0 {
			symbol += repeat
			continue
		}
		for range repeat {
			f.list[count%len(f.list)] = symbolLength{uint16(symbol), length}
			count++
			symbol++
		}
	}
	used = f.list[:count]
	split = count
	for split > 0 && int(used[split-1].symbol) >= literals {
		split--
	}
	end := split - 1
	for end >= 0 && used[end].symbol > endOfBlock {
		end--
	}
	return split, used, end >= 0 && used[end].symbol == endOfBlock
}

// repeat decodes a repeat instruction (16, 17 or 18) into a code length and a count.
func (f *inflater) repeat(kind, previous uint8) (length uint8, times int) {
	switch kind {
	case 16:
		times = 3 + int(f.bits&3)
		f.drop(2)
		return previous, times
	case 17:
		times = 3 + int(f.bits&7)
		f.drop(3)
	default:
		times = 11 + int(f.bits&127)
		f.drop(7)
	}
	return 0, times
}

// compressed decodes a compressed block. It copies the state of f into local variables
// so that the compiler can keep it in registers.
func (f *inflater) compressed(literals, distances *huffman) bool {
	in, next, bits, have := f.in, f.next, f.bits, f.have
	out, size := f.out, f.size
	limit := len(out) - slack
	for {
		if next+8 <= len(in) { // inlined copy of refill's fast path
			bits |= binary.LittleEndian.Uint64(in[next:]) << (have & 63)
			next += int(63-have) >> 3
			have |= 56
		} else {
			f.next, f.bits, f.have = next, bits, have
			f.refill()
			next, bits, have = f.next, f.bits, f.have
		}
		// After a refill, at least 56 bits are buffered. That is enough to decode two
		// literals and look up the next symbol without refilling.
		entry := literals.find(bits)
		for range 2 {
			if entry-1 >= endOfBlock<<4-1 || size >= limit {
				break
			}
			out[size] = byte(entry >> 4)
			size++
			bits >>= entry & 15
			have -= uint(entry & 15)
			entry = literals.find(bits)
		}
		if entry-1 < endOfBlock<<4-1 && size < limit {
			continue
		}
		f.next, f.bits, f.have, f.size = next, bits, have, size
		ended, ok := f.symbol(entry, literals, distances)
		if ended || !ok {
			return ok
		}
		next, bits, have, size = f.next, f.bits, f.have, f.size
	}
}

// symbol handles the cases that the fast loop in [inflater.compressed] doesn't: a
// back-reference, the end of the block, or a literal with a long code.
func (f *inflater) symbol(entry uint32, literals, distances *huffman) (ended, ok bool) {
	limit := len(f.out) - slack
	if entry == 0 {
		if entry = literals.decodeLong(f.bits); entry == 0 {
			return false, false
		}
	}
	if f.have < 48 {
		f.refill()
	}
	f.drop(uint(entry & 15))
	symbol := entry >> 4
	if symbol < endOfBlock {
		if f.size >= limit {
			return false, false
		}
		f.out[f.size] = byte(symbol)
		f.size++
		return false, true
	}
	if symbol == endOfBlock {
		return true, f.next-int(f.have/8) <= len(f.in)
	}
	length, distance := f.match(symbol, distances)
	if length == 0 || distance == 0 || distance > f.size || f.size+length > limit {
		return false, false
	}
	copyMatch(f.out, f.size, distance, length)
	f.size += length
	return false, true
}

// match decodes the length and distance of a back-reference. It returns zeros for
// invalid input.
func (f *inflater) match(symbol uint32, distances *huffman) (length, distance int) {
	symbol = (symbol - endOfBlock - 1) & 31
	extra := uint(lengthBits[symbol])
	length = int(lengthBase[symbol])
	if length == 0 {
		return 0, 0
	}
	length += int(f.bits & (1<<extra - 1))
	f.drop(extra)
	entry := distances.find(f.bits)
	if entry == 0 {
		if entry = distances.decodeLong(f.bits); entry == 0 {
			return 0, 0
		}
	}
	f.drop(uint(entry & 15))
	symbol = entry >> 4 & (maxDistances - 1)
	if distanceBase[symbol] == 0 {
		return 0, 0
	}
	extra = uint(distanceBits[symbol])
	distance = int(distanceBase[symbol]) + int(f.bits&(1<<extra-1))
	f.drop(extra)
	return length, distance
}

// copyMatch copies length bytes from out[size-distance:] to out[size:]. It may write up
// to slack extra bytes.
func copyMatch(out []byte, size, distance, length int) {
	from := size - distance
	if distance < 8 {
		for i := range length {
			out[size+i] = out[from+i]
		}
		return
	}
	for end := size + length; size < end; size, from = size+8, from+8 {
		binary.LittleEndian.PutUint64(out[size:], binary.LittleEndian.Uint64(out[from:]))
	}
}
