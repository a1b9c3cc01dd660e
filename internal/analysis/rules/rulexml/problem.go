package rulexml

import (
	"fmt"
	"strings"
)

// Problem is a warning or an error in a decoder or rule file. After a warning the rest
// of the file is still used; an error rejects the whole ruleset.
type Problem struct {
	File         string // "" if the problem isn't in a particular file
	Line         int    // 0 if the problem isn't on a particular line
	Text         string
	Warning      bool
	FailsLogtest bool // a warning that makes logtest reject the ruleset, although a node starts with it
	Unreadable   bool // the file exists but can't be read
	OwnText      bool // Wazuh has no such message, so it is left out of logtest replies
}

// Error returns the text, prefixed with the file and line if they are known.
func (p *Problem) Error() string {
	switch {
	case p.File == "":
		return p.Text
	case p.Line == 0:
		return fmt.Sprintf("%s: %s", p.File, p.Text)
	}
	return fmt.Sprintf("%s:%d: %s", p.File, p.Line, p.Text)
}

// Problems is a list of problems in the order they were found.
type Problems []*Problem

// Err combines the problems that reject the ruleset into one error. It returns nil if
// there are only warnings.
func (p Problems) Err() error {
	var refused refusal
	for _, problem := range p {
		if !problem.Warning {
			refused = append(refused, problem)
		}
	}
	if len(refused) == 0 {
		return nil
	}
	return refused
}

// refusal is the error for a rejected ruleset.
type refusal []*Problem

func (r refusal) Error() string {
	texts := make([]string, len(r))
	for i, problem := range r {
		texts[i] = problem.Error()
	}
	return strings.Join(texts, "; ")
}

// Unwrap gives errors.As access to the problems.
func (r refusal) Unwrap() []error {
	errs := make([]error, len(r))
	for i, problem := range r {
		errs[i] = problem
	}
	return errs
}
