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

// Rune returns the same lower-case letter for all cases of a letter in any script. Unlike
// unicode.ToLower, it also joins forms such as the two small sigmas.
func Rune(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }
