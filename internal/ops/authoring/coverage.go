package authoring

import (
	"context"
	"path/filepath"

	"testudo/internal/analysis/author/ruletest"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/home"
)

// CoverageOptions say which rules [Ruleset.Coverage] counts, and how many need a test.
type CoverageOptions struct {
	All        bool // also the rules in files that aren't selected
	MinPercent float64
}

// CoverageReport is the test coverage of the selected rules.
type CoverageReport struct {
	OK          bool               `json:"ok"`
	Rules       int                `json:"rules"`
	Tested      int                `json:"tested"`
	Untested    []UntestedRule     `json:"untested"`
	Hidden      int                `json:"hidden"` // untested rules in files that aren't selected
	FailedCases int                `json:"failed_cases"`
	Errors      []ruletest.Mistake `json:"errors"`

	IsLoaded bool `json:"-"` // false if the ruleset doesn't load
}

// UntestedRule is a rule that no passing test covers.
type UntestedRule struct {
	File        string `json:"file"`
	Line        int    `json:"line"`
	Rule        int    `json:"rule"`
	Level       int    `json:"level"`
	Description string `json:"description"`
	Sigma       string `json:"sigma,omitempty"` // UUID of a Sigma rule
}

// Coverage finds the selected rules that have no test. It runs all test files, because any of
// them may cover a selected rule.
func (s *Ruleset) Coverage(ctx context.Context, o CoverageOptions) (*CoverageReport, error) {
	tests, err := s.runTests(ctx, s.files.Tests)
	if err != nil {
		return nil, err
	}
	report := &CoverageReport{
		Untested:    []UntestedRule{},
		FailedCases: tests.Failed,
		Errors:      tests.Errors,
		IsLoaded:    tests.IsLoaded(),
	}
	if !report.IsLoaded {
		return report, nil
	}
	report.count(tests.rules, tests.Cases, func(file string) bool {
		if !s.hasPaths && isExample(file) {
			return false
		}
		return o.All || s.files.Selected(file)
	})
	report.OK = len(report.Errors) == 0 && 100*float64(report.Tested) >= o.MinPercent*float64(report.Rules)
	return report, nil
}

// isExample reports whether file has the example rules. They are installed without tests, so that
// users can delete them.
func isExample(file string) bool {
	name := filepath.Base(file)
	return name == filepath.Base(home.ExampleRules) || name == filepath.Base(home.ExampleSigma)
}

func (c *CoverageReport) count(rules *ruleset.Ruleset, results []ruletest.Result, selected func(file string) bool) {
	for _, r := range rules.Rules.Rules {
		if selected(r.File) {
			c.Rules++
		}
	}
	for _, r := range rules.Sigma.Rules {
		if selected(r.File) {
			c.Rules++
		}
	}
	add := func(r UntestedRule) {
		if selected(r.File) {
			c.Untested = append(c.Untested, r)
		} else {
			c.Hidden++
		}
	}
	for _, r := range ruletest.Untested(rules.Rules, results) {
		add(UntestedRule{r.File, r.Line, r.ID, r.Level, r.Description, ""})
	}
	for _, r := range ruletest.UntestedSigma(rules.Sigma, results) {
		add(UntestedRule{r.File, r.Line, r.ID, r.Level, r.Description, r.Sigma.UUID})
	}
	c.Tested = c.Rules - len(c.Untested)
}
