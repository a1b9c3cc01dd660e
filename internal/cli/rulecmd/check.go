package rulecmd

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/author/rulecheck"
	"testudo/internal/cli/command"
	"testudo/internal/platform/screen"
)

// rulesetCheckCmd finds mistakes in rules and decoders.
type rulesetCheckCmd struct {
	rulesetFlags
	All    bool             `help:"Report on all files, including those in the home's ruleset/ directory and imported Sigma rules."`
	Strict bool             `help:"Fail on warnings too."`
	Ignore []rulecheck.Name `placeholder:"NAME" help:"Ignore the findings with these names."`
}

// findingsReport is the output of "testudo ruleset check": the findings about the
// selected files.
type findingsReport struct {
	OK       bool                 `json:"ok"`
	Loads    bool                 `json:"loads"` // a node would load the ruleset: no finding is fatal
	Files    int                  `json:"files"`
	Errors   int                  `json:"errors"`
	Warnings int                  `json:"warnings"`
	Hidden   int                  `json:"hidden"` // number of findings in files that aren't selected
	Findings []*rulecheck.Finding `json:"findings"`
}

// Run checks the whole ruleset, but reports only the findings that concern the selected
// files.
func (c *rulesetCheckCmd) Run(e *command.Env) error {
	for _, name := range c.Ignore {
		if !slices.Contains(rulecheck.Names(), name) {
			return command.UsageError{Text: fmt.Sprintf("--ignore: no finding is named %q; the names are %s", name, rulecheck.Names())}
		}
	}
	w, cfg, err := c.open()
	if err != nil {
		return err
	}
	selected := func(file string) bool { return c.All || w.Selected(file) }
	report := &findingsReport{Loads: true, Findings: []*rulecheck.Finding{}}
	for _, f := range slices.Concat(w.Source.Decoders, w.Source.Lists, w.Source.Rules, w.Source.Sigma) {
		if selected(f.Name) {
			report.Files++
		}
	}
	for _, f := range rulecheck.Check(w.Source, rulecheck.Options{RemoteSyslog: len(cfg.Remote.Syslog) > 0, Overrides: w.Overrides}) {
		switch {
		case slices.Contains(c.Ignore, f.Name) && !f.Fatal:
		case f.Concerns(selected):
			report.add(f)
		default:
			report.Hidden++
		}
	}
	report.OK = report.Errors == 0 && (report.Warnings == 0 || !c.Strict)
	return c.report(e, report, report.OK)
}

func (r *findingsReport) add(f *rulecheck.Finding) {
	r.Findings, r.Loads = append(r.Findings, f), r.Loads && !f.Fatal
	if f.Severity == rulecheck.Error {
		r.Errors++
	} else {
		r.Warnings++
	}
}

func (r *findingsReport) String() string {
	var b strings.Builder
	for _, f := range r.Findings {
		b.WriteString(fileMessage(f.File, f.Line, fmt.Sprintf("%s: %s [%s]", f.Severity, f.Text, f.Name)))
		fmt.Fprintf(&b, "    %s\n", screen.Printable(f.Advice))
	}
	fmt.Fprintf(&b, "%s checked: %s, %s.\n", screen.Plural(r.Files, "file"), screen.Plural(r.Errors, "error"), screen.Plural(r.Warnings, "warning"))
	if !r.Loads {
		b.WriteString("The ruleset doesn't load. Fix these errors and check again: there may be more.\n")
	} else if r.Hidden > 0 {
		fmt.Fprintf(&b, "Other files have %s; see --all.\n", screen.Plural(r.Hidden, "finding"))
	}
	return b.String()
}
