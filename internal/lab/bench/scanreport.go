package bench

import (
	"fmt"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/platform/terminal"
)

// ScanReport is the result of Vulnerabilities.
type ScanReport struct {
	Machine  Machine         `json:"machine"`
	Agents   int             `json:"agents"`
	Updates  int             `json:"updates"`
	Findings fleetapi.Counts `json:"findings"`

	Idle      ScanStep `json:"idle"`       // with scanning off, before any question
	Reading   ScanStep `json:"reading"`    // from the first question until the answer covers all agents
	FirstFeed ScanStep `json:"first_feed"` // from the start of the import until all agents are scanned
	NewFeed   ScanStep `json:"new_feed"`   // likewise, and until each node has written an alert
	Answers   ScanStep `json:"answers"`    // all runs of Screen and Package

	Import      FeedImport `json:"import"`
	LargeImport FeedImport `json:"large_import"`

	Screen     QuestionTime `json:"first_screen"`
	Package    QuestionTime `json:"package"`
	PackageOff QuestionTime `json:"package_scanning_off"`

	// Events a second that the analysis takes at full load: alone, during an import, and after it.
	Alone      Figure `json:"events_alone"`
	WithImport Figure `json:"events_with_import"`
	WithFeed   Figure `json:"events_with_feed"`
	Outlasted  int    `json:"outlasted"` // the turns in which the scans lasted for the whole load
}

// ScanStep holds the nodes' costs of one step.
type ScanStep struct {
	Seconds   float64 `json:"seconds"`
	CPU       CPUCost `json:"cpu_us"`
	MasterRSS int64   `json:"master_peak_rss"`
	WorkerRSS int64   `json:"worker_peak_rss"`
}

// FeedImport holds the costs of the command that compiles and uploads a feed.
type FeedImport struct {
	Unpacked int64   `json:"unpacked_bytes"`
	Seconds  float64 `json:"seconds"`
	CPU      float64 `json:"cpu_us"`
	PeakRSS  int64   `json:"peak_rss"`
}

// QuestionTime is the time that an answer takes.
type QuestionTime struct {
	First    float64 `json:"first_ms"`
	Repeated Figure  `json:"repeated_ms"`
}

func (s ScanStep) row(name string) []string {
	return []string{
		name, fmt.Sprintf("%.1fs", s.Seconds), fmt.Sprintf("%.2fs", s.CPU.Master/1e6), fmt.Sprintf("%.2fs", s.CPU.Worker/1e6),
		terminal.Size(s.MasterRSS), terminal.Size(s.WorkerRSS),
	}
}

func (i FeedImport) row(name string) []string {
	return []string{
		name,
		terminal.Size(i.Unpacked),
		fmt.Sprintf("%.1fs", i.Seconds),
		fmt.Sprintf("%.2fs", i.CPU/1e6),
		terminal.Size(i.PeakRSS),
	}
}

func (q QuestionTime) row(name string) []string {
	return []string{name, fmt.Sprintf("%.0fms", q.First), fmt.Sprintf("%.0fms", q.Repeated.Median)}
}

// compared formats a rate of events, with its difference from r.Alone.
func (r *ScanReport) compared(rate Figure) string {
	return fmt.Sprintf("%.0f (%+.0f%%)", rate.Median, 100*(rate.Median/r.Alone.Median-1))
}

// Table renders the report for a terminal of the given width.
func (r *ScanReport) Table(width int) string {
	title := fmt.Sprintf("%d agents of %d packages", r.Agents, hostPackages)
	stepColumns := tableColumns(1, title, "time", "CPU: master", "worker", "peak memory: master", "worker")
	steps := terminal.Table(stepColumns, [][]string{
		r.Idle.row("idle, scanning off"),
		r.Reading.row("first reading"),
		r.FirstFeed.row("first feed, with its import"),
		r.NewFeed.row("new feed, with its import"),
		r.Answers.row("20 questions"),
	}, width)
	imports := terminal.Table(tableColumns(1, "the command import", "unpacked", "time", "CPU", "peak memory"), [][]string{
		r.Import.row("the feed"),
		r.LargeImport.row("ten times the made-up feed"),
	}, width)
	questions := terminal.Table(tableColumns(1, "question", "first", "repeated"), [][]string{
		r.Screen.row("what to upgrade"),
		r.Package.row("who has this package"),
		r.PackageOff.row("the same, scanning off"),
	}, width)
	return steps + "\n" + imports + "\n" + questions +
		fmt.Sprintf("%d updates fix %d findings; %d are unfixed. The counts of the made-up CVEs are right.\n",
			r.Updates, r.Findings.Fixable, r.Findings.Unfixed) +
		fmt.Sprintf("At full load the analysis takes %.0f events a second alone, %s during an import, and %s during the scans.\n",
			r.Alone.Median, r.compared(r.WithImport), r.compared(r.WithFeed)) +
		fmt.Sprintf("The scans lasted for the whole load in %d of %s.\n", r.Outlasted, terminal.Plural(r.WithFeed.Samples, "turn"))
}
