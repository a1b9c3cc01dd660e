package ctl

import (
	"fmt"

	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
)

// StoppedReport returns the report to show for the named node when the local node in dir
// isn't running.
func StoppedReport(dir, name string) []why.Report {
	summary := fmt.Sprintf("No node is running in %s, so the state of %s is unknown.", dir, name)
	return localReport(name, summary, why.Finding{
		Severity: why.Critical, Text: "The local node isn't running.", Code: fault.NotRunning,
		Remedy: "Start it. 'testudo doctor' checks for problems that would prevent that; logs/cluster.log shows why it stopped.",
	})
}

// maxStartErrors is the maximum number of configuration errors in a report.
const maxStartErrors = 5

// StartErrors converts the errors among problems to findings. It skips warnings.
func StartErrors(problems []config.Problem) (findings []why.Finding) {
	for _, p := range problems {
		if p.Severity != config.SeverityError {
			continue
		}
		if len(findings) == maxStartErrors {
			return append(findings, why.Finding{
				Severity: why.Critical,
				Text:     "There are more errors.",
				Remedy:   "'testudo node -t' lists them.",
			})
		}
		findings = append(findings, why.Finding{Severity: why.Critical, Text: "Prevents the start: " + p.String()})
	}
	return findings
}

// SilentReport returns the report to show for the named node when the local node in dir
// accepts our request but doesn't answer it.
func SilentReport(dir, name string) []why.Report {
	summary := fmt.Sprintf("The node in %s doesn't answer, so the state of %s is unknown.", dir, name)
	return localReport(name, summary, why.Finding{
		Severity: why.Critical,
		Text:     "The local node accepts requests but doesn't answer them.",
		Code:     fault.RequestTimeout,
		Remedy:   "'testudo doctor' shows whether it is suspended; also check the machine's load and logs/cluster.log.",
	})
}

// localReport builds a report with a single finding, for use when no node has answered.
func localReport(name, summary string, f why.Finding) []why.Report {
	return []why.Report{{Node: name, ToldBy: "this program", State: why.Unknown, Summary: summary, Findings: []why.Finding{f}}}
}
