package query

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/platform/fold"
)

// folded returns the case-folded form of text, for case-insensitive comparison.
func folded(text string) string {
	if fold.IsASCII(text) {
		return strings.ToLower(text)
	}
	return strings.Map(fold.Rune, text)
}

// maxGlob is SQLite's maximum pattern length in bytes, minus four bytes for the added
// wildcards and commas.
const maxGlob = 50_000 - 4

// caseless returns a GLOB pattern for comparing lower(column) with text, ignoring case. The
// pattern lists both cases of each letter, as in [жЖ][уУ][кК], because SQLite folds only
// ASCII and an external wazuh-db lacks our SQL functions. If wildcards is set, "%" and "_"
// mean the same as in LIKE.
//
// It returns false if text is too long, or has no non-ASCII letter with cases. The caller
// then uses ordinary, faster SQL.
func caseless(text string, wildcards bool) (pattern string, ok bool) {
	if fold.IsASCII(text) || strings.ContainsRune(text, 0) {
		return "", false
	}
	var b strings.Builder
	for _, r := range text {
		switch lower := fold.Rune(r); {
		case wildcards && r == '%':
			b.WriteByte('*')
		case wildcards && r == '_':
			b.WriteByte('?')
		case r == '*' || r == '?' || r == '[':
			b.WriteString("[" + string(r) + "]")
		case r < utf8.RuneSelf || lower == r && unicode.SimpleFold(r) == r:
			b.WriteRune(lower)
		default:
			b.WriteString("[" + string(lower))
			for other := unicode.SimpleFold(r); ; other = unicode.SimpleFold(other) {
				if other != lower {
					b.WriteRune(other)
				}
				if other == r {
					break
				}
			}
			b.WriteByte(']')
			ok = true
		}
	}
	return b.String(), ok && b.Len() <= maxGlob
}

// compareCaseless returns the SQL for a case-insensitive text comparison and appends its
// parameter. ok is false unless the comparison needs a pattern from caseless.
func (w *Where) compareCaseless(f *Field, c Clause) (sql string, ok bool) {
	column, value := "lower("+f.Column+")", c.Value
	if c.Op == Equal && strings.ContainsAny(value, `'"`) { // treat single and double quotes as equal
		column, value = "replace("+column+", char(34), char(39))", strings.ReplaceAll(value, `"`, "'")
	}
	pattern, ok := caseless(value, false)
	switch {
	case !ok || c.Op == Less || c.Op == Greater || f.Kind == Timestamp:
		return "", false
	case c.Op == Contains:
		pattern = "*" + pattern + "*"
	case f.Kind == Names:
		column, pattern = "(',' || "+column+" || ',')", "*,"+pattern+",*"
	}
	w.args = append(w.args, pattern)
	if c.Op == Unequal {
		return column + " NOT GLOB ?", true
	}
	return column + " GLOB ?", true
}
