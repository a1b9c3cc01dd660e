// Package fold compares and searches strings ignoring the case of ASCII letters. All
// other bytes must match exactly. Search strings must be given in lower case.
// Only [Rune] knows the letters of other scripts.
package fold

import (
	"encoding/binary"
	"strings"
)

// Lower maps ASCII upper-case letters to lower case and all other bytes to themselves.
var Lower = func() (table [256]byte) {
	for c := range table {
		table[c] = byte(c)
		if 'A' <= c && c <= 'Z' {
			table[c] = byte(c) + 'a' - 'A'
		}
	}
	return table
}()

// IsLetter reports whether c is a lower-case ASCII letter.
func IsLetter(c byte) bool { return 'a' <= c && c <= 'z' }

// ToLower returns text with its ASCII letters in lower case.
func ToLower(text string) string {
	if strings.IndexFunc(text, func(r rune) bool { return 'A' <= r && r <= 'Z' }) < 0 {
		return text
	}
	folded := []byte(text)
	for i, c := range folded {
		folded[i] = Lower[c]
	}
	return string(folded)
}

// Append appends text to dst with its ASCII letters in lower case.
func Append(dst []byte, text string) []byte {
	for ; len(text) >= 8; text = text[8:] {
		dst = binary.LittleEndian.AppendUint64(dst, lower8(load8(text)))
	}
	for i := range len(text) {
		dst = append(dst, Lower[text[i]])
	}
	return dst
}

// Hash returns a case-insensitive hash of text, computed from its length and its first
// and last eight bytes. The high bits are the best distributed.
func Hash(text string) uint64 {
	const odd, caseBits = 0x9E3779B97F4A7C15, 0x2020202020202020
	var first, last uint64
	switch n := len(text); {
	case n >= 8:
		first, last = load8(text), load8(text[n-8:])
	case n >= 4:
		first, last = uint64(Load4(text)), uint64(Load4(text[n-4:]))
	case n > 0:
		first, last = uint64(text[0]), uint64(text[n-1])
	}
	return ((first|caseBits)*odd + (last | caseBits) + uint64(len(text))) * odd
}

// Equal reports whether text equals literal, ignoring the case of text. literal must be
// in lower case.
func Equal(text, literal string) bool {
	return len(text) == len(literal) && equal(text, literal)
}

// EqualFold reports whether a and b are equal, ignoring ASCII case. Unlike with Equal,
// both may contain upper-case letters.
func EqualFold(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range len(a) {
		if Lower[a[i]] != Lower[b[i]] {
			return false
		}
	}
	return true
}

// HasPrefix reports whether text starts with literal, ignoring the case of text.
// literal must be in lower case.
func HasPrefix(text, literal string) bool {
	return len(text) >= len(literal) && equal(text[:len(literal)], literal)
}

// HasSuffix reports whether text ends with literal, ignoring the case of text. literal
// must be in lower case.
func HasSuffix(text, literal string) bool {
	return len(text) >= len(literal) && equal(text[len(text)-len(literal):], literal)
}

// equal compares texts of the same length, eight bytes at a time. The last
// comparison may overlap the one before.
func equal(text, literal string) bool {
	n := len(literal)
	switch {
	case n >= 8:
		for i := 8; i < n; i += 8 {
			if lower8(load8(text[i-8:])) != load8(literal[i-8:]) {
				return false
			}
		}
		return lower8(load8(text[n-8:])) == load8(literal[n-8:])
	case n >= 4:
		return lower8(uint64(Load4(text))|uint64(Load4(text[n-4:]))<<32) ==
			uint64(Load4(literal))|uint64(Load4(literal[n-4:]))<<32
	}
	for i := range n {
		if Lower[text[i]] != literal[i] {
			return false
		}
	}
	return true
}

// Load4 returns the first four bytes of text as a little-endian number.
func Load4(text string) uint32 {
	text = text[:4]
	return uint32(text[0]) | uint32(text[1])<<8 | uint32(text[2])<<16 | uint32(text[3])<<24
}

// load8 returns the first eight bytes of text as a little-endian number.
func load8(text string) uint64 {
	text = text[:8]
	return uint64(text[0]) | uint64(text[1])<<8 | uint64(text[2])<<16 | uint64(text[3])<<24 |
		uint64(text[4])<<32 | uint64(text[5])<<40 | uint64(text[6])<<48 | uint64(text[7])<<56
}

// lower8 converts the ASCII letters in eight packed bytes to lower case.
func lower8(bytes uint64) uint64 {
	const each = 0x0101010101010101
	seven := bytes & (0x7F * each)
	fromA := seven + (0x80-'A')*each    // sets the high bit of each byte that is >= 'A'
	afterZ := seven + (0x80-'Z'-1)*each // sets the high bit of each byte that is > 'Z'
	capitals := (fromA ^ afterZ) & ^bytes & (0x80 * each)
	return bytes | capitals>>2
}
