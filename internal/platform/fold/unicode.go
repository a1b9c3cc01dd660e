package fold

import (
	"unicode"
	"unicode/utf8"
)

// IsASCII reports whether text has only ASCII characters.
func IsASCII[Text string | []byte](text Text) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// Rune maps all cases of a letter, in any script, to the same lower-case letter. Unlike
// unicode.ToLower, it also merges variants such as the two small sigmas.
func Rune(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }
