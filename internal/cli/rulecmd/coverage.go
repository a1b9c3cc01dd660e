package rulecmd

import (
	"fmt"
	"path/filepath"
	"strings"

	"testudo/internal/analysis/author/ruletest"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/platform/screen"
)

// rulesetCoverageCmd lists the rules that have no test.
type rulesetCoverageCmd struct {
	rulesetFlags
	All bool    `help:"Report on all rules, including those in the home's ruleset/ directory and imported Sigma rules."`
	Min float64 `default:"100" placeholder:"PERCENT" help:"Fail if a smaller share of the rules is tested. Default: 100."`
}

// coverageReport is the test coverage of the selected rules.
type coverageReport struct {
	OK          bool               `json:"ok"`
	Rules       int                `json:"rules"`
	Tested      int                `json:"tested"`
	Untested    []untestedRule     `json:"untested"`
	Hidden      int                `json:"hidden"` // untested rules in files that aren't selected
	FailedCases int                `json:"failed_cases"`
	Errors      []ruletest.Mistake `json:"errors"`

	loaded bool
}

type untestedRule struct {
	File        string `json:"file"`
	Line        int    `json:"line"`
	Rule        int    `json:"rule"`
	Level       int    `json:"level"`
	Description string `json:"description"`
	Sigma       string `json:"sigma,omitempty"` // UUID of a Sigma rule
}

// Run reports the selected rules that have no test. It runs all test files, because any
// of them may cover a selected rule.
func (c *rulesetCoverageCmd) Run(e *command.Env) error {
	if c.Min < 0 || c.Min > 100 {
		return command.UsageError{Text: "--min must be from 0 to 100"}
	}
	w, cfg, err := c.open()
	if err != nil {
		return err
	}
	tests, err := runRuleTests(e.Ctx, w, &cfg.Analysis, w.Tests)
	if err != nil {
		return err
	}
	report := &coverageReport{Untested: []untestedRule{}, FailedCases: tests.Failed, Errors: tests.Errors, loaded: tests.rules != nil}
	if report.loaded {
		report.count(tests.rules, tests.Cases, func(file string) bool {
			if name := filepath.Base(file); len(c.Paths) == 0 && (name == filepath.Base(home.ExampleRules) || name == filepath.Base(home.ExampleSigma)) {
				return false // skip the example rules: they are installed without tests, so that users can delete them
			}
			return c.All || w.Selected(file)
		})
		report.OK = len(report.Errors) == 0 && 100*float64(report.Tested) >= c.Min*float64(report.Rules)
	}
	return c.report(e, report, report.OK)
}

func (c *coverageReport) count(rules *ruleset.Ruleset, results []ruletest.Result, selected func(file string) bool) {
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
	add := func(r untestedRule) {
		if selected(r.File) {
			c.Untested = append(c.Untested, r)
		} else {
			c.Hidden++
		}
	}
	for _, r := range ruletest.Untested(rules.Rules, results) {
		add(untestedRule{r.File, r.Line, r.ID, r.Level, r.Description, ""})
	}
	for _, r := range ruletest.UntestedSigma(rules.Sigma, results) {
		add(untestedRule{r.File, r.Line, r.ID, r.Level, r.Description, r.Sigma.UUID})
	}
	c.Tested = c.Rules - len(c.Untested)
}

func (c *coverageReport) String() string {
	var b strings.Builder
	for _, r := range c.Untested {
		b.WriteString(fileMessage(r.File, r.Line, fmt.Sprintf("rule %d has no test (level %d: %s)", r.Rule, r.Level, r.Description)))
	}
	for _, m := range c.Errors {
		b.WriteString(fileMessage(m.File, m.Line, m.Text))
	}
	if !c.loaded {
		return b.String() + rulesetRefused
	}
	fmt.Fprintf(&b, "%d of %s tested", c.Tested, screen.Plural(c.Rules, "rule"))
	if c.Rules > 0 {
		fmt.Fprintf(&b, " (%d%%)", 100*c.Tested/c.Rules)
	}
	b.WriteString(".\n")
	if c.FailedCases > 0 {
		fmt.Fprintf(&b, "Not counted: %s; see 'testudo ruleset test'.\n", screen.Plural(c.FailedCases, "failing case"))
	}
	if c.Hidden > 0 {
		fmt.Fprintf(&b, "Other files have %s; see --all.\n", screen.Plural(c.Hidden, "untested rule"))
	}
	return b.String()
}
