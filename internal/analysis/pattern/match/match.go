// Package match implements the pattern languages of decoders and rules. These are OS_Match,
// OS_Regex, PCRE2, the older word search used by if_group, and address lists. It also has a
// Scanner that searches for thousands of literals in one pass.
//
// A Pattern gives exactly the same results as Wazuh, quirks included. It matches bytes,
// not code points.
package match

import (
	"fmt"
	"strings"

	"testudo/internal/analysis/pattern/pcre"
)

// Language is one of the pattern languages that a rule or decoder can name in
// its type attribute.
type Language uint8

// The languages.
const (
	OSMatch Language = iota
	OSRegex
	PCRE2
)

var languageNames = [...]string{OSMatch: "osmatch", OSRegex: "osregex", PCRE2: "pcre2"}

// ParseLanguage parses the value of a type attribute, ignoring case.
func ParseLanguage(name string) (Language, bool) {
	for l, known := range languageNames {
		if strings.EqualFold(name, known) {
			return Language(l), true
		}
	}
	return 0, false
}

// String returns the name that a type attribute uses.
func (l Language) String() string {
	if int(l) < len(languageNames) {
		return languageNames[l]
	}
	return "unknown"
}

// maxPattern is the maximum length of a pattern in bytes.
const maxPattern = pcre.MaxPattern

// ErrTooLong is returned by Compile for patterns of more than 1 MiB.
var ErrTooLong = pcre.ErrTooLong

// Pattern is a compiled pattern. It is safe for concurrent use.
type Pattern struct {
	program  program
	text     string
	needs    [][]string
	language Language
}

// program is a compiled pattern in one of the languages.
type program interface {
	Needs() [][]string
	Match(text string) bool
	End(text string, meter *Meter) (end int, ok bool)
	Find(text string, groups []string, meter *Meter) (end int, found []string, ok bool)
}

// Compile compiles a pattern. An error describes the problem but doesn't quote the
// pattern.
func Compile(language Language, pattern string) (*Pattern, error) {
	if len(pattern) > maxPattern {
		return nil, ErrTooLong
	}
	p := &Pattern{text: pattern, language: language}
	var err error
	switch language {
	case OSMatch:
		p.program = compileOSMatch(pattern)
	case OSRegex:
		p.program, err = compileOSRegex(pattern)
	case PCRE2:
		p.program, err = pcre.Compile(pattern)
	default:
		err = fmt.Errorf("unknown pattern language %d", language)
	}
	if err != nil {
		return nil, err
	}
	p.needs = p.program.Needs()
	return p, nil
}

// GaveUp is the end that End and Find return, with ok == false, if an OS_Regex or PCRE2
// search has reached its limit. The text may or may not match.
const GaveUp = pcre.GaveUp

// Meter adds up the work of searches; see [pcre.Meter]. Every search accepts a nil Meter.
type Meter = pcre.Meter

// Match reports whether the pattern matches text. Only a long search allocates. Use Try
// to learn whether the search gave up.
func (p *Pattern) Match(text string) bool { return p.program.Match(text) }

// Try is like Match, but also reports whether the search gave up. It is faster than End,
// which has to locate the match.
func (p *Pattern) Try(text string, meter *Meter) (matched, gaveUp bool) {
	meter.Add(len(text), 0)
	if r, ok := p.program.(*pcre.Regexp); ok {
		matched, _, gaveUp = r.Try(text, meter)
		return matched, gaveUp
	}
	end, matched := p.program.End(text, meter)
	return matched, end == GaveUp
}

// End matches text without capturing and returns the index of the match's last
// character.
func (p *Pattern) End(text string, meter *Meter) (end int, ok bool) {
	meter.Add(len(text), 0)
	return p.program.End(text, meter)
}

// Find matches text and captures groups. It returns the index of the match's last
// character, and the slice groups with the captured strings appended. If there is no
// match, ok is false and groups is returned unchanged.
//
// For an empty match, end is the index before the match, so it can be -1. OS_Match
// patterns capture nothing, and their end is always the last index of text.
func (p *Pattern) Find(text string, groups []string, meter *Meter) (end int, found []string, ok bool) {
	meter.Add(len(text), 0)
	return p.program.Find(text, groups, meter)
}

// Literals returns a list of lower-case strings such that every matching text contains at
// least one of them, ignoring ASCII case. It returns nil if there is no such list.
func (p *Pattern) Literals() []string {
	if len(p.needs) == 0 {
		return nil
	}
	return p.needs[0]
}

// Needs returns lists of lower-case strings, the most selective list first. Every
// matching text contains at least one string from each list, ignoring ASCII case.
func (p *Pattern) Needs() [][]string { return p.needs }

// Language returns the language that the pattern is written in.
func (p *Pattern) Language() Language { return p.language }

// String returns the pattern as it was given to Compile.
func (p *Pattern) String() string { return p.text }
