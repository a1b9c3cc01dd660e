package enrolment

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// maxInterval is the largest time.Duration that is a whole number of seconds.
const maxInterval = time.Duration(math.MaxInt64 / int64(time.Second) * int64(time.Second))

// ParseInterval parses a duration such as "1h" (docs/reference/settings.md#auth-enrolment).
// The number is decimal, octal (prefix 0) or hexadecimal (prefix 0x). The unit is s, m,
// h or d, and defaults to seconds. Text after the unit is ignored.
func ParseInterval(text string) (time.Duration, error) {
	number := strings.TrimPrefix(strings.TrimLeft(text, " \t\n\v\f\r"), "+")
	size, base := 0, 10
	switch {
	case len(number) > 2 && number[0] == '0' && number[1]|0x20 == 'x' && isDigit(number[2], 16):
		number, base = number[2:], 16
	case number != "" && number[0] == '0':
		base = 8
	}
	for size < len(number) && isDigit(number[size], base) {
		size++
	}
	if size == 0 {
		return 0, fmt.Errorf("%q is not a duration", text)
	}
	unit := time.Second
	if size < len(number) {
		var known bool
		if unit, known = units[number[size]]; !known {
			return 0, fmt.Errorf("%q is not a duration: the unit must be s, m, h or d", text)
		}
	}
	n, err := strconv.ParseInt(number[:size], base, 64)
	if err != nil || n > int64(maxInterval/unit) {
		return maxInterval, nil //nolint:nilerr // an overflow is clamped, not an error
	}
	return time.Duration(n) * unit, nil
}

// units maps unit letters to durations. It is never modified.
var units = map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour}

func isDigit(c byte, base int) bool {
	switch {
	case c >= '0' && c <= '9':
		return int(c-'0') < base
	case c|0x20 >= 'a' && c|0x20 <= 'f':
		return base == 16
	}
	return false
}
