package jsontext

import (
	"bytes"
	"unicode/utf8"
)

// AppendValid is like AppendRaw, but its result is valid UTF-8. It replaces each invalid
// byte by four characters such as \xfc, so that a reader can tell which byte was there.
func AppendValid(dst []byte, s string) []byte {
	return append(AppendValidContent(append(dst, '"'), s), '"')
}

// AppendValidContent is AppendValid without the enclosing quotes.
func AppendValidContent(dst []byte, s string) []byte {
	text, isWide := appendEscaped(dst, s)
	if isWide {
		return RepairUTF8(text, len(dst))
	}
	return text
}

// RepairUTF8 replaces the invalid bytes of the JSON in text[from:] as AppendValid does,
// and returns the changed text. Valid text isn't copied.
func RepairUTF8(text []byte, from int) []byte {
	const hex = "0123456789abcdef"
	if utf8.Valid(text[from:]) {
		return text
	}
	rest := bytes.Clone(text[from:])
	for text = text[:from]; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		if r == utf8.RuneError && size == 1 { // JSON has such a byte only inside a string, and never after a backslash
			text = append(text, '\\', '\\', 'x', hex[rest[0]>>4], hex[rest[0]&15])
		} else {
			text = append(text, rest[:size]...)
		}
		rest = rest[size:]
	}
	return text
}
