package terminal

import (
	"fmt"
	"unicode"
	"unicode/utf8"
)

// Escape replaces the characters that could control a terminal, or reverse the direction of text,
// with escapes such as \u009b. JSON keeps its meaning. Tabs and line ends stay, and a byte that isn't
// UTF-8 becomes \ufffd.
func Escape(text string) string {
	var escaped []byte
	copied := 0
	for i, r := range text {
		if r >= ' ' && r <= '~' || r == '\n' || r == '\t' {
			continue
		}
		_, size := utf8.DecodeRuneInString(text[i:])
		isLineEnd := r == '\r' && i+1 < len(text) && text[i+1] == '\n'
		isInvalid := r == utf8.RuneError && size == 1
		if isInvalid || !isLineEnd && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			escaped = append(escaped, text[copied:i]...)
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
			copied = i + size
		}
	}
	if escaped == nil {
		return text
	}
	return string(append(escaped, text[copied:]...))
}
