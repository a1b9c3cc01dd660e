package rulecmd

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/author/rulecheck"
	"testudo/internal/cli/command"
	"testudo/internal/ops/authoring"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// rulesetCheckCmd finds mistakes in rules and decoders.
type rulesetCheckCmd struct {
	rulesetFlags
	All    bool             `help:"Report on all files, including those in the home's ruleset/ directory and imported Sigma rules."`
	Strict bool             `help:"Fail on warnings too."`
	Ignore []rulecheck.Name `placeholder:"NAME" help:"Ignore the findings with these names."`
}

// Run prints the findings about the selected files.
func (c *rulesetCheckCmd) Run(e *command.Env) error {
	for _, name := range c.Ignore {
		if !slices.Contains(rulecheck.Names(), name) {
			return command.UsageError{Text: fmt.Sprintf("--ignore: no finding is named %q; the names are %s",
				name, rulecheck.Names())}
		}
	}
	rules, err := c.open()
	if err != nil {
		return err
	}
	report := rules.Check(authoring.CheckOptions{All: c.All, Strict: c.Strict, Ignore: c.Ignore})
	report.Note = ctl.EditNote(e.Ctx, rules.Home())
	return e.Report(c.JSON, report, findingsText(report), report.OK)
}

func findingsText(r *authoring.CheckReport) string {
	var b strings.Builder
	for _, f := range slices.Concat(r.Notes, r.Findings) {
		text := fmt.Sprintf("%s: %s [%s]", f.Severity, f.Text, f.Name)
		b.WriteString(authoring.FileMessage(f.File, f.Line, text))
		fmt.Fprintf(&b, "    %s\n", terminal.Printable(f.Advice))
	}
	fmt.Fprintf(&b, "%s checked: %s, %s.\n",
		terminal.Plural(r.Files, "file"), terminal.Plural(r.Errors, "error"), terminal.Plural(r.Warnings, "warning"))
	if !r.Loads {
		b.WriteString("The ruleset doesn't load. Fix these errors and check again: there may be more.\n")
	} else if r.Hidden > 0 {
		fmt.Fprintf(&b, "Other files have %s; see --all.\n", terminal.Plural(r.Hidden, "finding"))
	}
	if r.Note != "" {
		b.WriteString(r.Note + "\n")
	}
	return b.String()
}
