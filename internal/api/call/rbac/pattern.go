package rbac

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/pcre"
)

// A string of a rule that has this form is a regular expression: r'SOURCE'.
const (
	patternStart = "r'"
	patternEnd   = "'"
)

// pattern is a compiled regular expression of a rule.
type pattern struct {
	match func(text string) (matched bool, steps int, gaveUp bool)
	cost  int // steps charged in advance for each byte of text
}

// matchesNothing takes the place of a malformed pattern.
var matchesNothing = &pattern{match: func(string) (bool, int, bool) { return false, 0, false }}

// Pattern describes a regular expression in a rule.
type Pattern struct {
	Text        string // as the rule has it
	IsMalformed bool   // it lacks the closing quote, or doesn't compile
	IsNegated   bool   // it is inside a NOT
}

// compile compiles the patterns in v, at any depth, and lists them in r.
func (r *Rule) compile(v *value, isNegated bool) {
	for i := range v.items {
		isNot := false
		if v.kind == objectKind {
			r.compile(&v.keys[i], isNegated)
			isNot = v.keys[i].text == "NOT"
		}
		r.compile(&v.items[i], isNegated || isNot)
	}
	if v.kind == stringKind && strings.HasPrefix(v.text, patternStart) {
		v.regex = compilePattern(v.text)
		r.patterns = append(r.patterns, Pattern{v.text, v.regex == matchesNothing, isNegated})
	}
}

// sourceOf returns the expression between the quotes, or false if the closing quote is missing.
func sourceOf(text string) (string, bool) {
	return strings.CutSuffix(strings.TrimPrefix(text, patternStart), patternEnd)
}

// compilePattern returns a pattern that matches whole values, or matchesNothing. It compiles the
// source alone too, because one such as "a)|(b" would escape from the anchors.
func compilePattern(text string) *pattern {
	source, isClosed := sourceOf(text)
	if !isClosed {
		return matchesNothing
	}
	anchored := `\A(?:` + source + `)\z`
	cost := 1 + len(source)/16
	if _, err := regexp.Compile(source); err == nil {
		if re, err := regexp.Compile(anchored); err == nil {
			return &pattern{func(text string) (bool, int, bool) { return re.MatchString(text), 0, false }, cost}
		}
	} else if _, err := pcre.Compile(source); err == nil { // fall back to PCRE for look-around and back references
		if re, err := pcre.Compile(anchored); err == nil {
			return &pattern{func(text string) (bool, int, bool) { return re.Try(text, nil) }, 16 * cost}
		}
	}
	return matchesNothing
}

// HasNewMeaning reports whether Testudo before 0.6 and Wazuh before 4.14.10 may match other values
// with a well-formed pattern. They drop its last character, and anchor only its start.
func (p Pattern) HasNewMeaning() bool {
	source, _ := sourceOf(p.Text)
	if !strings.HasSuffix(source, "$") && !strings.HasSuffix(source, ".*") {
		return true
	}
	parsed, err := syntax.Parse(strings.TrimSuffix(source, "$"), syntax.Perl)
	return err != nil || !reachesEnd(parsed)
}

// reachesEnd reports whether each alternative of an expression ends in "$" or ".*".
func reachesEnd(re *syntax.Regexp) bool {
	switch re.Op {
	case syntax.OpEndText:
		return true
	case syntax.OpStar:
		return re.Sub[0].Op == syntax.OpAnyCharNotNL || re.Sub[0].Op == syntax.OpAnyChar
	case syntax.OpConcat, syntax.OpCapture:
		return reachesEnd(re.Sub[len(re.Sub)-1])
	case syntax.OpAlternate:
		return !slices.ContainsFunc(re.Sub, func(alternative *syntax.Regexp) bool { return !reachesEnd(alternative) })
	default:
		return false
	}
}
