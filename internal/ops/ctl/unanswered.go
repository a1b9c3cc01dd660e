package ctl

import (
	"fmt"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

// StoppedReport returns the report to show for the named node when the local node in dir
// isn't running.
func StoppedReport(dir, name string) []health.Report {
	summary := fmt.Sprintf("No node is running in %s, so the state of %s is unknown.", dir, name)
	return localReport(name, summary, health.Finding{
		Severity: health.Critical, Text: "The local node isn't running.", Code: errcode.NotRunning,
		Remedy: "Start it. 'testudo doctor' checks for problems that would prevent that; logs/cluster.log shows why it stopped.",
	})
}

// maxStartErrors is the maximum number of configuration errors in a report.
const maxStartErrors = 5

// StartErrors converts the errors among problems to findings. It skips warnings.
func StartErrors(problems []config.Problem) (findings []health.Finding) {
	for _, p := range problems {
		if p.Severity != config.SeverityError {
			continue
		}
		if len(findings) == maxStartErrors {
			return append(findings, health.Finding{
				Severity: health.Critical,
				Text:     "There are more errors.",
				Remedy:   "'testudo node -t' lists them.",
			})
		}
		findings = append(findings, health.Finding{Severity: health.Critical, Text: "Prevents the start: " + p.String()})
	}
	return findings
}

// SilentReport returns the report to show for the named node when the local node in dir
// accepts our request but doesn't answer it.
func SilentReport(dir, name string) []health.Report {
	summary := fmt.Sprintf("The node in %s doesn't answer, so the state of %s is unknown.", dir, name)
	return localReport(name, summary, health.Finding{
		Severity: health.Critical,
		Text:     "The local node accepts requests but doesn't answer them.",
		Code:     errcode.RequestTimeout,
		Remedy:   "'testudo doctor' shows whether it is suspended; also check the machine's load and logs/cluster.log.",
	})
}

// localReport builds a report with a single finding, for use when no node has answered.
func localReport(name, summary string, f health.Finding) []health.Report {
	return []health.Report{{Node: name, ToldBy: "this program", State: health.Unknown, Summary: summary, Findings: []health.Finding{f}}}
}
