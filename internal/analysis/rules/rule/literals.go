package rule

import (
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/match"
)

// chooseLiterals sets Condition.Literals in all rules. A pattern is run only on texts
// that contain one of these fixed strings, so the strings should be rare.
//
// For each pattern it picks the strings that the fewest other patterns require. The
// longest string would be a poor choice: similar rules tend to share their longest
// string, and so do the logs that they examine.
func (l *Loader) chooseLiterals(rules []*Rule) {
	users := make(literalUsers, len(l.patterns))
	for _, c := range l.patterns {
		if c.err == nil {
			users.add(c.pattern)
		}
	}
	for _, r := range rules {
		for i := range r.Conditions {
			if c := &r.Conditions[i]; c.Test == Matches {
				l.setLiterals(c, users.leastShared(c.Pattern))
			}
		}
	}
}

func (l *Loader) setLiterals(c *Condition, texts []string) {
	if l.options.Literal == nil {
		return
	}
	for _, text := range texts {
		c.Literals = append(c.Literals, l.options.Literal(c.Subject, text))
	}
	// An OS_Match pattern without anchors or negation is just a list of substrings.
	c.Decisive = c.Literals != nil && c.Pattern.Language() == match.OSMatch && !strings.ContainsAny(c.Pattern.String(), "!^$")
}

// literalUsers maps each literal to the number of patterns that require it.
type literalUsers map[string]int

// fewUsers is the threshold for leastShared: it treats all literals that at most this many
// patterns require as equally rare.
const fewUsers = 8

func (u literalUsers) add(p *match.Pattern) {
	for _, texts := range p.Needs() {
		for _, text := range texts {
			u[text]++
		}
	}
}

// leastShared picks, from the lists of required strings in p.Needs, the list that the
// fewest other patterns also require. It ignores lists that include a one-character
// string, and returns nil if no list is left.
func (u literalUsers) leastShared(p *match.Pattern) (best []string) {
	fewest := 0
	for _, texts := range p.Needs() {
		if slices.ContainsFunc(texts, func(text string) bool { return len(text) < 2 }) {
			continue // single characters occur in most texts
		}
		users := fewUsers
		for _, text := range texts {
			users = max(users, u[text])
		}
		if best == nil || users < fewest {
			best, fewest = texts, users
		}
	}
	return best
}
