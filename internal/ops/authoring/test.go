package authoring

import (
	"context"
	"errors"
	"slices"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/analysis/author/ruletest"
	"testudo/internal/analysis/rules/ruleset"
)

// TestReport is the result of running the ruleset's test files.
type TestReport struct {
	OK      bool               `json:"ok"`
	Passed  int                `json:"passed"`
	Failed  int                `json:"failed"`
	Skipped int                `json:"skipped"`
	Errors  []ruletest.Mistake `json:"errors"` // errors in test files, or in a ruleset that doesn't load
	Cases   []ruletest.Result  `json:"cases"`

	rules *ruleset.Ruleset // nil if the ruleset doesn't load
}

// IsLoaded reports whether the ruleset loads. Otherwise no test has run.
func (r *TestReport) IsLoaded() bool { return r.rules != nil }

// Test runs the test files that the paths select, or all test files if no path was given.
func (s *Ruleset) Test(ctx context.Context) (*TestReport, error) {
	isLeftOut := func(name string) bool { return s.hasPaths && !s.files.Selected(name) }
	files := slices.DeleteFunc(slices.Clone(s.files.Tests), isLeftOut)
	report, err := s.runTests(ctx, files)
	if err != nil {
		return nil, err
	}
	if len(report.Cases)+len(report.Errors) == 0 {
		const text = "There are no tests. Write them into NAME.ini beside NAME.xml or NAME.yml."
		report.Errors = append(report.Errors, ruletest.Mistake{Text: text})
	}
	report.OK = report.Failed+len(report.Errors) == 0
	return report, nil
}

// runTests compiles the ruleset and runs test files with it.
func (s *Ruleset) runTests(ctx context.Context, files []string) (*TestReport, error) {
	rules, problems, err := s.files.Source.Compile()
	report := &TestReport{rules: rules, Errors: []ruletest.Mistake{}, Cases: []ruletest.Result{}}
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
		if isMistake(o.Cause) && s.files.Selected(o.File) {
			report.Errors = append(report.Errors, ruletest.Mistake{File: o.File, Line: o.Line, Text: o.Error()})
		}
	}

	cases, mistakes := ruletest.ReadFiles(files)
	report.Errors = append(report.Errors, mistakes...)
	options := ruletest.Options{
		Settings:    &s.cfg.Analysis,
		NewDatabase: func() ruletest.Database { return new(agenttable.Memory) },
	}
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
