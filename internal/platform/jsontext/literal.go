package jsontext

import (
	"math"
	"strconv"
)

// Literal consumes a number, true, false or null, and returns its text.
func (s *Scanner[T]) Literal() T {
	var word string
	switch s.Peek() {
	case 't':
		word = "true"
	case 'f':
		word = "false"
	case 'n':
		word = "null"
	default:
		return s.Number()
	}
	if !s.Accept(word) {
		s.Expected("a value")
		return s.text[:0]
	}
	return s.text[s.pos-len(word) : s.pos]
}

// Number consumes a number and returns its text.
func (s *Scanner[T]) Number() T {
	s.Peek()
	var n int
	if s.dialect == Shallow {
		n = s.numberRun()
	} else if n = numberLength(s.Rest(), s.dialect == Strict); s.refill != nil && len(s.Rest())-n <= len("e+") {
		s.numberRun() // the number may continue beyond the stream's buffer, so read all of it
		n = numberLength(s.Rest(), true)
	}
	rest := s.Rest()
	if n == 0 {
		s.Expected("a value")
	}
	s.pos += n
	return rest[:n]
}

// numberRun returns the number of upcoming bytes that can occur in a number (digits,
// signs, '.', 'e' and 'E'), or 0 if none of them is a digit. It consumes nothing.
func (s *Scanner[T]) numberRun() int {
	n, hasDigit := 0, false
	for ; s.pos+n < len(s.text) || s.fill(); n++ {
		if c := s.text[s.pos+n]; isDigit(c) {
			hasDigit = true
		} else if c != '-' && c != '+' && c != '.' && c != 'e' && c != 'E' {
			break
		}
	}
	if !hasDigit {
		return 0
	}
	return n
}

// LenientNumber returns the number at the start of text in the Lenient dialect, or "".
func LenientNumber(text string) string { return text[:numberLength(text, false)] }

// numberLength returns the length of the longest number at the start of text, or 0. It
// follows RFC 8259 if strict is set. Otherwise it follows C's strtod, except that a
// number must start with a digit or a minus sign.
func numberLength[T Text](text T, strict bool) int {
	start := 0
	if len(text) > 0 && text[0] == '-' {
		start = 1
	}
	end := skipDigits(text, start)
	digits := end - start
	switch {
	case end == 0 || strict && digits == 0:
		return 0
	case strict && digits > 1 && text[start] == '0':
		return start + 1
	}
	if end < len(text) && text[end] == '.' {
		fraction := skipDigits(text, end+1) - end - 1
		if strict && fraction == 0 {
			return end
		}
		end, digits = end+1+fraction, digits+fraction
	}
	if digits == 0 {
		return 0
	}
	if end+1 < len(text) && text[end]|0x20 == 'e' {
		exponent := end + 1
		if text[exponent] == '+' || text[exponent] == '-' {
			exponent++
		}
		if last := skipDigits(text, exponent); last > exponent {
			return last
		}
	}
	return end
}

// skipDigits returns the index of the first byte from i on that is not a digit.
func skipDigits[T Text](text T, i int) int {
	for i < len(text) && isDigit(text[i]) {
		i++
	}
	return i
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// Int32 converts the text of a number the way cJSON does: it drops the fraction and
// clamps the value to the range of an int32.
func Int32(number string) int32 {
	if n, err := strconv.ParseInt(number, 10, 32); err == nil {
		return int32(n)
	}
	f, _ := strconv.ParseFloat(number, 64) // ignore the error: f is infinite if out of range, and gets clamped
	return int32(min(max(f, math.MinInt32), math.MaxInt32))
}
