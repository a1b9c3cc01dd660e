// Package dotted parses and compares dotted numbers such as versions, so that 4.9 comes
// before 4.10.
package dotted

import (
	"slices"
	"strconv"
	"strings"
)

// Number holds the parts of a dotted number. Missing parts are 0, so 4.9 equals
// 4.9.0.
type Number [4]int64

// Compare returns -1, 0 or 1 if n is below, equal to or above other.
func (n Number) Compare(other Number) int { return slices.Compare(n[:], other[:]) }

// Parse parses a dotted number. It returns false if text contains anything else.
func Parse(text string) (Number, bool) {
	n, rest := cut(text)
	return n, text != "" && rest == ""
}

// Version reads the first dotted number in a text such as "Wazuh v4.10.0-rc1". It
// returns false if the text has none.
func Version(text string) (Number, bool) {
	text = strings.TrimLeftFunc(text, func(r rune) bool { return r < '0' || r > '9' })
	n, rest := cut(text)
	return n, rest != text
}

// cut returns the number at the start of a text, and the text after it.
func cut(text string) (n Number, rest string) {
	rest = text
	for i := range n {
		part := rest
		if i > 0 {
			part = strings.TrimPrefix(rest, ".")
		}
		after := strings.TrimLeft(part, "0123456789")
		value, err := strconv.ParseInt(part[:len(part)-len(after)], 10, 64)
		if err != nil {
			break
		}
		n[i], rest = value, after
	}
	return n, rest
}

// IsDigits reports whether text consists of one or more ASCII digits.
func IsDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }
