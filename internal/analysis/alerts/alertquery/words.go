package alertquery

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/platform/fold"
)

// Normalise appends text in lower case, with each run of backslashes reduced to one, because
// the fields of Windows events double them.
func Normalise(dst, text []byte) []byte {
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i > 0 && text[i-1] == '\\':
		case c < utf8.RuneSelf:
			dst = append(dst, fold.Lower[c])
		default:
			r, size := utf8.DecodeRune(text[i:])
			dst, i = utf8.AppendRune(dst, lower(r)), i+size-1
		}
	}
	return dst
}

// lower folds a character beyond ASCII. The few that would become ASCII stay as they are, so
// that a line can be searched for ASCII text without decoding it.
func lower(r rune) rune {
	if folded := fold.Rune(r); folded >= utf8.RuneSelf {
		return folded
	}
	return r
}

// class is the role of a character in splitting text into words.
type class uint8

const (
	separator class = iota
	letter          // forms a word with its neighbours; includes digits
	ideograph       // is a word by itself, because its script has no spaces
)

// asciiLetters maps ASCII letters and digits to lower case, and every other byte to 0.
var asciiLetters = func() (table [256]byte) {
	for c := range byte(utf8.RuneSelf) {
		if unicode.IsLetter(rune(c)) || unicode.IsDigit(rune(c)) {
			table[c] = fold.Lower[c]
		}
	}
	return table
}()

func classOf(r rune) class {
	switch {
	case r < utf8.RuneSelf && asciiLetters[r] != 0:
		return letter
	case r < utf8.RuneSelf || !unicode.In(r, unicode.L, unicode.N, unicode.M):
		return separator
	case unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai):
		return ideograph
	}
	return letter
}

// isInsideWord reports whether text has a letter on both sides of an offset.
func isInsideWord(text string, at int) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:at])
	after, _ := utf8.DecodeRuneInString(text[at:])
	return classOf(before) == letter && classOf(after) == letter
}

// AppendWords appends a hash for each word of text, in any case. It also appends one for each
// two words that one of ".-_:" joins, so that an address is rare even though its numbers aren't.
//
// Indexes store these hashes. A change here needs a new version of their format.
func AppendWords(hashes []uint64, text []byte) []uint64 {
	previous, previousEnd := uint64(0), -2
	for i := 0; i < len(text); {
		if isASCIISeparator[text[i]] {
			i++
			continue
		}
		start := i
		hash, size := hashASCII(fnvBasis, text[i:])
		i += size
		if i < len(text) && text[i] >= utf8.RuneSelf {
			hash, i = hashWord(text, start)
		}
		if i == start {
			i++ // the further bytes of a separator are invalid by themselves, and so separators too
			continue
		}
		hashes = append(hashes, hash)
		if start == previousEnd+1 && isJoiner[text[previousEnd]] {
			hashes = append(hashes, previous*0x9e3779b97f4a7c15+hash)
		}
		previous, previousEnd = hash, i
	}
	return hashes
}

// A word's hash is FNV-1a of its characters in lower case.
const fnvBasis, fnvPrime = 14695981039346656037, 1099511628211

var (
	isJoiner         = [256]bool{'.': true, '-': true, '_': true, ':': true}
	isASCIISeparator = func() (table [256]bool) {
		for c := range utf8.RuneSelf {
			table[c] = asciiLetters[c] == 0
		}
		return table
	}()
)

// hashASCII adds the ASCII letters at the start of text to a hash, and returns their number.
func hashASCII(hash uint64, text []byte) (uint64, int) {
	for i, b := range text {
		c := asciiLetters[b]
		if c == 0 {
			return hash, i
		}
		hash = (hash ^ uint64(c)) * fnvPrime
	}
	return hash, len(text)
}

// hashWord returns the hash and the end of the word at an offset, which may be empty.
func hashWord(text []byte, start int) (hash uint64, end int) {
	hash, end = fnvBasis, start
	for {
		var size int
		hash, size = hashASCII(hash, text[end:])
		end += size
		r, size := utf8.DecodeRune(text[end:])
		r = lower(r)
		kind := classOf(r)
		if kind == letter || kind == ideograph && end == start {
			hash = (hash ^ uint64(r)) * fnvPrime
			end += size
		}
		if kind != letter {
			return hash, end
		}
	}
}

// RequiredWords returns hashes that AppendWords gives for every value that satisfies the
// condition e. An alert that lacks one of them in the fields that IsSearched doesn't satisfy e.
func (e *Expr) RequiredWords() (hashes []uint64) {
	if !IsSearched(e.Field) {
		return nil
	}
	isLetter := func(r rune) bool { return classOf(lower(r)) == letter }
	parts := e.texts()
	for i, part := range parts { // a word next to a wildcard may be the end or the start of a longer one
		if i > 0 {
			part = strings.TrimLeftFunc(part, isLetter)
		}
		if i < len(parts)-1 {
			part = strings.TrimRightFunc(part, isLetter)
		}
		hashes = AppendWords(hashes, []byte(part))
	}
	return hashes
}

// texts returns what a value must contain to satisfy e, in the form of Expr.Parts.
func (e *Expr) texts() []string {
	switch e.Op {
	case Words, Pattern, Exact:
		return e.Parts
	case HasAccount:
		return e.Name
	case Network:
		if e.Prefix.IsSingleIP() && e.Prefix.Addr().Is4() && !IsText(e.Field) { // in a text, a letter may precede it
			return []string{e.Prefix.Addr().String()}
		}
		if whole := e.Prefix.Bits() / 8; e.Prefix.Addr().Is4() && whole > 0 {
			return []string{"", strings.Join(strings.SplitAfter(e.Prefix.Addr().String(), ".")[:whole], ""), ""}
		}
	}
	return nil
}
