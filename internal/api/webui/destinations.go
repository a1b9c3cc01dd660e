package webui

import (
	"slices"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/platform/status"
)

// destinationRow is one node's destination of alerts in a table.
type destinationRow struct {
	forward.Status
	Node  string // "" on the node's own view
	State state
	Age   string // age of the oldest waiting alert; "" if none waits
	Lost  string
}

// destinationRows returns a row for each destination of the nodes that report their state.
func destinationRows(withNode bool, nodes ...clusterview.Node) (rows []destinationRow) {
	for i := range nodes {
		n := &nodes[i]
		if n.Vitals == nil {
			continue
		}
		for _, s := range n.Vitals.Destinations {
			row := destinationRow{Status: s, State: destinationState(n.Vitals, &s), Lost: losses(&s)}
			if withNode {
				row.Node = n.Name
			}
			if s.Behind > 0 {
				row.Age = roughly(time.Duration(s.Behind * float64(time.Second)))
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// losses counts the lost alerts, and the deleted files, whose number of alerts is unknown.
func losses(s *forward.Status) string {
	alerts, files := toInt(s.Failed+s.Skipped+s.Unreadable), count(toInt(s.DeletedFiles), "file", "files")
	switch {
	case s.DeletedFiles == 0:
		return number(alerts)
	case alerts == 0:
		return files
	}
	return number(alerts) + " and " + files
}

// destinationStates labels a destination by its conditions, the most urgent first.
var destinationStates = []struct {
	condition string
	state
}{
	{"alerts-undelivered:", state{bad, "Fails"}}, {"alerts-unread:", state{bad, "Can’t read alerts"}},
	{"alerts-lost:", state{bad, "Has lost alerts"}}, {"alerts-deleted:", state{bad, "Has lost alerts"}},
	{"alerts-expiring:", state{warn, "Far behind"}}, {"alerts-behind:", state{warn, "Far behind"}},
	{"alerts-held:", state{warn, "Hourly limit"}}, {"alerts-reduced:", state{warn, "Reduces alerts"}},
}

func destinationState(v *clusterview.Vitals, s *forward.Status) state {
	for _, known := range destinationStates {
		if slices.ContainsFunc(v.Conditions, func(c status.Condition) bool { return c.Name == known.condition+s.Name }) {
			return known.state
		}
	}
	if s.Delivered == 0 {
		return state{off, "Nothing sent yet"}
	}
	return state{good, "Works"}
}
