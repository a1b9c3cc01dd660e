package match

import (
	"strings"

	"testudo/internal/platform/fold"
)

// Words is a pattern in the older syntax used by if_group and if_matched_group:
// substrings separated by |, each optionally anchored with ^. An empty pattern never
// matches.
type Words struct {
	pieces []piece
}

// CompileWords compiles a Words pattern. Every string is a valid pattern.
func CompileWords(pattern string) Words {
	var w Words
	if pattern == "" {
		return w
	}
	for text := range strings.SplitSeq(fold.ToLower(pattern), "|") {
		if text == "" {
			continue
		}
		var p piece
		p.text, p.start = strings.CutPrefix(text, "^")
		p.needle = fold.NewNeedle(p.text)
		w.pieces = append(w.pieces, p)
	}
	if strings.HasSuffix(pattern, "|") {
		w.pieces = append(w.pieces, piece{})
	}
	return w
}

// Match reports whether one of the substrings matches text, ignoring ASCII case.
func (w Words) Match(text string) bool {
	for i := range w.pieces {
		if w.pieces[i].fits(text) {
			return true
		}
	}
	return false
}
