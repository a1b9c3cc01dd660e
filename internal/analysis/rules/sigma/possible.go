package sigma

import (
	"slices"

	"testudo/internal/analysis/event"
)

// Sample is a decoded event that stands for all events of its type. Its fields may have any values,
// except for those that say what the type is.
type Sample struct {
	Event  *event.Event
	IsOpen bool // events of the type may have further fields
}

// typeFields lists the fields that say what an event's type is, by their nameKey.
var typeFields = []string{"eventid", "channel", "eventlog", "provider_name", "type", "_channel", "_program", "_decoder", "_type"}

// Possible returns the detections that can match an event like the sample. A rule may occur repeatedly.
func (m *Matcher) Possible(s Sample) (rules []*Rule) {
	visit := func(g *group) {
		for _, r := range g.rules {
			if m.canBe(true, r.condition, s.IsOpen) {
				rules = append(rules, r)
			}
		}
	}
	m.event, m.inquiry = s.Event, &inquiry{visit: visit}
	defer func() { m.inquiry = nil }()
	m.read()
	return rules
}

// canBe reports whether a condition can have a result for a record like the current one.
func (m *Matcher) canBe(result bool, n *node, isOpen bool) bool {
	switch n.op {
	case opNot:
		return m.canBe(!result, n.children[0], isOpen)
	case opAnd, opOr:
		oneDecides := result == (n.op == opOr)
		for _, child := range n.children {
			if m.canBe(result, child, isOpen) == oneDecides {
				return oneDecides
			}
		}
		return !oneDecides
	}
	isAbsent := n.field != keywordsField && len(m.texts(n.field)) == 0 && !isOpen
	if isAbsent || slices.Contains(typeFields, m.set.names.keys[n.field]) {
		return m.holds(n) == result
	}
	return true
}
