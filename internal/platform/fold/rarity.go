package fold

// Characters that are frequent or rare in log lines. Other printable characters fall in
// between.
const (
	frequent = " etaoinsrldcpumhfg0123456789.:-/="
	rare     = "%#@<>{}|+*&~^$!`\\\t\r\n\v\f"
)

// Rarity of each class of characters, in bits. A character with n bits occurs about
// once in 2^n bytes of log text.
const (
	frequentBits = 4
	usualBits    = 6
	rareBits     = 10
)

var bits = func() (table [256]uint8) {
	for i := range table {
		table[i] = rareBits
	}
	for c := byte(' '); c <= '~'; c++ {
		table[c] = usualBits
	}
	for _, c := range []byte(frequent) {
		table[c] = frequentBits
	}
	for _, c := range []byte(rare) {
		table[c] = rareBits
	}
	return table
}()

// Rarity estimates how rare a lower-case text is in logs. A text with a higher value
// makes a more selective search string.
func Rarity(text string) int {
	sum := 0
	for _, c := range []byte(text) {
		sum += int(bits[c])
	}
	return sum
}

// minLiteral is the minimum length of a text that is worth searching for.
const minLiteral = 4

// Literal takes a lower-case text that a pattern requires and returns a string to
// search logs for, so that the pattern can be skipped if the string is absent. The
// result is the text itself if it is long enough. For a short text it is one of its
// rare characters, or "" if it has none.
func Literal(text string) string {
	if len(text) >= minLiteral {
		return text
	}
	for i := range len(text) {
		if bits[text[i]] == rareBits {
			return text[i : i+1]
		}
	}
	return ""
}
