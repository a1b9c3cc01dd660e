package authoring

import (
	"slices"

	"testudo/internal/analysis/author/rulecheck"
)

// CheckOptions select the findings of [Ruleset.Check].
type CheckOptions struct {
	All    bool             // also those in files that aren't selected
	Strict bool             // warnings fail the check too
	Ignore []rulecheck.Name // left out, unless they keep the ruleset from loading
}

// CheckReport holds the findings about the selected files.
type CheckReport struct {
	OK       bool                 `json:"ok"`
	Loads    bool                 `json:"loads"` // a node would load the ruleset: no finding is fatal
	Files    int                  `json:"files"`
	Errors   int                  `json:"errors"`
	Warnings int                  `json:"warnings"`
	Hidden   int                  `json:"hidden"` // number of findings in files that aren't selected
	Findings []*rulecheck.Finding `json:"findings"`
	Notes    []*rulecheck.Finding `json:"notes,omitempty"` // they never fail the check
	Note     string               `json:"note,omitempty"`  // set by the caller if edits in this home don't last
}

// Check checks the whole ruleset, but reports only the findings that concern the selected files.
func (s *Ruleset) Check(o CheckOptions) *CheckReport {
	w := s.files
	selected := func(file string) bool { return o.All || w.Selected(file) }
	report := &CheckReport{Loads: true, Findings: []*rulecheck.Finding{}}
	for _, f := range filesOf(w.Source) {
		if selected(f.Name) {
			report.Files++
		}
	}
	options := rulecheck.Options{RemoteSyslog: len(s.cfg.Remote.Syslog) > 0, Notes: true, Overrides: w.Overrides}
	for _, f := range rulecheck.Check(w.Source, options) {
		switch {
		case slices.Contains(o.Ignore, f.Name) && !f.Fatal:
		case f.Severity == rulecheck.Note:
			if selected(f.File) {
				report.Notes = append(report.Notes, f)
			}
		case f.Concerns(selected):
			report.add(f)
		default:
			report.Hidden++
		}
	}
	report.OK = report.Errors == 0 && (report.Warnings == 0 || !o.Strict)
	return report
}

func (r *CheckReport) add(f *rulecheck.Finding) {
	r.Findings = append(r.Findings, f)
	r.Loads = r.Loads && !f.Fatal
	if f.Severity == rulecheck.Error {
		r.Errors++
	} else {
		r.Warnings++
	}
}
