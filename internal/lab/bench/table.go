package bench

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// tableColumns returns columns with the given titles. The argument text is the number of
// leading text columns, which are left-aligned. The remaining columns hold numbers and are
// right-aligned.
func tableColumns(text int, titles ...string) []terminal.Column {
	columns := make([]terminal.Column, len(titles))
	for i, title := range titles {
		columns[i] = terminal.Column{Title: title, Right: i >= text}
	}
	return columns
}

// Table formats the report as a text table of the given width.
func (r *Report) Table(width int) string {
	columns := figureColumns(fmt.Sprintf("%d files of %s, %d workers, %d runs", r.Files, terminal.Size(r.Size), r.Workers, r.Runs))
	row := func(name string, f Figure) []string { return figureRow(name, f, "s") }
	rows := [][]string{
		row("machine's limit (one TCP connection, files written, one sync)", r.Limit),
		row("first sync, from connected to synced", r.FirstSync),
		{"  ratio to the limit", fmt.Sprintf("%.2f", r.Ratio), "", ""},
		row("changed file to a worker", r.Change),
		row("changed file to all workers", r.AllHave),
		row("first sync, CPU of the master", r.Master.SyncCPU),
		row("first sync, CPU of a worker", r.Worker.SyncCPU),
		row("unchanged round, CPU of the master per worker", r.Master.RoundCPU),
		row("unchanged round, CPU of a worker", r.Worker.RoundCPU),
		{"peak memory of the master", terminal.Size(r.Master.PeakRSS), "", ""},
		{"peak memory of a worker", terminal.Size(r.Worker.PeakRSS), "", ""},
	}
	return terminal.Table(columns, rows, width)
}

// Table formats the report as text, with one table for each part of the benchmark.
func (r *AgentReport) Table(width int) string {
	var tables []string
	for _, e := range []struct {
		title  string
		report *ExchangeReport
	}{
		{"all changed, worker to master", r.InfoFull},
		{"keep-alives only, worker to master", r.InfoKeepalive},
		{"all assigned to other groups, master to workers", r.Groups},
	} {
		if e.report != nil {
			tables = append(tables, e.report.table(fmt.Sprintf("%d agents %s (%d)", r.Agents, e.title, e.report.Workers), width))
		}
	}
	if r.Rate != nil {
		tables = append(tables, r.Rate.table(r.Agents, width))
	}
	if r.Queries != nil {
		tables = append(tables, r.Queries.table(width))
	}
	return strings.Join(tables, "\n")
}

func figureColumns(title string) []terminal.Column {
	return tableColumns(1, title, "median", "p99", "samples")
}

func figureRow(name string, f Figure, unit string) []string {
	if f.Samples == 0 {
		return []string{name, "-", "-", "0"}
	}
	return []string{name, fmt.Sprintf("%.3f%s", f.Median, unit), fmt.Sprintf("%.3f%s", f.P99, unit), fmt.Sprint(f.Samples)}
}

func (e *ExchangeReport) table(title string, width int) string {
	return terminal.Table(figureColumns(title), [][]string{
		figureRow("from commit until visible and confirmed", e.Wall, "s"),
		figureRow("the exchange, as the nodes log it", e.Logged, "s"),
		figureRow("CPU of the master", e.MasterCPU, "s"),
		figureRow("CPU of a worker", e.WorkerCPU, "s"),
		{"peak memory of the master, start and first report", terminal.Size(e.FirstMasterPeak), "", ""},
		{"peak memory of a worker, start and first report", terminal.Size(e.FirstWorkerPeak), "", ""},
		{"peak memory of the master, exchanges", terminal.Size(e.MasterPeak), "", ""},
		{"peak memory of a worker, exchanges", terminal.Size(e.WorkerPeak), "", ""},
	}, width)
}

func (r *RateReport) table(agents int, width int) string {
	return terminal.Table(figureColumns(fmt.Sprintf("keep-alives of %d agents for %.0f s", agents, r.Seconds)), [][]string{
		{"keep-alives a second", fmt.Sprintf("%.0f", r.Achieved), "", ""},
		{"  target rate", fmt.Sprintf("%.0f", r.Asked), "", ""},
		figureRow("latency of a keep-alive", r.WriteMS, "ms"),
		figureRow("a concurrent read", r.ReadMS, "ms"),
		{"CPU of the node per second", fmt.Sprintf("%.2fs", r.CPU), "", ""},
		{"peak memory of the node", terminal.Size(r.PeakRSS), "", ""},
	}, width)
}

func (q *QueryReport) table(width int) string {
	rows := make([][]string, 0, len(q.Queries)+2)
	rows = append(rows, []string{"start of the node", fmt.Sprintf("%.1fs", q.Start), "", ""})
	for _, each := range q.Queries {
		rows = append(rows, figureRow(each.Query, each.MS, "ms"))
	}
	rows = append(rows, []string{"peak memory of the node", terminal.Size(q.PeakRSS), "", ""})
	return terminal.Table(figureColumns(fmt.Sprintf("queries of %d agents", q.Agents)), rows, width)
}

// Table formats the report as text tables of the given width.
func (r *DAPIReport) Table(width int) string {
	title := "one connection per call"
	if r.Agents > 0 {
		title = fmt.Sprintf("one connection per call; %d agents", r.Agents)
	}
	text := callTable(title, r.Calls, width)
	if len(r.Frozen) > 0 {
		text += "\n" + callTable(fmt.Sprintf("with %d calls pending to a stopped node", frozenCalls), r.Frozen, width)
	}
	if l := r.Large; l != nil {
		text += "\n" + terminal.Table(tableColumns(1, "one large answer through a worker", ""), [][]string{
			{"bytes", terminal.Size(int64(l.Bytes))},
			{"time", fmt.Sprintf("%.2fs", l.Seconds)},
			{"CPU of master, worker, client", fmt.Sprintf("%.2fs, %.2fs, %.2fs", l.CPU.Master/1e6, l.CPU.Worker/1e6, l.CPU.Client/1e6)},
			{"memory of the master, before and peak", terminal.Size(l.MasterBase) + ", " + terminal.Size(l.MasterPeak)},
			{"memory of the worker, before and peak", terminal.Size(l.WorkerBase) + ", " + terminal.Size(l.WorkerPeak)},
		}, width)
	}
	return text
}

// Table formats the report as text tables.
func (r *APIReport) Table(width int) string {
	title := "over TLS with keep-alive"
	if r.Agents > 0 {
		title += fmt.Sprintf("; %d agents", r.Agents)
	}
	text := callTable(title, r.Calls, width)
	if p := r.Paging; p != nil {
		text += "\n" + terminal.Table(tableColumns(1, fmt.Sprintf("%d clients page through all agents at a worker", p.Clients), ""), [][]string{
			{"pages", fmt.Sprint(p.Pages)},
			{"time", fmt.Sprintf("%.2fs", p.Seconds)},
			{"memory of the master, before and peak", terminal.Size(p.MasterBase) + ", " + terminal.Size(p.MasterPeak)},
			{"memory of a worker, before and peak", terminal.Size(p.WorkerBase) + ", " + terminal.Size(p.WorkerPeak)},
		}, width)
	}
	return text
}

func callTable(title string, calls []CallReport, width int) string {
	columns := append(tableColumns(2, title, "where", "clients", "a second", "median", "p99"), costColumns()...)
	rows := make([][]string, 0, len(calls))
	var failed strings.Builder
	for _, c := range calls {
		if c.Error != "" {
			rows = append(rows, append([]string{c.Call, c.Where, fmt.Sprint(c.Clients), "failed", "", ""}, c.CPU.cells()...))
			fmt.Fprintf(&failed, "%s, %d clients: %q\n", c.Call, c.Clients, c.Error)
			continue
		}
		decimals := 0
		if c.PerSecond < 100 {
			decimals = 1
		}
		rows = append(rows, append([]string{
			c.Call, c.Where, fmt.Sprint(c.Clients), fmt.Sprintf("%.*f", decimals, c.PerSecond),
			fmt.Sprintf("%.2fms", c.MS.Median), fmt.Sprintf("%.2fms", c.MS.P99),
		}, c.CPU.cells()...))
	}
	return terminal.Table(columns, rows, width) + failed.String()
}

