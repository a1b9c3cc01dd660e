package jsontext

import "math/bits"

const (
	del   = 0x7f
	ones  = 0x0101010101010101 // 1 in each byte of a word
	highs = 0x80 * ones        // the high bit of each byte
)

// special marks the bytes that a JSON string must escape: quotes, backslashes and
// control characters.
var special = func() (table [256]bool) {
	for c := range table {
		table[c] = c < ' ' || c == '"' || c == '\\'
	}
	return table
}()

// IsPlain reports whether s is free of quotes, backslashes and control characters, so
// that AppendRaw would copy it unchanged.
func IsPlain[T Text](s T) bool { return PlainPrefix(s) == len(s) }

// IsPlainASCII reports whether s is printable ASCII without quotes and backslashes, so
// that every Append function would copy it unchanged.
func IsPlainASCII[T Text](s T) bool { return asciiPrefix(s) == len(s) }

// PlainPrefix returns the number of bytes in s before the first quote, backslash or
// control character.
//
// It loads eight bytes at a time into the word w. [markSpecial] sets the high bit of
// each such byte, but may also set it for non-ASCII bytes, so "&^ w" clears it for
// those. The lowest bit left in hits then marks the first byte to escape.
func PlainPrefix[T Text](s T) int {
	i := 0
	for ; i+8 <= len(s); i += 8 {
		w := load(s[i : i+8])
		if hits := markSpecial(w) &^ w & highs; hits != 0 {
			return i + bits.TrailingZeros64(hits)/8
		}
	}
	if i > 0 {
		// Test the last eight bytes, which overlap those already tested. If none of
		// them is special, TrailingZeros64 returns 64, and the result is len(s).
		w := load(s[len(s)-8:])
		return len(s) - 8 + bits.TrailingZeros64(markSpecial(w)&^w&highs)/8
	}
	for i < len(s) && !special[s[i]] {
		i++
	}
	return i
}

// asciiPrefix is like PlainPrefix, but also stops at DEL and at non-ASCII bytes. A
// non-ASCII byte has its high bit set in w, and DEL has it set in w + ones.
func asciiPrefix[T Text](s T) int {
	i := 0
	for ; i+8 <= len(s); i += 8 {
		w := load(s[i : i+8])
		if hits := (markSpecial(w) | w | (w + ones)) & highs; hits != 0 {
			return i + bits.TrailingZeros64(hits)/8
		}
	}
	if i > 0 {
		w := load(s[len(s)-8:])
		return len(s) - 8 + bits.TrailingZeros64((markSpecial(w)|w|(w+ones))&highs)/8
	}
	for i < len(s) && !special[s[i]] && s[i] < del {
		i++
	}
	return i
}

// markSpecial tests the eight bytes of w at once, and sets the high bit of each that is
// a quote, a backslash or a control character. Only the lowest such bit is reliable,
// because a borrow in the subtraction can also set it in higher bytes. The result is
// meaningless for non-ASCII bytes and in all other bits.
//
// Flipping bit 1 swaps the quote with the blank, so one test finds quotes and control characters.
func markSpecial(w uint64) uint64 {
	return ((w ^ ones*2) - ones*(' '+1)) | ((w ^ ones*'\\') - ones)
}

// load returns the first eight bytes of b as a little-endian word.
func load[T Text](b T) uint64 {
	return uint64(b[0]) | uint64(b[1])<<8 | uint64(b[2])<<16 | uint64(b[3])<<24 |
		uint64(b[4])<<32 | uint64(b[5])<<40 | uint64(b[6])<<48 | uint64(b[7])<<56
}
