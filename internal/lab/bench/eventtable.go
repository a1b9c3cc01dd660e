package bench

import (
	"fmt"

	"testudo/internal/platform/screen"
)

// Table lays a report out for people.
func (r *EventReport) Table(width int) string {
	columns := []screen.Column{
		{Title: fmt.Sprintf("events of %d agents, %s", r.Agents, r.Mix)}, {Title: "load"}, {Title: "a second", Right: true},
		{Title: "lost", Right: true}, {Title: "alerts", Right: true}, {Title: "CPU an event", Right: true}, {Title: "sender", Right: true},
		{Title: "peak memory", Right: true}, {Title: "alert after", Right: true}, {Title: "p99", Right: true},
	}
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
			fmt.Sprintf("%.1fus", run.CPU), fmt.Sprintf("%.1fus", run.ClientCPU), screen.Size(run.PeakRSS), median, p99,
		})
	}
	return screen.Table(columns, rows, width)
}
