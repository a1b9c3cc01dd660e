package metrics

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"testudo/internal/platform/status"
)

// LostNodes counts the nodes that should be connected to a master, or try to be, and
// aren't.
type LostNodes struct{ Absent, Undecryptable, Refused int }

// ReadLostNodes publishes the result of read at each scrape. Call it once.
func (s *Set) ReadLostNodes(read func() LostNodes) {
	if s == nil {
		return
	}
	s.Registry.MustRegister(readings[LostNodes]{read: read, series: []reading[LostNodes]{{
		desc: describe("lost_nodes", "Nodes that are not connected to this master, by kind (absent, undecryptable, refused).", "kind"),
		kind: prometheus.GaugeValue,
		collect: func(l *LostNodes, emit emitter) {
			emit(float64(l.Absent), "absent")
			emit(float64(l.Undecryptable), "undecryptable")
			emit(float64(l.Refused), "refused")
		},
	}}})
}

// ReadConditions publishes the conditions on a board. Call it once.
func (s *Set) ReadConditions(board *status.Board) {
	if s == nil {
		return
	}
	s.Registry.MustRegister(readings[[]status.Condition]{read: board.All, series: []reading[[]status.Condition]{{
		desc: describe("condition", "1 for each condition that is up.", "name", "severity"),
		kind: prometheus.GaugeValue,
		collect: func(conditions *[]status.Condition, emit emitter) {
			for _, c := range *conditions {
				emit(1, strings.ToValidUTF8(c.Name, "\uFFFD"), c.Severity.String())
			}
		},
	}}})
}
