package rulexml

import (
	"fmt"
	"strings"
	"unicode"

	"testudo/internal/platform/logging"
)

// Problem is a warning or an error in a decoder or rule file. After a warning the rest
// of the file is still used; an error rejects the whole ruleset.
type Problem struct {
	File         string // "" if the problem isn't in a particular file
	Line         int    // 0 if the problem isn't on a particular line
	Text         string // Wazuh's message word for word, unless OwnText is set
	Advice       string // the cause and the remedy, as whole sentences; "" if Text has them
	Warning      bool
	FailsLogtest bool // a warning that makes logtest reject the ruleset, although a node starts with it
	Unreadable   bool // the file exists but can't be read
	OwnText      bool // Wazuh has no such message, so it is left out of logtest replies
}

// maxMessage is the length in bytes at which a text or advice is cut off. Both may quote the
// file.
const maxMessage = 2048

// tidy cuts off an overlong text or advice, makes the advice one printable line, and returns p.
func (p *Problem) tidy() *Problem {
	p.Text = logging.Shorten(p.Text, maxMessage)
	p.Advice = logging.Shorten(p.Advice, maxMessage)
	p.Advice = strings.Join(strings.FieldsFunc(p.Advice, func(r rune) bool { return !unicode.IsPrint(r) }), " ")
	return p
}

// Message returns the text followed by the advice.
func (p *Problem) Message() string {
	if p.Advice == "" {
		return p.Text
	}
	if strings.HasSuffix(p.Text, ".") {
		return p.Text + " " + p.Advice
	}
	return p.Text + ". " + p.Advice
}

// Error returns the message, prefixed with the file and line if they are known.
func (p *Problem) Error() string {
	switch {
	case p.File == "":
		return p.Message()
	case p.Line == 0:
		return fmt.Sprintf("%s: %s", p.File, p.Message())
	}
	return fmt.Sprintf("%s:%d: %s", p.File, p.Line, p.Message())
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
