package match

import (
	"strings"

	"testudo/internal/platform/fold"
)

// class is a character class of OS_Regex, such as \d. Each class is one bit in the
// entries of classBits.
type class uint16

const (
	digit class = 1 << iota
	notDigit
	word
	notWord
	blank
	notBlank
	tab
	punctuation
	anything
	backslash
	opening
	closing
	dollar
	bar
	less
)

// classes maps the character after a backslash to its class.
var classes = map[byte]class{
	'd': digit, 'D': notDigit,
	'w': word, 'W': notWord,
	's': blank, 'S': notBlank,
	't': tab, 'p': punctuation, '.': anything,
	'\\': backslash, '(': opening, ')': closing, '$': dollar, '|': bar, '<': less,
}

// classBits holds the classes that each character belongs to.
var classBits = func() (table [256]class) {
	for i := range table {
		c := byte(i)
		table[i] = anything
		set := func(in bool, yes, no class) {
			if in {
				table[i] |= yes
			} else {
				table[i] |= no
			}
		}
		isDigit := '0' <= c && c <= '9'
		set(isDigit, digit, notDigit)
		set(isDigit || 'a' <= fold.Lower[c] && fold.Lower[c] <= 'z' || strings.IndexByte("-@_", c) >= 0, word, notWord)
		set(c == ' ', blank, notBlank)
		set(c == '\t', tab, 0)
		for i, literal := range []byte(`\()$|<`) {
			set(c == literal, backslash<<i, 0)
		}
		set(strings.IndexByte("!\"#$%&'()*+,-.:;<=>?[]{}|", c) >= 0, punctuation, 0)
	}
	return table
}()

// accepts reports whether c belongs to the class.
func (l class) accepts(c byte) bool { return classBits[c]&l != 0 }

// onlyCharacter maps the classes that accept only one character to that character.
var onlyCharacter = map[class]byte{
	blank: ' ', tab: '\t', backslash: '\\', opening: '(', closing: ')', dollar: '$', bar: '|', less: '<',
}
