package pcre

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

// decode returns the first character of text, which must not be empty, and its length.
func decode(text string, utf bool) (r rune, size int) {
	if utf {
		return utf8.DecodeRuneInString(text)
	}
	return rune(text[0]), 1
}

// graphemeLength returns the length of the grapheme cluster that text starts with.
func graphemeLength(text string, utf bool) int {
	if utf {
		cluster, _, _, _ := uniseg.FirstGraphemeClusterInString(text, -1)
		return len(cluster)
	}
	if strings.HasPrefix(text, "\r\n") {
		return 2
	}
	return min(len(text), 1)
}

// foldedPrefix returns the length of the start of text that equals prefix in any case of
// Unicode, or -1.
func foldedPrefix(text, prefix string, utf bool) int {
	at := 0
	for prefix != "" {
		if at == len(text) {
			return -1
		}
		want, skip := decode(prefix, utf)
		got, size := decode(text[at:], utf)
		if got != want && !strings.EqualFold(string(got), string(want)) {
			return -1
		}
		prefix, at = prefix[skip:], at+size
	}
	return at
}

// scriptSpan is a range of characters of one script.
type scriptSpan struct {
	span
	script string
}

var scriptSpans = sync.OnceValue(func() (all []scriptSpan) {
	for name, table := range unicode.Scripts {
		for _, s := range tables(table) {
			all = append(all, scriptSpan{s, name})
		}
	}
	slices.SortFunc(all, func(a, b scriptSpan) int { return cmp.Compare(a.from, b.from) })
	return all
})

// scriptOf returns the name of a character's script, or "" if it has none.
func scriptOf(r rune) string {
	all := scriptSpans()
	i, _ := slices.BinarySearchFunc(all, r, func(s scriptSpan, r rune) int { return cmp.Compare(s.to, r) })
	if i == len(all) || all[i].from > r {
		return ""
	}
	return all[i].script
}

// writtenWithHan maps the scripts that may be mixed with Han to their writing system.
var writtenWithHan = map[string]string{"Hiragana": "Japanese", "Katakana": "Japanese", "Hangul": "Korean", "Bopomofo": "Taiwanese"}

// isScriptRun reports whether the characters of text are of one script, and its digits of
// one set of ten. Characters that many scripts use fit in anywhere.
func isScriptRun(text string, utf bool) bool {
	if !utf || utf8.RuneCountInString(text) < 2 {
		return true // Latin-1 has one script
	}
	system, han, zero := "", false, rune(-1)
	for _, r := range text {
		if unicode.IsDigit(r) {
			first := r
			for unicode.IsDigit(first - 1) {
				first--
			}
			if first += (r - first) / 10 * 10; zero >= 0 && zero != first {
				return false
			}
			zero = first
		}
		switch script := scriptOf(r); script {
		case "":
			return false
		case "Common", "Inherited":
		case "Han":
			han = true
		default:
			if script = cmp.Or(writtenWithHan[script], script); system != "" && system != script {
				return false
			}
			system = script
		}
	}
	return !han || system == "" || system == "Japanese" || system == "Korean" || system == "Taiwanese"
}
