package ctl

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/spelling"
	"testudo/internal/platform/terminal"
)

// WhyText formats reports and their findings as text, with times relative to now.
func WhyText(reports []health.Report, now time.Time) string {
	var b strings.Builder
	for i, r := range reports {
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s (%s says)\n", printable(r.Summary), printable(r.ToldBy))
		for _, f := range r.Findings {
			writeFinding(&b, f, now)
		}
		if len(r.Known) > 0 {
			fmt.Fprintf(&b, "Known nodes: %s\n", printable(strings.Join(r.Known, ", ")+spelling.Suggest(r.Node, r.Known)))
		}
	}
	return b.String()
}

// OthersText lists the problems of the connected nodes other than self, or returns "".
func OthersText(reports []health.Report, self string) string {
	problems := asFindings(health.Assess(reports).Problems)
	problems = slices.DeleteFunc(problems, func(f health.Finding) bool { return f.Node == self || f.Kind != "" || f.Election })
	if len(problems) == 0 {
		return ""
	}
	return "\nOther nodes have problems; 'testudo doctor NODE' shows the remedies.\n" + ProblemsText(problems)
}

func mark(f health.Finding) string {
	return map[health.Severity]string{health.Critical: "!!", health.Warning: " !"}[f.Severity]
}

func writeFinding(b *strings.Builder, f health.Finding, now time.Time) {
	fmt.Fprintf(b, "%2s %s\n", mark(f), printable(f.Text))
	if f.Since != nil {
		fmt.Fprintf(b, "     since:     %s\n", formatMoment(now, *f.Since))
	}
	if f.Code != 0 {
		fmt.Fprintf(b, "     error:     %d, %s\n", f.Code, f.Code.Text())
	}
	if f.Waits != "" {
		fmt.Fprintf(b, "     waits for: %s\n", printable(f.Waits))
	}
	if f.Remedy != "" {
		fmt.Fprintf(b, "     to do:     %s\n", printable(f.Remedy))
	}
}

// StatesTable formats reports as a table that shows each node's state and worst
// finding.
func StatesTable(reports []health.Report, now time.Time, width int) string {
	rows := make([][]string, 0, len(reports))
	for _, r := range reports {
		since := "-"
		worst := ""
		if r.Since != nil {
			since = Ago(now, *r.Since)
		}
		if len(r.Findings) > 0 && r.Findings[0].Severity != health.Note {
			worst = r.Findings[0].Text
		}
		rows = append(rows, []string{r.Node, string(r.State), since, r.ToldBy, worst})
	}
	return terminal.Table([]terminal.Column{
		{Title: "node"},
		{Title: "state"},
		{Title: "for", Right: true},
		{Title: "told by"},
		{Title: "what is wrong"},
	}, rows, width)
}
