package manifest

// ones has a 1 in each of its eight bytes. Multiplying it by a byte value repeats that
// value eight times.
const ones = 0x0101010101010101

// load8 returns the first eight bytes of s as a little-endian word.
func load8[T string | []byte](s T) uint64 {
	_ = s[7]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

// toHex encodes four bytes as eight hexadecimal characters. Input and output are
// little-endian words.
func toHex(four uint32) uint64 {
	b := uint64(four)
	b = (b | b<<16) & 0x0000ffff0000ffff
	b = (b | b<<8) & 0x00ff00ff00ff00ff
	nibbles := (b>>4)&0x000f000f000f000f | (b&0x000f000f000f000f)<<8
	letters := (nibbles + 6*ones) >> 4 & ones
	return nibbles + '0'*ones + letters*('a'-'0'-10)
}

// fromHex is the inverse of toHex. Its result is unspecified unless all eight
// characters are lower-case hexadecimal.
func fromHex(chars uint64) uint32 {
	letters := chars >> 6 & ones
	nibbles := (chars&(0xf*ones) + letters*9) & (0xf * ones)
	b := (nibbles<<4 | nibbles>>8) & 0x00ff00ff00ff00ff
	b = (b | b>>8) & 0x0000ffff0000ffff
	return uint32(b | b>>16)
}
