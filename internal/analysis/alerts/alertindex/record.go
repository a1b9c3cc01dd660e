package alertindex

import (
	"strconv"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// Absent stands for the rule or the level of an archived event that has none.
const Absent = -1

// Record holds the fields of an alert or an archived event that have columns.
type Record struct {
	Time        int64 // in milliseconds
	Rule, Level int
	Agent       agent.ID // 0 for a device without an agent, which belongs to the manager
	Name        []byte   // name of the agent or the device

	hasTime, isInvalid bool
}

// Read sets rec to the record in a line, and reports whether the line holds exactly one. It also
// passes every value to visit, which may be nil.
//
// A line that begins within a record is refused, so JSON in a log can't pose as another agent's alert.
func (rec *Record) Read(w *alertquery.Walker, line []byte, visit func(path, value []byte)) bool {
	*rec = Record{Rule: Absent, Level: Absent, Name: rec.Name[:0]}
	isJSON := w.Walk(line, func(path, value []byte) bool {
		rec.note(path, value)
		if visit != nil {
			visit(path, value)
		}
		return true
	})
	return isJSON && rec.hasTime && !rec.isInvalid
}

func (rec *Record) note(path, value []byte) {
	number := func() int {
		n, err := strconv.ParseUint(string(value), 10, 31)
		rec.isInvalid = rec.isInvalid || err != nil // permissions depend on the agent's ID
		return int(n)
	}
	switch string(path) {
	case "timestamp":
		t, err := time.Parse("2006-01-02T15:04:05Z0700", string(value))
		if err != nil {
			t, err = time.Parse(time.RFC3339, string(value))
		}
		rec.Time, rec.hasTime = t.UnixMilli(), err == nil
	case alertquery.RuleID:
		rec.Rule = number()
	case alertquery.RuleLevel:
		rec.Level = number()
	case alertquery.AgentID:
		rec.Agent = agent.ID(number())
	case alertquery.AgentName:
		if len(rec.Name) == 0 {
			rec.Name = append(rec.Name, value...)
		}
	case alertquery.AgentDevice, alertquery.AgentlessHost:
		rec.Name = append(rec.Name[:0], value...)
	}
}
