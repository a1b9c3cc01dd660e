package fold

import (
	"unicode"
	"unicode/utf8"
)

// IsASCII reports whether text has only ASCII characters.
func IsASCII[Text string | []byte](text Text) bool {
	var bits byte
	for ; len(text) >= 8 && bits < utf8.RuneSelf; text = text[8:] {
		bits = text[0] | text[1] | text[2] | text[3] | text[4] | text[5] | text[6] | text[7]
	}
	for i := range min(len(text), 8) {
		bits |= text[i]
	}
	return bits < utf8.RuneSelf
}

// Rune maps all cases of a letter, in any script, to the same lower-case letter. Unlike
// unicode.ToLower, it also merges variants such as the two small sigmas.
func Rune(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }
