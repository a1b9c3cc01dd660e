package bench

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/terminal"
)

// CompareReport is the result of Compare.
type CompareReport struct {
	Machine     Machine      `json:"machine"`
	SocketQueue string       `json:"max_dgram_qlen,omitempty"`
	Wazuh       string       `json:"wazuh,omitempty"` // its version; empty if Testudo was measured alone
	Agents      int          `json:"agents"`
	Rows        []CompareRow `json:"rows"`
	Weakest     string       `json:"weakest,omitempty"` // the name of the row with the lowest ratio
	Problems    []string     `json:"problems,omitempty"`
}

// CompareRow is the result for one load. The ratios are Wazuh's CPU time divided by Testudo's.
type CompareRow struct {
	Name      string         `json:"name"`
	Title     string         `json:"title"`
	Agents    int            `json:"agents"`
	Events    int            `json:"events"`                      // in each run
	PerSecond float64        `json:"events_per_second,omitempty"` // of the quiet fleet
	HasNight  bool           `json:"has_night"`
	Wazuh     *CompareResult `json:"wazuh,omitempty"`
	Testudo   *CompareResult `json:"testudo"`
	ByDay     float64        `json:"ratio_by_day,omitempty"`
	WithNight float64        `json:"ratio_with_night,omitempty"`
}

// CompareResult is the result of one manager. CPU times and written bytes are for an event, or for
// an idle second. The counts cover the whole day, with its warm-up.
type CompareResult struct {
	Day     float64 `json:"day_us"`   // the median of Runs
	Night   float64 `json:"night_us"` // in addition to Day
	Runs    Samples `json:"runs_us"`
	Seconds Samples `json:"runs_seconds"` // until the rules had seen a run's events

	Written      float64 `json:"day_written_bytes"`   // the mean of the runs, because the kernel counts a page once until it has flushed it
	NightWritten float64 `json:"night_written_bytes"` // in addition to Written
	Memory       int64   `json:"memory_bytes"`        // resident at the end of the last run

	FellBehind bool     `json:"fell_behind,omitempty"` // it didn't keep up with a steady rate
	Faults     []string `json:"faults,omitempty"`      // what its agents have seen go wrong

	Sent     int   `json:"sent"`
	Analysed int   `json:"analysed"`
	Alerts   int   `json:"alerts"`
	Bytes    int64 `json:"bytes"` // size of alerts.json and alerts.log
}

func (r *CompareResult) addRun(us, written float64, took time.Duration) {
	r.Runs = append(r.Runs, us)
	r.Written += (written - r.Written) / float64(len(r.Runs))
	r.Seconds.Add(took)
	r.Day = r.Runs.Median()
}

func (r *CompareResult) total() float64 { return r.Day + r.Night }

func (r *CompareResult) totalWritten() float64 { return r.Written + r.NightWritten }

func (r CompareRow) lowerRatio() float64 { return min(r.ByDay, r.WithNight) }

// add computes a row's ratios, and checks that the managers have done the same work.
func (r *CompareReport) add(row CompareRow) {
	r.check(row.Title, "Testudo", row.Testudo)
	w := row.Wazuh
	t := row.Testudo
	if w != nil {
		r.check(row.Title, "Wazuh", w)
		if w.Alerts != t.Alerts {
			r.Problems = append(r.Problems, fmt.Sprintf("%s: Wazuh raised %d alerts, and Testudo %d.",
				row.Title, w.Alerts, t.Alerts))
		}
		row.ByDay = w.Day / t.Day
		row.WithNight = w.total() / t.total()
		isWeaker := func(other CompareRow) bool { return other.lowerRatio() < row.lowerRatio() }
		if !slices.ContainsFunc(r.Rows, isWeaker) {
			r.Weakest = row.Name
		}
	}
	r.Rows = append(r.Rows, row)
}

func (r *CompareReport) check(title, manager string, result *CompareResult) {
	if result.Analysed != result.Sent {
		r.Problems = append(r.Problems, fmt.Sprintf("%s: %s analysed only %d of %d events.",
			title, manager, result.Analysed, result.Sent))
	}
	for _, fault := range result.Faults {
		r.Problems = append(r.Problems, fmt.Sprintf("%s: %s %s.", title, manager, fault))
	}
}

// OK reports whether the managers have served every agent, analysed every event and raised the same
// number of alerts.
func (r *CompareReport) OK() bool { return len(r.Problems) == 0 }

