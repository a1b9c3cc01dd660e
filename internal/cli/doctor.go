package cli

import (
	"fmt"
	"strings"
	"unicode"

	"testudo/internal/installation/home"
	"testudo/internal/ops/doctor"
)

// doctorCmd implements "testudo doctor".
type doctorCmd struct {
	homeFlag
	Problems bool `help:"Show problems only."`
	JSON     bool `name:"json" help:"Write JSON."`
}

// The exit code of doctor depends on the most severe finding. It is 0 if there are no
// problems.
const (
	exitWarnings = 1
	exitErrors   = 2
)

// Run checks the node's installation and prints the findings.
func (c *doctorCmd) Run(e *env) error {
	dir, _ := home.Locate(c.Home)
	examine := doctor.Examine
	if isWitness(dir) {
		examine = doctor.ExamineWitness
	}
	report := examine(e.ctx, dir)
	if err := e.ctx.Err(); err != nil {
		return err
	}
	if c.Problems {
		kept := []doctor.Finding{}
		for _, f := range report.Findings {
			if f.Severity != doctor.Fine {
				kept = append(kept, f)
			}
		}
		report.Findings = kept
	}
	var err error
	if c.JSON {
		err = writeJSON(e.out, report)
	} else {
		err = e.print(doctorText(report))
	}
	switch {
	case err != nil:
		return err
	case report.Worst == doctor.Error:
		return codeError(exitErrors)
	case report.Worst == doctor.Warning:
		return codeError(exitWarnings)
	}
	return nil
}

func doctorText(r doctor.Report) string {
	marks := map[doctor.Severity]string{doctor.Fine: "ok", doctor.Warning: " !", doctor.Error: "!!"}
	var b strings.Builder
	count := map[doctor.Severity]int{}
	for _, f := range r.Findings {
		count[f.Severity]++
		fmt.Fprintf(&b, "%s  %-13s  %s\n", marks[f.Severity], f.Check, printable(f.Text))
		if f.Remedy != "" {
			fmt.Fprintf(&b, "%21s%s\n", "to do: ", printable(f.Remedy))
		}
	}
	if r.Worst == doctor.Fine {
		fmt.Fprintf(&b, "%s is fine.\n", r.Home)
		return b.String()
	}
	fmt.Fprintf(&b, "%s: %s, %s.\n", r.Home, plural(count[doctor.Error], "error"), plural(count[doctor.Warning], "warning"))
	return b.String()
}

// printable replaces control characters with '?', so that text can't send escape
// sequences to a terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return '?'
		}
		return r
	}, text)
}
