package ruletest

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/engine"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rule"
	"testudo/internal/analysis/ruleset"
)

// Result is the outcome of a case.
type Result struct {
	File     string    `json:"file"`
	Line     int       `json:"line"`
	Name     string    `json:"name"`
	Status   string    `json:"status"`
	Failures []Failure `json:"failures,omitempty"`

	tested []int // ids of the rules that the case covers
}

// The statuses of a result.
const (
	Passed = "passed"
	Failed = "failed"
	// Skipped is the status of a case that must fail (written "log N fail") and that
	// leaves an expected value empty. Wazuh's test runner accepts any result for such a
	// case, so it tests nothing.
	Skipped = "skipped"
)

// Failure is an expectation that a case didn't meet.
type Failure struct {
	Line     int    `json:"line"`
	Expected string `json:"expected"`
	Got      string `json:"got"`
}

// host is the host name given to events that have none.
const host = "manager"

// ReadFiles parses test files. An unreadable file is reported as a Mistake.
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

// Run runs each case with its own engine and returns the results in the same order. The
// option o.Home must be empty.
func Run(ctx context.Context, rules *ruleset.Ruleset, o engine.Options, cases []Case) ([]Result, error) {
	results := make([]Result, len(cases))
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range cases {
		group.Go(func() (err error) {
			if err := ctx.Err(); err != nil {
				return err
			}
			results[i], err = cases[i].run(rules, o)
			return err
		})
	}
	return results, group.Wait()
}

func (c *Case) run(rules *ruleset.Ruleset, o engine.Options) (Result, error) {
	r := Result{File: c.File, Line: c.Line, Name: c.Name, Status: Skipped}
	if c.inverted && slices.ContainsFunc(c.expected, func(x expectation) bool { return x.empty }) {
		return r, nil
	}
	if c.original {
		o.DropFirewall, o.TestSession = false, true
	}
	fresh, err := engine.New(rules, o)
	if err != nil {
		return r, err
	}
	defer fresh.Close()
	w := fresh.Worker()
	e, err := c.feed(w)
	if err != nil {
		return r, fmt.Errorf("%s:%d: %w", c.File, c.Line, err)
	}
	v, steps := w.Explain(e)
	if r.Status, r.Failures = Passed, c.failures(rules.Rules, e, &v); r.Failures != nil {
		r.Status = Failed
	} else if !c.inverted {
		r.tested = testedRules(&v, steps.Roots)
	}
	return r, nil
}

// feed processes all events of the case but the last, and returns that one.
func (c *Case) feed(w *engine.Worker) (last *event.Event, err error) {
	for _, l := range c.logs {
		for range l.count {
			if last != nil {
				w.Process(last)
			}
			last = new(event.Event)
			if err := last.Parse(l.message(), l.at, host); err != nil {
				return nil, err
			}
		}
	}
	return last, nil
}

// failures compares the last event with the expectations.
func (c *Case) failures(tree *rule.Tree, e *event.Event, v *event.Verdict) (failures []Failure) {
	all := make([]string, len(c.expected))
	for i, x := range c.expected {
		met, got := x.check(e, v)
		if v.Dropped && x.key == "rule" {
			got += " (a firewall event without action, protocol, addresses and ports is dropped)"
		}
		isExpected := func(r *rule.Rule) bool { return strconv.Itoa(r.ID) == x.value }
		if !met && x.key == "rule" && x.value != none && !slices.ContainsFunc(tree.Rules, isExpected) {
			got += "; rule " + x.value + " isn't loaded, see 'testudo ruleset check'"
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
