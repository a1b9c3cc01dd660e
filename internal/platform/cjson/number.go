package cjson

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"testudo/internal/platform/jsontext"
)

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isInteger reports whether a number is an integer of at most maxDigits digits without
// leading zeros.
func isInteger(literal string, maxDigits int) bool {
	digits := strings.TrimPrefix(literal, "-")
	if len(digits) > maxDigits || digits[0] == '0' && literal != "0" {
		return false
	}
	for i := range len(digits) {
		if !isDigit(digits[i]) {
			return false
		}
	}
	return true
}

// numberField formats a number as the value of a decoded field. An integer keeps its digits.
// Like Wazuh, it writes other numbers as 32-bit integers or with six decimals, unless that
// would change their value; then they stay as written.
func numberField(literal string) string {
	if isInteger(literal, math.MaxInt) {
		return literal
	}
	value, _ := strconv.ParseFloat(literal, 64) // out-of-range values become infinite
	var buffer [32]byte
	text := buffer[:0]
	switch {
	case math.Abs(value) >= 1e20:
		return literal
	case value == math.Trunc(value) && value >= math.MinInt32 && value <= math.MaxInt32:
		text = strconv.AppendInt(text, int64(value), 10)
	default:
		text = strconv.AppendFloat(text, value, 'f', 6, 64)
	}
	if !isSameNumber(literal, string(text)) {
		return literal
	}
	return string(text)
}

// exactDigits is the maximum number of digits in an integer that cJSON prints unchanged.
const exactDigits = 15

// appendNumber appends a number with 15 significant digits, or with 17 if 15 would lose
// precision.
func appendNumber(dst []byte, literal string) []byte {
	if literal == "" || isInteger(literal, exactDigits) {
		return append(dst, literal...)
	}
	value, _ := strconv.ParseFloat(literal, 64)
	return jsontext.AppendFloat(dst, value)
}

// maxNumber is the length of the longest number that appendExactNumber writes as one.
const maxNumber = 100

// appendExactNumber is like appendNumber, but an integer keeps its digits, and no number
// changes its value. A number that readers of JSON might refuse becomes a string.
func appendExactNumber(dst []byte, literal string) []byte {
	if literal == "" || isInteger(literal, maxNumber) {
		return append(dst, literal...)
	}
	value, err := strconv.ParseFloat(literal, 64)
	if err == nil {
		if text := jsontext.AppendFloat(dst, value); isSameNumber(literal, string(text[len(dst):])) {
			return text
		}
	}
	if err == nil && value != 0 && len(literal) <= maxNumber && json.Valid([]byte(literal)) {
		return append(dst, literal...)
	}
	return jsontext.AppendRaw(dst, literal)
}

// isSameNumber reports whether a number and its rounded form have the same value. They do if
// their digits are the same, apart from zeros at the ends.
func isSameNumber(literal, rounded string) bool {
	a, b := significand(literal), significand(rounded)
	for a != "" && b != "" {
		a, b = strings.TrimPrefix(a, "."), strings.TrimPrefix(b, ".")
		if a[0] != b[0] {
			return false
		}
		a, b = a[1:], b[1:]
	}
	return a == b
}

// significand returns a number from its first to its last digit other than zero.
func significand(number string) string {
	if exponent := strings.IndexAny(number, "eE"); exponent >= 0 {
		number = number[:exponent]
	}
	return strings.Trim(number, "-0.")
}