// Table formats the report as a text table, followed by the baseline and any failures.
func (r *EnrolReport) Table(width int) string {
	columns := append(tableColumns(1, "enrolment", "agents before", "clients", "a second", "median", "p99", "keys"), costColumns()...)
	rows := make([][]string, 0, len(r.Bare)+len(r.Runs))
	var failed strings.Builder
	for _, run := range slices.Concat(r.Bare, r.Runs) {
		agents := fmt.Sprint(run.Agents)
		if run.Agents < 0 {
			agents = ""
		}
		rows = append(rows, append([]string{
			run.Where, agents, run.load(), fmt.Sprintf("%.0f", run.PerSecond),
			fmt.Sprintf("%.1fms", run.MS.Median), fmt.Sprintf("%.1fms", run.MS.P99), fmt.Sprint(run.Count),
		}, run.CPU.cells()...))
		for _, text := range sorted.Keys(run.Failures) {
			fmt.Fprintf(&failed, "%s, %s: %d times %s\n", run.Where, run.load(), run.Failures[text], text)
		}
	}
	return terminal.Table(columns, rows, width) +
		fmt.Sprintf("Appending and syncing a line takes %.2f ms (p99 %.2f ms) here. \"TLS alone\" has both ends in one process.\n", r.Sync.Median, r.Sync.P99) +
		failed.String()
}

// Table formats the report as a text table of the given width.
func (r *EventReport) Table(width int) string {
	columns := tableColumns(2, fmt.Sprintf("events of %d agents, %s", r.Agents, r.Mix),
		"load", "a second", "lost", "alerts", "CPU an event", "sender", "peak memory", "alert after", "p99")
	rows := make([][]string, 0, len(r.Runs))
	for _, run := range r.Runs {
		load, median, p99 := "full", "", ""
		if run.Half {
			load = "half"
		}
		if run.MS != nil {
			median, p99 = fmt.Sprintf("%.1fms", run.MS.Median), fmt.Sprintf("%.1fms", run.MS.P99)
		}
		rows = append(rows, []string{
			run.Where, load, fmt.Sprintf("%.0f", run.PerSecond), fmt.Sprint(run.Lost),
			fmt.Sprintf("%.0f%%", 100*float64(run.Alerts)/float64(max(run.Sent, 1))),
			fmt.Sprintf("%.1fus", run.CPU), fmt.Sprintf("%.1fus", run.ClientCPU), terminal.Size(run.PeakRSS), median, p99,
		})
	}
	return terminal.Table(columns, rows, width)
}

// Table formats the report as text: one table for the events and one for the idle
// agents.
func (r *LineReport) Table(width int) string {
	events := EventReport{Machine: r.Machine, Mix: r.Mix, Agents: r.Agents, Runs: r.Runs}
	text := events.Table(width)
	if i := r.Idle; i != nil {
		columns := tableColumns(0, "idle agents", "memory each", "CPU a keep-alive", "of one processor", "answered after", "p99")
		text += "\n" + terminal.Table(columns, [][]string{{
			fmt.Sprint(i.Connections), terminal.Size(i.Memory), fmt.Sprintf("%.0fus", i.CPU), fmt.Sprintf("%.1f%%", 100*i.Share),
			fmt.Sprintf("%.1fms", i.Acks.P50), fmt.Sprintf("%.1fms", i.Acks.P99),
		}}, width)
	}
	return text
}

// Table formats the report as a text table of the given width.
func (r *IndexerReport) Table(width int) string {
	rows := make([][]string, len(r.Runs))
	for i, run := range r.Runs {
		rows[i] = []string{
			map[bool]string{false: "plain", true: "compressed"}[run.Compressed], fmt.Sprint(run.Alerts),
			fmt.Sprintf("%.0f", run.PerSecond), fmt.Sprintf("%.1fus", run.CPU), terminal.Size(run.PeakRSS),
		}
	}
	return terminal.Table(tableColumns(1, "backlog", "alerts", "a second", "CPU an alert", "peak memory"), rows, width) +
		fmt.Sprintf("Alerts have %d bytes on average, and each arrived once.\n", r.AlertBytes) +
		fmt.Sprintf("Under a steady load, an alert is acknowledged after %.0f ms (p99 %.0f ms).\n", r.MS.Median, r.MS.P99)
}
