package rulecmd

import (
	"fmt"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/ops/authoring"
	"testudo/internal/platform/terminal"
)

// rulesetCoverageCmd lists the rules that have no test.
type rulesetCoverageCmd struct {
	rulesetFlags
	All bool    `help:"Report on all rules, including those in the home's ruleset/ directory and imported Sigma rules."`
	Min float64 `default:"100" placeholder:"PERCENT" help:"Fail if a smaller share of the rules is tested. Default: 100."`
}

// Run reports the selected rules that have no test.
func (c *rulesetCoverageCmd) Run(e *command.Env) error {
	if c.Min < 0 || c.Min > 100 {
		return command.UsageError{Text: "--min must be from 0 to 100"}
	}
	rules, err := c.open()
	if err != nil {
		return err
	}
	report, err := rules.Coverage(e.Ctx, authoring.CoverageOptions{All: c.All, MinPercent: c.Min})
	if err != nil {
		return err
	}
	return e.Report(c.JSON, report, coverageText(report), report.OK)
}

func coverageText(c *authoring.CoverageReport) string {
	var b strings.Builder
	for _, r := range c.Untested {
		text := fmt.Sprintf("rule %d has no test (level %d: %s)", r.Rule, r.Level, r.Description)
		b.WriteString(authoring.FileMessage(r.File, r.Line, text))
	}
	for _, m := range c.Errors {
		b.WriteString(authoring.FileMessage(m.File, m.Line, m.Text))
	}
	if !c.IsLoaded {
		return b.String() + rulesetRefused
	}
	fmt.Fprintf(&b, "%d of %s tested", c.Tested, terminal.Plural(c.Rules, "rule"))
	if c.Rules > 0 {
		fmt.Fprintf(&b, " (%d%%)", 100*c.Tested/c.Rules)
	}
	b.WriteString(".\n")
	if c.FailedCases > 0 {
		fmt.Fprintf(&b, "Not counted: %s; see 'testudo ruleset test'.\n", terminal.Plural(c.FailedCases, "failing case"))
	}
	if c.Hidden > 0 {
		fmt.Fprintf(&b, "Other files have %s; see --all.\n", terminal.Plural(c.Hidden, "untested rule"))
	}
	return b.String()
}
