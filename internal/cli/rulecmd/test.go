package rulecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/analysis/author/ruletest"
	"testudo/internal/analysis/author/workspace"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/platform/screen"
)

// rulesetTestCmd runs the test files of rules and decoders.
type rulesetTestCmd struct {
	rulesetFlags
	Verbose bool `short:"v" help:"Also list the cases that pass."`
}

// testReport is the result of running the ruleset's test files.
type testReport struct {
	OK      bool               `json:"ok"`
	Passed  int                `json:"passed"`
	Failed  int                `json:"failed"`
	Skipped int                `json:"skipped"`
	Errors  []ruletest.Mistake `json:"errors"` // errors in test files, or in a ruleset that doesn't load
	Cases   []ruletest.Result  `json:"cases"`

	rules   *ruleset.Ruleset // nil if the ruleset doesn't load
	verbose bool
}

// Run runs the test files that the paths select, or all test files if no path is given.
func (c *rulesetTestCmd) Run(e *command.Env) error {
	w, cfg, err := c.open()
	if err != nil {
		return err
	}
	files := slices.DeleteFunc(w.Tests, func(name string) bool { return len(c.Paths) > 0 && !w.Selected(name) })
	report, err := runRuleTests(e.Ctx, w, &cfg.Analysis, files)
	if err != nil {
		return err
	}
	if len(report.Cases)+len(report.Errors) == 0 {
		report.Errors = append(report.Errors, ruletest.Mistake{Text: "There are no tests. Write them into NAME.ini beside NAME.xml or NAME.yml."})
	}
	report.OK, report.verbose = report.Failed+len(report.Errors) == 0, c.Verbose
	return c.report(e, report, report.OK)
}

// runRuleTests compiles a ruleset and runs test files with it.
func runRuleTests(ctx context.Context, w *workspace.Workspace, a *config.Analysis, files []string) (*testReport, error) {
	rules, problems, err := w.Source.Compile()
	report := &testReport{rules: rules, Errors: []ruletest.Mistake{}, Cases: []ruletest.Result{}}
	for _, p := range problems {
		if !p.Warning || p.Unreadable {
			report.Errors = append(report.Errors, ruletest.Mistake{File: p.File, Line: p.Line, Text: p.Message()})
		}
	}
	if errors.Is(err, ruleset.ErrRefused) {
		return report, nil
	}
	if err != nil {
		return nil, err
	}
	for _, o := range rules.Sigma.LeftOut { // they don't refuse the ruleset, but a case that expects no match would pass
		if (o.Cause == sigma.BrokenFile || o.Cause == sigma.Mistake) && w.Selected(o.File) {
			report.Errors = append(report.Errors, ruletest.Mistake{File: o.File, Line: o.Line, Text: o.Error()})
		}
	}
	cases, mistakes := ruletest.ReadFiles(files)
	report.Errors = append(report.Errors, mistakes...)
	options := ruletest.Options{Settings: a, NewDatabase: func() ruletest.Database { return new(agenttable.Memory) }}
	if report.Cases, err = ruletest.Run(ctx, rules, options, cases); err != nil {
		return nil, err
	}
	for _, r := range report.Cases {
		switch r.Status {
		case ruletest.Passed:
			report.Passed++
		case ruletest.Failed:
			report.Failed++
		case ruletest.Skipped:
			report.Skipped++
		}
	}
	return report, nil
}

const rulesetRefused = "The ruleset doesn't load, so no test has run. See 'testudo ruleset check'.\n"

func (r *testReport) String() string {
	var b strings.Builder
	for _, c := range r.Cases {
		if c.Status != ruletest.Failed && r.verbose {
			b.WriteString(fileMessage(c.File, c.Line, "["+c.Name+"] "+c.Status))
		}
		for _, f := range c.Failures {
			b.WriteString(fileMessage(c.File, f.Line, fmt.Sprintf("[%s] expected %s, got %s", c.Name, f.Expected, f.Got)))
		}
	}
	for _, m := range r.Errors {
		b.WriteString(fileMessage(m.File, m.Line, m.Text))
	}
	if r.rules == nil {
		return b.String() + rulesetRefused
	}
	fmt.Fprintf(&b, "%s: %d passed, %d failed", screen.Plural(len(r.Cases), "case"), r.Passed, r.Failed)
	if r.Skipped > 0 {
		fmt.Fprintf(&b, ", %d skipped", r.Skipped)
	}
	if len(r.Errors) > 0 {
		b.WriteString("; " + screen.Plural(len(r.Errors), "error"))
	}
	return b.String() + ".\n"
}
