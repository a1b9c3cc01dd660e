package rulecmd

import (
	"fmt"
	"strings"

	"testudo/internal/analysis/author/ruletest"
	"testudo/internal/cli/command"
	"testudo/internal/ops/authoring"
	"testudo/internal/platform/terminal"
)

// rulesetTestCmd runs the test files of rules and decoders.
type rulesetTestCmd struct {
	rulesetFlags
	Verbose bool `short:"v" help:"Also list the cases that pass."`
}

// Run runs the test files that the paths select, or all test files if no path is given.
func (c *rulesetTestCmd) Run(e *command.Env) error {
	rules, err := c.open()
	if err != nil {
		return err
	}
	report, err := rules.Test(e.Ctx)
	if err != nil {
		return err
	}
	return e.Report(c.JSON, report, c.text(report), report.OK)
}

const rulesetRefused = "The ruleset doesn't load, so no test has run. See 'testudo ruleset check'.\n"

func (c *rulesetTestCmd) text(r *authoring.TestReport) string {
	var b strings.Builder
	for _, result := range r.Cases {
		if result.Status != ruletest.Failed && c.Verbose {
			b.WriteString(authoring.FileMessage(result.File, result.Line, "["+result.Name+"] "+result.Status))
		}
		for _, f := range result.Failures {
			text := fmt.Sprintf("[%s] expected %s, got %s", result.Name, f.Expected, f.Got)
			b.WriteString(authoring.FileMessage(result.File, f.Line, text))
		}
	}
	for _, m := range r.Errors {
		b.WriteString(authoring.FileMessage(m.File, m.Line, m.Text))
	}
	if !r.IsLoaded() {
		return b.String() + rulesetRefused
	}
	fmt.Fprintf(&b, "%s: %d passed, %d failed", terminal.Plural(len(r.Cases), "case"), r.Passed, r.Failed)
	if r.Skipped > 0 {
		fmt.Fprintf(&b, ", %d skipped", r.Skipped)
	}
	if len(r.Errors) > 0 {
		b.WriteString("; " + terminal.Plural(len(r.Errors), "error"))
	}
	return b.String() + ".\n"
}
