package rulecheck

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/platform/lazyregexp"
)

// readsDifferently matches syntax that Go's parser accepts but interprets differently
// from PCRE2.
var readsDifferently = lazyregexp.New(`\\[v0-9x]|\{,|[^ -~]`)

// parsePCRE returns the syntax tree of a pattern, or nil if Go's parser would reject or
// misread it.
func parsePCRE(text string) *syntax.Regexp {
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil || readsDifferently.MatchString(text) {
		return nil
	}
	return tree
}

// maxOutlines limits the size of a [shape], which has one outline (a simplified pattern
// of literal text and wildcards) for each combination of a pattern's alternatives.
const maxOutlines = 64

// outlinePCRE simplifies a regular expression to outlines: one string of literal text,
// anchors and wildcards for each alternative (see [shape]). It also records in s
// whether the expression is case-sensitive.
func (s *shape) outlinePCRE(re *syntax.Regexp) []string {
	if re == nil {
		return []string{gap}
	}
	switch re.Op {
	case syntax.OpEmptyMatch:
		return []string{""}
	case syntax.OpBeginText:
		return []string{textStart}
	case syntax.OpEndText:
		return []string{textEnd}
	case syntax.OpLiteral:
		if slices.ContainsFunc(re.Rune, unicode.IsLetter) {
			folds := re.Flags&syntax.FoldCase != 0
			s.foldsCase, s.caseSensitive = s.foldsCase || folds, s.caseSensitive || !folds
		}
		return []string{strings.ReplaceAll(string(re.Rune), "\n", gap)} // make \n a wildcard, because $ can also match before it
	case syntax.OpCapture, syntax.OpAlternate:
		var all []string
		for _, sub := range re.Sub {
			all = append(all, s.outlinePCRE(sub)...)
		}
		return all
	case syntax.OpConcat:
		all := []string{""}
		for _, sub := range re.Sub {
			all = combine(all, s.outlinePCRE(sub))
		}
		return all
	}
	return []string{gap}
}

// combine returns every concatenation of a string from heads with a string from tails.
// If there would be more than maxOutlines results, it replaces tails with a single
// wildcard (gap).
func combine(heads, tails []string) []string {
	if len(heads)*len(tails) > maxOutlines {
		tails = []string{gap}
	}
	all := make([]string, 0, len(heads)*len(tails))
	for _, head := range heads {
		for _, tail := range tails {
			if strings.Trim(head, marks) == "" && strings.HasPrefix(tail, textStart) && head != "" ||
				strings.HasSuffix(head, textEnd) && tail != "" {
				tail = gap + tail // without this wildcard, a misplaced anchor (as in ^^) would be compared as literal text
			}
			all = append(all, head+tail)
		}
	}
	return all
}

// lookAround matches the start of a look-around group, or any backslash escape.
// isExponential uses it to replace look-arounds and back-references, which Go's parser
// rejects.
var lookAround = lazyregexp.New(`\(\?\\?<?[=!]|\\.`)

// isExponential reports whether a failing search can take exponential time.
func isExponential(text string) bool {
	text = lookAround.ReplaceAllStringFunc(text, func(found string) string {
		switch {
		case found[0] == '(':
			return "(?:"
		case found[1] >= '1' && found[1] <= '9':
			return "_"
		}
		return found
	})
	tree, err := syntax.Parse(strings.ReplaceAll(text, "(?:", "("), syntax.Perl)
	return err == nil && repeatsAmbiguously(tree, false)
}

// repeatsAmbiguously reports whether re has a repeated group that can match the same
// text in either one or two iterations. Such a group only causes backtracking if a
// later part of the pattern can fail. The parameter followed says whether such a part
// comes after re.
func repeatsAmbiguously(re *syntax.Regexp, followed bool) bool {
	endless := re.Op == syntax.OpStar || re.Op == syntax.OpPlus || re.Op == syntax.OpRepeat && re.Max < 0
	if endless && followed && re.Sub[0].Op == syntax.OpCapture {
		body, err := regexp.Compile(`^` + re.Sub[0].String() + `$`)
		for _, text := range samples(re.Sub[0]) {
			if err == nil && text != "" && body.MatchString(text) && body.MatchString(text+text) {
				return true
			}
		}
	}
	for i, sub := range re.Sub {
		if repeatsAmbiguously(sub, followed || re.Op == syntax.OpConcat && slices.ContainsFunc(re.Sub[i+1:], canFail)) {
			return true
		}
	}
	return false
}

func canFail(re *syntax.Regexp) bool { return re.Op != syntax.OpStar && re.Op != syntax.OpQuest }

// samples returns some short texts that a syntax tree is likely to match.
func samples(re *syntax.Regexp) (all []string) {
	switch re.Op {
	case syntax.OpLiteral:
		return []string{string(re.Rune)}
	case syntax.OpCharClass:
		return []string{string(re.Rune[:min(1, len(re.Rune))])}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return []string{"a"}
	case syntax.OpConcat:
		all = []string{""}
		for _, sub := range re.Sub {
			all = combine(all, samples(sub))
		}
		return all
	}
	if !canFail(re) || len(re.Sub) == 0 {
		all = []string{""}
	}
	for _, sub := range re.Sub {
		for _, text := range samples(sub) {
			all = append(all, strings.Repeat(text, max(1, re.Min)))
		}
	}
	return all
}
