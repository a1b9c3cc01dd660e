package rulecheck

import (
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/platform/fold"
)

// Bytes that stand for wildcards and anchors in a simplified pattern; see shape.
const (
	gap       = "\x00" // any text, possibly empty
	textStart = "\x01"
	textEnd   = "\x02"
	marks     = gap + textStart + textEnd
)

// shape is a simplified form of a pattern that can be compared with others. It has one
// outline for each alternative of the pattern. An outline keeps the literal text, has
// markers for the anchors, and replaces every other construct with a gap (a wildcard).
// For example, ^a\d+b becomes textStart, "a", gap, "b".
//
// Every text that matches the pattern also fits one of the outlines. The reverse is
// true only for an outline without a gap.
type shape struct {
	pattern       *match.Pattern // nil for a comparison with plain text
	outlines      []string
	lower         []string // the outlines in lower case
	caseSensitive bool     // some part of the pattern is case-sensitive
	foldsCase     bool     // some part of the pattern ignores case
	anyText       bool     // the pattern matches every non-empty text
}

type patternKey struct {
	language match.Language
	text     string
}

// shape returns the shape of a pattern, or nil if it doesn't compile. Equal patterns
// get the same pointer.
func (c *checker) shape(key patternKey) *shape {
	s, known := c.shapes[key]
	if !known {
		s = newShape(key)
		c.shapes[key] = s
	}
	return s
}

func newShape(key patternKey) *shape {
	p, err := match.CompileShared(key.language, key.text)
	if err != nil {
		return nil
	}
	s := &shape{pattern: p, foldsCase: key.language != match.PCRE2}
	switch {
	case strings.ContainsAny(key.text, marks), key.language == match.OSMatch && strings.HasPrefix(key.text, "!"):
		s.outlines = []string{gap}
	case key.language == match.PCRE2:
		s.outlines, s.anyText = s.outlinePCRE(parsePCRE(key.text)), key.text == ".+" || key.text == ".*"
	default:
		s.anyText = key.language == match.OSRegex && (key.text == `\.+` || key.text == `\.*`)
		for _, alternative := range key.alternatives() {
			s.outlines = append(s.outlines, outline(key.language, alternative))
		}
	}
	for _, o := range s.outlines {
		s.lower = append(s.lower, fold.ToLower(o))
	}
	return s
}

// exactly returns the shape that matches only text, case-sensitively.
func exactly(text string) *shape {
	o := textStart + text + textEnd
	return &shape{outlines: []string{o}, lower: []string{fold.ToLower(o)}, caseSensitive: true}
}

// alternatives splits a pattern at each | outside groups and classes.
func (k patternKey) alternatives() (all []string) {
	from, depth, inClass := 0, 0, false
	for i := 0; i < len(k.text); i++ {
		switch c := k.text[i]; {
		case c == '\\' && k.language != match.OSMatch:
			i++
		case c == '|' && depth == 0 && !inClass:
			all, from = append(all, k.text[from:i]), i+1
		case k.language != match.PCRE2:
		case inClass || c == '[':
			inClass = c != ']'
		case c == '(':
			depth++
		case c == ')':
			depth--
		}
	}
	return append(all, k.text[from:])
}

// outline simplifies one alternative of an OS_Match or OS_Regex pattern to literal
// text, anchors and gaps; see shape.
func outline(language match.Language, text string) string {
	if language == match.OSRegex && text == "$" {
		return gap // in OS_Regex, unlike the other languages, a lone "$" doesn't match every text
	}
	var o strings.Builder
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '^' && i == 0:
			o.WriteString(textStart)
		case c == '$' && i == len(text)-1:
			o.WriteString(textEnd)
		case language == match.OSMatch:
			o.WriteByte(c)
		case c == '(' || c == ')':
			o.WriteString(gap)
		case c == '\\':
			o.WriteString(gap)
			i++
			// Extend the gap over the next character if that is a quantifier. Do the
			// same if it is the last character of the pattern, because OS_Regex doesn't
			// always require that one to match after a character class.
			if rest := strings.TrimSuffix(text[i+1:], "$"); rest != "" && rest[0] != '\\' && (len(rest) == 1 || rest[0] == '+' || rest[0] == '*') {
				i++
			}
		default:
			o.WriteByte(c)
		}
	}
	return o.String()
}

// implies reports whether other provably matches every text that s matches.
func (s *shape) implies(other *shape) bool {
	if s == other {
		return true
	}
	ours, theirs := s.lower, other.lower
	if other.caseSensitive {
		if s.foldsCase {
			return false
		}
		ours, theirs = s.outlines, other.outlines
	}
	for _, o := range ours {
		isPart := func(part string) bool { return strings.Contains(o, part) && !strings.Contains(part, gap) }
		if !slices.ContainsFunc(theirs, isPart) && (!other.anyText || strings.Trim(o, marks+"\n") == "") {
			return false
		}
	}
	return true
}

// beginsWithMatchOf reports whether other is an OS_Regex pattern that matches every
// text that s matches. It looks only at the literal text with which each alternative of
// s starts: other must find a match within that text, whatever follows it.
func (s *shape) beginsWithMatchOf(other *shape) bool {
	if other.pattern.Language() != match.OSRegex || strings.Contains(other.pattern.String(), "$") {
		return false
	}
	for _, o := range s.outlines {
		start := strings.Trim(prefix(o), marks)
		if end, ok := other.pattern.End(start, nil); !ok || end >= len(start)-1 || !other.pattern.Match(start+"\n") {
			return false
		}
	}
	return true
}

// excludes reports whether it is known that no text matches both shapes.
func (s *shape) excludes(other *shape) bool {
	ours, theirs := s.lower, other.lower
	if !s.foldsCase && !other.foldsCase {
		ours, theirs = s.outlines, other.outlines
	}
	for _, a := range ours {
		for _, b := range theirs {
			startsAgree := strings.HasPrefix(prefix(a), prefix(b)) || strings.HasPrefix(prefix(b), prefix(a))
			if startsAgree && !lacksPartOf(a, b) && !lacksPartOf(b, a) {
				return false
			}
		}
	}
	return true
}

// prefix returns an outline up to its first gap, or "" if the outline isn't anchored at
// the start.
func prefix(outline string) string {
	if !strings.HasPrefix(outline, textStart) {
		return ""
	}
	fixed, _, _ := strings.Cut(outline, gap)
	return fixed
}

// lacksPartOf reports whether outline a matches only one text, and that text lacks one
// of the literal parts of outline b. No text can then match both.
func lacksPartOf(a, b string) bool {
	return strings.HasSuffix(prefix(a), textEnd) &&
		slices.ContainsFunc(strings.Split(b, gap), func(part string) bool { return !strings.Contains(a, part) })
}
