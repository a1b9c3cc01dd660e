package alertsearch

import (
	"fmt"
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/lazyregexp"
)

// maxRegexp is index.max_regex_length, in units of UTF-16.
const maxRegexp = 1000

// letters is a class of the characters that form words. It stands in for package alertquery's
// definition, which is too long for a regular expression: Latin, Greek, Cyrillic, the scripts of
// the Middle East and India, and Hangul.
const letters = "0-9A-Za-z\u00c0-\u00d6\u00d8-\u00f6\u00f8-\u0dff\u0e80-\u1fff\uac00-\ud7a3"

var (
	startsWithLetter = lazyregexp.New("^[" + letters + "]").MatchString
	endsWithLetter   = lazyregexp.New("[" + letters + "]$").MatchString
	wordOrIdeograph  = lazyregexp.New("[" + letters + `]+|\pL`)
)

// matching selects the documents with a term that Lucene's regular expression matches whole. It
// returns nil if that is empty or too long.
func matching(field, pattern string) object {
	if pattern == "" || len(utf16.Encode([]rune(pattern))) > maxRegexp {
		return nil
	}
	return object{"regexp": object{field: object{"value": pattern, "flags": "INTERVAL", "case_insensitive": true}}}
}

// onKeyword returns the clause for a field that is indexed whole, or nil if there is none.
func onKeyword(e *alertquery.Expr, field string) object {
	switch {
	case e.Op == alertquery.Range:
		return inRange(e, field)
	case e.Op == alertquery.Network:
		return matching(field, networkPattern(e.Prefix, alertquery.IsText(e.Field)))
	case e.Op == alertquery.Exact || e.IsEmptyText():
		return term(field, e.Parts[0])
	case e.Op == alertquery.Words:
		return matching(field, wordsPattern(e.Parts))
	}
	return matching(field, wildcardPattern(e.Parts))
}

// onText returns the clause for a field that is indexed as tokens, or nil if there is none. A token
// can hold several words, as "cmd.exe" does, but no word is split. So only one word is found exactly.
func onText(e *alertquery.Expr, field string) (clause object, isExact bool) {
	switch {
	case e.Op == alertquery.Range || e.Op == alertquery.Network && !e.Prefix.Addr().Is4():
		return nil, false
	case e.Op == alertquery.Network:
		return matching(field, networkPattern(e.Prefix, true)), false
	}
	var words []object
	for i, part := range e.Parts {
		for _, at := range wordOrIdeograph.FindAllStringIndex(part, -1) {
			word := []string{part[at[0]:at[1]]}
			isExact = e.Op == alertquery.Words && word[0] == strings.Join(e.Parts, "")
			if i > 0 && at[0] == 0 {
				word = []string{"", word[0]}
			}
			if i < len(e.Parts)-1 && at[1] == len(part) {
				word = append(word, "")
			}
			if clause = matching(field, wordsPattern(word)); clause == nil {
				return nil, false
			}
			words = append(words, clause)
		}
	}
	if len(words) == 0 {
		return nil, false
	}
	if len(words) == 1 || len(e.Parts) > 1 {
		return allOf(words...), isExact
	}
	clause = object{"match_phrase": object{field: e.Parts[0]}}
	if inOneToken := matching(field, wordsPattern(e.Parts)); inOneToken != nil && !strings.Contains(e.Parts[0], " ") {
		clause = anyOf(clause, inOneToken)
	}
	return clause, false
}

