package bench

import (
	"fmt"

	"testudo/internal/platform/screen"
)

// Table lays a report out for people.
func (r *LineReport) Table(width int) string {
	events := EventReport{Machine: r.Machine, Mix: r.Mix, Agents: r.Agents, Runs: r.Runs}
	text := events.Table(width)
	if i := r.Idle; i != nil {
		text += "\n" + screen.Table([]screen.Column{
			{Title: "idle agents", Right: true}, {Title: "memory each", Right: true}, {Title: "CPU a keep-alive", Right: true},
			{Title: "of one processor", Right: true}, {Title: "answered after", Right: true}, {Title: "p99", Right: true},
		}, [][]string{{
			fmt.Sprint(i.Connections), screen.Size(i.Memory), fmt.Sprintf("%.0fus", i.CPU), fmt.Sprintf("%.1f%%", 100*i.Share),
			fmt.Sprintf("%.1fms", i.Acks.P50), fmt.Sprintf("%.1fms", i.Acks.P99),
		}}, width)
	}
	return text
}
