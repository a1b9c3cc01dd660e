package rulecmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/event"
	"testudo/internal/cli/command"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// maxWarnings is the maximum number of warnings to print. A ruleset whose CDB lists are
// missing produces dozens.
const maxWarnings = 3

func warningsOf(a *logtest.Answer) []string {
	warnings := messages(a, "WARNING: ")
	if x := a.Data.Explanation; x != nil {
		warnings = append(warnings, x.Warnings...)
	}
	return warnings
}

// noteWarnings prints the first warnings about a ruleset, and the number of the others.
func noteWarnings(e *command.Env, warnings []string) {
	for _, warning := range warnings[:min(len(warnings), maxWarnings)] {
		e.Note("WARNING: %s", warning)
	}
	if more := len(warnings) - maxWarnings; more > 0 {
		e.Note("%s; see 'testudo ruleset check'", terminal.Plural(more, "more warning"))
	}
}

// text formats the result for one log line: the matching steps, the decoder with its
// fields, the rules that fired, and the explanation that --rule asks for. If the line
// came from a file, a heading shows its line number.
func (s *logtestSession) text(a *logtest.Answer, line string, number int) string {
	report := &explain.Report{Alert: a.Data.Alert}
	if x := a.Data.Explanation; x != nil && x.Report != nil {
		report = x.Report
	}
	var lines []string
	if number > 1 {
		lines = append(lines, "")
	}
	if number > 0 {
		lines = append(lines, fmt.Sprintf("line %-3d %.160s", number, strings.ReplaceAll(line, "\n", " ")))
	}
	if steps := report.StepLines(s.All); steps != nil {
		lines = append(append(lines, steps...), "")
	}
	lines = slices.Concat(lines, resultLines(a.Data.Output, report), adviceLines(a.Data.Advice), s.sigmaLines(a))
	if report.Rule != nil {
		lines = append(lines, "")
		for _, answer := range report.Rule.Lines() {
			lines = append(lines, s.Hints.Complete(answer))
		}
	}
	return terminal.PrintableLines(lines)
}

func resultLines(out *logtest.Output, report *explain.Report) []string {
	lines := []string{"decoder  " + cmp.Or(out.Decoder.Name, "none")}
	for _, name := range sorted.Keys(out.Data) {
		var value string
		if json.Unmarshal(out.Data[name], &value) != nil {
			value = string(out.Data[name])
		}
		lines = append(lines, "  "+name+": "+value)
	}
	for _, name := range sorted.Keys(report.GeoIP) {
		lines = append(lines, "  "+name+": "+report.GeoIP[name])
	}
	for _, name := range report.GaveUp {
		lines = append(lines, "limit    a pattern of "+name+" gave up and counts as no match; a node adds an alert of rule 12")
	}
	rule := &out.Rule
	explained := report.Predecoding != nil
	if rule.ID == "" {
		lines = append(lines, "rule     none")
	} else {
		lines = append(lines, fmt.Sprintf("rule     %s, level %d: %s", rule.ID, rule.Level, rule.Description))
	}
	if explained {
		lines = append(lines, "why      "+report.Reason)
	}
	if rule.ID == "" {
		return lines
	}
	return append(lines, alertLine(report.Alert, report.AlertReason, report.Reason != "")) // Reason is set only with --explain or --rule
}

func alertLine(alerts bool, reason string, withReason bool) string {
	line := "alert    no"
	if alerts {
		line = "alert    yes"
	}
	if withReason {
		line += ": " + reason
	}
	return line
}

func adviceLines(advice event.Advice) (lines []string) {
	for _, part := range advice.Parts() {
		lines = append(lines, fmt.Sprintf("%-8s %s", part.Key, part.Text))
	}
	return lines
}

// sigmaLines formats each Sigma rule that has matched, and says whether it raises an alert.
func (s *logtestSession) sigmaLines(a *logtest.Answer) (lines []string) {
	for _, m := range a.Data.Sigma {
		lines = append(lines, fmt.Sprintf("sigma    %d, level %d: %s  (%s)", m.ID, m.Level, m.Title, m.Place))
		for _, detail := range [][2]string{{"id", m.UUID}, {"author", m.Author}, {"measured", m.Measured}} {
			if detail[1] != "" {
				lines = append(lines, "  "+detail[0]+": "+detail[1])
			}
		}
		for _, reason := range m.Reasons {
			lines = append(lines, "why      "+reason)
		}
		lines = append(lines, alertLine(m.Alert, m.AlertReason, !m.Alert || s.Explain || s.All))
		lines = append(lines, adviceLines(m.Advice)...)
	}
	return lines
}