// wildcardPattern matches the parts with anything between them. The indexer ignores the case of
// ASCII letters only.
func wildcardPattern(parts []string) string {
	var b strings.Builder
	for i, part := range parts {
		if i > 0 {
			b.WriteString(".*")
		}
		for _, r := range part {
			switch {
			case r == '\\':
				b.WriteString(`\\+`) // see alertquery.Normalise
			case r >= utf8.RuneSelf && unicode.SimpleFold(r) != r:
				b.WriteString("[" + string(r))
				for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
					b.WriteRune(other)
				}
				b.WriteString("]")
			case r >= utf8.RuneSelf || unicode.IsLetter(r) || unicode.IsDigit(r):
				b.WriteRune(r)
			default:
				b.WriteString(`\` + string(r))
			}
		}
	}
	return b.String()
}

// wordsPattern matches a text that contains the parts, and has no letter next to a letter at their ends.
func wordsPattern(parts []string) string {
	before, after := ".*", ".*"
	if startsWithLetter(parts[0]) {
		before = "(.*[^" + letters + "])?"
	}
	if endsWithLetter(parts[len(parts)-1]) {
		after = "([^" + letters + "].*)?"
	}
	return before + wildcardPattern(parts) + after
}

// networkPattern matches an address of a network, with or without a port, or with isText a text
// that contains one. It returns "" if no regular expression does.
func networkPattern(p netip.Prefix, isText bool) string {
	bytes := p.Addr().AsSlice()
	span := func(value, start, width int) (low, high int) { // of the bits from start on
		return value, value | (1<<(width-min(max(p.Bits()-start, 0), width)) - 1)
	}
	var groups []string
	if p.Addr().Is4() {
		for i, b := range bytes {
			if low, high := span(int(b), 8*i, 8); low == high {
				groups = append(groups, fmt.Sprint(low))
			} else {
				groups = append(groups, fmt.Sprintf("<%d-%d>", low, high))
			}
		}
		if isText {
			return `(.*[^0-9.])?\.*` + strings.Join(groups, `\.`) + `(\.[0-9]+)?\.*([^0-9.].*)?`
		}
		return `(\[?::ffff:)?` + strings.Join(groups, `\.`) + `(\]?:[0-9]+)?`
	}
	if p.IsSingleIP() && !isText {
		return `\[?(` + spellingsOf(p.Addr()) + `)(%.*|\]:[0-9]+)?`
	}
	for i := 0; 8*i < p.Bits(); i += 2 {
		low, high := span(int(bytes[i])<<8|int(bytes[i+1]), 8*i, 16)
		if low == 0 || i == 14 { // "::" may stand for the group, or the address may end
			return ""
		}
		group := "0*"
		last := fmt.Sprintf("%x", high)
		for n, first := range fmt.Sprintf("%x", low) {
			const digits = "0123456789abcdef"
			some := digits[strings.IndexRune(digits, first) : strings.IndexByte(digits, last[n])+1]
			group += "[" + some + strings.ToUpper(strings.TrimLeft(some, digits[:10])) + "]"
		}
		groups = append(groups, group+":")
	}
	address := strings.Join(groups, "") + "[0-9a-fA-F]*:[0-9a-fA-F:.]*"
	switch {
	case len(groups) == 0:
		return ""
	case len(groups) == 7:
		address = strings.Join(groups, "") + "([0-9a-fA-F]+|:)"
	}
	if isText {
		return "(.*[^0-9a-fA-F:])?:?" + address + ".*"
	}
	return `\[?` + address + `(%.*|\]:[0-9]+)?`
}

// spellingsOf matches an IPv6 address with any leading zeros, and with "::" in any run of zeros.
func spellingsOf(address netip.Addr) string {
	const zero = "0+"
	groups := strings.Split(address.StringExpanded(), ":")
	for i, group := range groups {
		groups[i] = "0*" + strings.TrimLeft(group, "0")
		if group == "0000" {
			groups[i] = zero
		}
	}
	spellings := []string{strings.Join(groups, ":")}
	for start := 0; start < len(groups); start++ {
		end := start
		for end < len(groups) && groups[end] == zero {
			end++
		}
		if end > start {
			before := strings.Join(groups[:start], ":") + "(:0+)*"
			if start == 0 {
				before = "(0+(:0+)*)?"
			}
			after := "(0+:)*" + strings.Join(groups[end:], ":")
			if end == len(groups) {
				after = "(0+(:0+)*)?"
			}
			spellings = append(spellings, before+"::"+after)
			start = end
		}
	}
	return strings.Join(spellings, "|")
}
