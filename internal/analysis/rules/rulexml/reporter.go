package rulexml

import (
	"errors"
	"fmt"
	"slices"
)

// errRefused signals that a file was rejected. The details are in the recorded problems.
var errRefused = errors.New("refused")

// ErrSkipped signals that a rule or decoder was left out, while its file still loads.
var ErrSkipped = errors.New("skipped")

// Reporter records the problems that a loader finds in one file.
type Reporter struct {
	File string
	Line int // line of the element being read; the loader keeps it up to date

	problems *Problems
	advice   string // see Advise
}

// NewReporter returns a Reporter that appends the problems of a file to problems.
func NewReporter(file string, problems *Problems) Reporter {
	return Reporter{File: file, problems: problems}
}

// Parse parses the file's content like [Read] and records the warnings and the error. It
// returns false if the file is rejected.
func (r *Reporter) Parse(data []byte) (roots []*Element, ok bool) {
	roots, warnings, err := Read(r.File, data)
	*r.problems = append(*r.problems, warnings...)
	if err != nil {
		problem, isProblem := errors.AsType[*Problem](err)
		if !isProblem {
			problem = &Problem{File: r.File, Text: err.Error()}
		}
		*r.problems = append(*r.problems, problem)
	}
	return roots, err == nil
}

// Advise returns a copy of r that adds advice to the first problem that it records.
func (r *Reporter) Advise(format string, args ...any) *Reporter {
	advising := *r
	advising.advice = fmt.Sprintf(format, args...)
	return &advising
}

// At returns a copy of r for the line of parent's first child with one of the names. If there
// is no such child, the line stays.
func (r *Reporter) At(parent *Element, names ...string) *Reporter {
	moved := *r
	if i := slices.IndexFunc(parent.Children, func(e *Element) bool { return slices.ContainsFunc(names, e.Is) }); i >= 0 {
		moved.Line = parent.Children[i].Line
	}
	return &moved
}

// Differs records a warning about something that loads here, but not on a Wazuh node.
func (r *Reporter) Differs(format string, args ...any) {
	r.add(Problem{Text: fmt.Sprintf(format, args...), Warning: true, OwnText: true})
}

// Warn records a warning about a rule or value that is ignored.
func (r *Reporter) Warn(format string, args ...any) {
	r.add(Problem{Text: fmt.Sprintf(format, args...), Warning: true})
}

// Fault records a problem that Wazuh logs as an error but that doesn't stop it from
// starting.
func (r *Reporter) Fault(format string, args ...any) {
	r.add(Problem{Text: fmt.Sprintf(format, args...), Warning: true, FailsLogtest: true})
}

// Skip is like Fault for a rule or decoder that is left out. It returns ErrSkipped.
func (r *Reporter) Skip(kind, text string) error {
	r.Advise("The %s is skipped. %s", kind, r.advice).Fault("%s", text)
	return ErrSkipped
}

// Refuse records Wazuh's messages for a rejected file. It always returns an error.
func (r *Reporter) Refuse(texts ...string) error {
	for _, text := range texts {
		r.add(Problem{Text: text})
	}
	return errRefused
}

// RefuseWithOwnText is like Refuse for cases in which Wazuh has no message.
func (r *Reporter) RefuseWithOwnText(format string, args ...any) error {
	r.add(Problem{Text: fmt.Sprintf(format, args...), OwnText: true})
	return errRefused
}

func (r *Reporter) add(p Problem) {
	p.File, p.Line, p.Advice, r.advice = r.File, r.Line, r.advice, ""
	*r.problems = append(*r.problems, p.tidy())
}
