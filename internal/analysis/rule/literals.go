package rule

import (
	"slices"
	"strings"

	"testudo/internal/analysis/match"
)

// chooseLiterals sets the Literals of all conditions. Of the texts that a pattern
// needs it takes the rarest among all patterns: rules that are made after one
// model have their longest text in common, and so have the logs that they look at.
func (l *Loader) chooseLiterals(rules []*Rule) {
	users := make(literalUsers, len(l.patterns))
	for _, c := range l.patterns {
		if c.err == nil {
			users.add(c.pattern)
		}
	}
	for _, r := range rules {
		for i := range r.Conditions {
			if c := &r.Conditions[i]; c.Test == Fits {
				l.setLiterals(c, users.leastShared(c.Pattern))
			}
		}
	}
}

func (l *Loader) setLiterals(c *Condition, texts []string) {
	number := l.options.Literal
	if c.Subject != Log {
		number = l.options.FieldLiteral
	}
	if number == nil {
		return
	}
	for _, text := range texts {
		c.Literals = append(c.Literals, number(text))
	}
	// Without anchors an OS_Match pattern is a list of texts to contain.
	c.Decisive = c.Literals != nil && c.Pattern.Language() == match.OSMatch && !strings.ContainsAny(c.Pattern.String(), "!^$")
}

// literalUsers counts the patterns that need a literal.
type literalUsers map[string]int

// fewUsers is the number of patterns that may share a literal without harm.
const fewUsers = 8

func (u literalUsers) add(p *match.Pattern) {
	for _, texts := range p.Needs() {
		for _, text := range texts {
			u[text]++
		}
	}
}

// leastShared returns the best list of p.Needs, nil if none is worth looking for.
func (u literalUsers) leastShared(p *match.Pattern) (best []string) {
	fewest := 0
	for _, texts := range p.Needs() {
		if slices.ContainsFunc(texts, func(text string) bool { return len(text) < 2 }) {
			continue // single characters are in most texts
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
