package agenttable

import (
	"strconv"
	"strings"
)

// near returns an error reply that quotes the first 32 bytes of the invalid text.
func near(problem, invalid string) string {
	return "err " + problem + ", near '" + invalid[:min(len(invalid), 32)] + "'"
}

func syntaxError(subject, invalid string) string {
	return near("Invalid "+subject+" query syntax", invalid)
}

// okOr returns the reply "ok" if done is true. Otherwise it returns the given refusal.
func okOr(done bool, refusal string) string {
	if done {
		return "ok"
	}
	return refusal
}

// cutEscaped splits s at the first separator that isn't escaped by a backslash.
func cutEscaped(s string, separator byte) (before, after string, found bool) {
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case separator:
			return s[:i], s[i+1:], true
		}
	}
	return s, "", false
}

// cutAction returns the first word of args, skipping leading spaces, and the rest.
func cutAction(args string) (action, rest string) {
	action, rest, _ = strings.Cut(strings.TrimLeft(args, " "), " ")
	return action, rest
}

// splitBars fills parts with the parts of s between vertical bars; the last part takes
// the rest. It returns the number of parts filled, which is at least 1.
func splitBars(s string, parts []string) (n int) {
	for ; n < len(parts)-1; n++ {
		part, rest, found := strings.Cut(s, "|")
		if !found {
			break
		}
		parts[n], s = part, rest
	}
	parts[n] = s
	return n + 1
}

// leadingInt parses the decimal integer at the start of s, like C's strtol. It returns
// 0 if there is none, and clamps a number that is out of range.
func leadingInt(s string) int64 { return leadingIntInBase(s, 10) }

func leadingIntInBase(s string, base byte) int64 {
	for s != "" && (s[0] == ' ' || '\t' <= s[0] && s[0] <= '\r') {
		s = s[1:]
	}
	start := 0
	if s != "" && (s[0] == '-' || s[0] == '+') {
		start++
	}
	end := start
	for end < len(s) && s[end]-'0' < base {
		end++
	}
	if end == start {
		return 0
	}
	n, _ := strconv.ParseInt(s[:end], int(base), 64) // returns the nearest int64 when out of range
	return n
}

func startsWithDigit(s string) bool { return s != "" && '0' <= s[0] && s[0] <= '9' }

// missing is the placeholder for an absent value in commands whose values are separated by
// "|".
const missing = "NULL"

// optionalText returns part as text, or NULL if part is the placeholder "NULL".
func optionalText(part string) value {
	if part == missing {
		return value{}
	}
	return text(part)
}

// optionalInt returns the number in part, or -1 if part starts with the placeholder for a
// missing value.
func optionalInt(part string) int64 {
	if strings.HasPrefix(part, missing) {
		return -1
	}
	return leadingInt(part)
}