// Table formats the report as text: the CPU times, the writes and the memory, the runs behind
// them, and the checks.
func (r *CompareReport) Table(width int) string {
	cpuColumns := tableColumns(1, "CPU us an event", "day: Wazuh", "Testudo", "ratio", "with night: Wazuh", "Testudo", "ratio")
	diskColumns := tableColumns(1, "bytes written an event", "with night: Wazuh", "Testudo", "ratio", "MiB: Wazuh", "Testudo")
	if r.Wazuh == "" {
		cpuColumns = tableColumns(1, "CPU us an event", "by day", "with the night")
		diskColumns = tableColumns(1, "bytes written an event", "with the night", "MiB of memory")
	}
	var cpu, disk, runs [][]string
	for _, row := range r.Rows {
		cpu = append(cpu, row.cpuCells(row.Title, 1))
		disk = append(disk, slices.Concat(row.writeCells(row.Title, 1), row.memoryCells()))
		if row.PerSecond > 0 {
			cpu = append(cpu, row.cpuCells("the fleet, ms a second", row.PerSecond/1000))
			disk = append(disk, row.writeCells("the fleet, kB a second", row.PerSecond/1000))
		}
		if row.Wazuh != nil {
			runs = append(runs, row.runCells("Wazuh", row.Wazuh))
		}
		runs = append(runs, row.runCells("Testudo", row.Testudo))
	}
	runColumns := tableColumns(2, "row", "manager", "runs x events", "a run", "us by day", "analysed", "alerts", "files")
	return terminal.Table(cpuColumns, cpu, width) + "\n" +
		terminal.Table(diskColumns, disk, width) + "\n" +
		terminal.Table(runColumns, runs, width) + "\n" +
		strings.Join(r.notes(), "\n") + "\n"
}

// cpuCells returns a line of the table, with the times for an event multiplied by factor.
func (r CompareRow) cpuCells(title string, factor float64) []string {
	day := r.figureCells(func(m *CompareResult) float64 { return m.Day * factor })
	var night []string
	if r.HasNight {
		night = r.figureCells(func(m *CompareResult) float64 { return m.total() * factor })
	}
	return slices.Concat([]string{title}, day, night)
}

// writeCells is like cpuCells for the written bytes.
func (r CompareRow) writeCells(title string, factor float64) []string {
	return append([]string{title}, r.figureCells(func(m *CompareResult) float64 { return m.totalWritten() * factor })...)
}

// figureCells returns a figure of Wazuh and of Testudo and their ratio, or only that of Testudo.
func (r CompareRow) figureCells(figureOf func(*CompareResult) float64) []string {
	ours := figureOf(r.Testudo)
	if r.Wazuh == nil {
		return []string{rounded(ours)}
	}
	theirs := figureOf(r.Wazuh)
	ratio := "-"
	if ours > 0 {
		ratio = rounded(theirs / ours)
	}
	return []string{rounded(theirs), rounded(ours), ratio}
}

func (r CompareRow) memoryCells() (cells []string) {
	for _, m := range []*CompareResult{r.Wazuh, r.Testudo} {
		if m != nil {
			cells = append(cells, fmt.Sprint(m.Memory>>20))
		}
	}
	return cells
}

func (r CompareRow) runCells(manager string, m *CompareResult) []string {
	extremes := []string{rounded(slices.Min(m.Runs)), rounded(slices.Max(m.Runs))}
	cells := []string{
		r.Name,
		manager,
		fmt.Sprintf("%d x %d", len(m.Runs), r.Events),
		rounded(m.Seconds.Median()) + "s",
		strings.Join(slices.Compact(extremes), "-"),
	}
	if r.Events > 0 {
		cells = append(cells, fmt.Sprint(m.Analysed))
	}
	if r.HasNight {
		cells = append(cells, fmt.Sprint(m.Alerts), terminal.Size(m.Bytes))
	}
	return cells
}

func rounded(value float64) string {
	switch {
	case value < 1:
		return fmt.Sprintf("%.2f", value)
	case value < 100:
		return fmt.Sprintf("%.1f", value)
	default:
		return fmt.Sprintf("%.0f", value)
	}
}

// delayNote says what it means that a manager fell behind in this row.
func (r CompareRow) delayNote() string {
	if r.Name == FleetRow {
		return "A manager fell behind the quiet fleet, so its figures are too high. Lower --agents, or use an idle machine."
	}
	return fmt.Sprintf("In the row %q a manager fell behind, so its figure is that of a flood.", r.Title)
}

func (r *CompareReport) notes() []string {
	setting := fmt.Sprintf("%d cores", r.Machine.CPUs)
	if slices.ContainsFunc(r.Rows, func(row CompareRow) bool { return row.Name != FleetRow }) {
		setting += fmt.Sprintf(", %d agents", r.Agents)
	}
	if r.SocketQueue != "" {
		setting += ", net.unix.max_dgram_qlen = " + r.SocketQueue
	}
	notes := []string{setting + "."}
	verdict := "Testudo analysed every event. With --home, Wazuh is measured beside it."
	if r.Wazuh != "" {
		notes = append(notes, "Wazuh "+r.Wazuh+" ran without its API, enrolment, modules and indexer.")
		verdict = "Both analysed every event, and raised the same number of alerts."
	}
	for _, row := range r.Rows {
		if row.Name == FleetRow {
			notes = append(notes, fmt.Sprintf("The quiet fleet has %d agents, which send %s events a second besides their keep-alives.",
				row.Agents, rounded(row.PerSecond)))
		}
		if row.Testudo.FellBehind || row.Wazuh != nil && row.Wazuh.FellBehind {
			notes = append(notes, row.delayNote())
		}
		if row.Name == r.Weakest {
			notes = append(notes, fmt.Sprintf("The weakest row is %q, with a ratio of %s.", row.Title, rounded(row.lowerRatio())))
		}
	}
	if r.OK() {
		return append(notes, verdict)
	}
	return append(notes, r.Problems...)
}
