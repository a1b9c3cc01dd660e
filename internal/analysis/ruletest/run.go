package ruletest

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/engine"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/ruleset"
)

// Result is the outcome of a case.
type Result struct {
	File     string    `json:"file"`
	Line     int       `json:"line"`
	Name     string    `json:"name"`
	Passed   bool      `json:"passed"`
	Failures []Failure `json:"failures,omitempty"`

	// Both are empty unless the case has passed.
	fired   *event.Rule // for the last log
	matched []int       // ids of the rules that the last log went through
}

// Failure is an expectation that a case didn't meet.
type Failure struct {
	Line     int    `json:"line"`
	Expected string `json:"expected"`
	Got      string `json:"got"`
}

// host is the name of the machine in events without one.
const host = "manager"

// ReadFiles parses test files. A file that can't be read is a mistake.
func ReadFiles(paths []string) (cases []Case, mistakes []Mistake) {
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			mistakes = append(mistakes, Mistake{File: path, Text: err.Error()})
			continue
		}
		good, bad := Parse(path, text)
		cases, mistakes = append(cases, good...), append(mistakes, bad...)
	}
	return cases, mistakes
}

// Run runs each case with an engine of its own and returns the results in the order
// of the cases. The options must have no Home.
func Run(ctx context.Context, rules *ruleset.Ruleset, o engine.Options, cases []Case) ([]Result, error) {
	results := make([]Result, len(cases))
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range cases {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			e, err := engine.New(rules, o)
			if err != nil {
				return err
			}
			defer e.Close()
			results[i], err = cases[i].run(e.Worker())
			return err
		})
	}
	return results, group.Wait()
}

func (c *Case) run(w *engine.Worker) (Result, error) {
	var e event.Event
	var v event.Verdict
	var matched []int
	for i, l := range c.logs {
		for n := range l.count {
			if err := e.Parse(l.message(), l.at, host); err != nil {
				return Result{}, fmt.Errorf("%s:%d: %w", c.File, c.Line, err)
			}
			if i == len(c.logs)-1 && n == l.count-1 {
				w.Trace = func(line string) {
					if rest, ok := strings.CutPrefix(line, "*Rule "); ok {
						id, _ := strconv.Atoi(strings.TrimSuffix(rest, " matched"))
						matched = append(matched, id)
					}
				}
			}
			v = w.Process(&e)
		}
	}
	r := Result{File: c.File, Line: c.Line, Name: c.Name, Failures: c.failures(&e, &v)}
	if r.Passed = len(r.Failures) == 0; r.Passed && !c.inverted {
		r.fired, r.matched = v.Rule, matched
	}
	return r, nil
}

// failures compares the last event with the expectations.
func (c *Case) failures(e *event.Event, v *event.Verdict) (failures []Failure) {
	all := make([]string, len(c.expected))
	for i, x := range c.expected {
		met, got := x.check(e, v)
		if v.Dropped && x.key == "rule" {
			got += " (a firewall event without action, protocol, addresses and ports is dropped)"
		}
		if all[i] = got; !met {
			failures = append(failures, Failure{x.line, x.String(), got})
		}
	}
	switch {
	case !c.inverted:
		return failures
	case len(failures) == 0:
		return []Failure{{c.Line, "another result", strings.Join(all, ", ")}}
	}
	return nil
}
