package webui

import (
	"cmp"
	"slices"
	"strings"

	"testudo/internal/api/functions/alertsearch"
)

// maxStepsOfRule is how many different alerts of a rule a timeline lists on each side. The further
// ones share one step for each agent.
const maxStepsOfRule = 25

// side is the place of a step relative to the opened alert.
type side int

const (
	sideBefore side = iota
	sideOpened
	sideUnknown // in the same millisecond, but on another node or in the indexer
	sideAfter
)

// timelineStep is a row of a timeline: alerts of one rule and one agent, all on the same side.
type timelineStep struct {
	alertsearch.Group
	side     side
	IsFolded bool // it holds later alerts that were too many to tell apart
}

// IsOpened reports whether the step is the opened alert.
func (s *timelineStep) IsOpened() bool { return s.side == sideOpened }

// sideOf places an alert relative to the opened one. It compares by time, and
// within a millisecond by the order in the node's files.
func sideOf(a, opened *alertsearch.Row) side {
	at, own := a.Position, opened.Position
	order := a.Time.Compare(opened.Time)
	if order == 0 && (a.Node != opened.Node || at.Document != own.Document) {
		return sideUnknown
	}
	order = cmp.Or(order, cmp.Compare(at.Day, own.Day), cmp.Compare(at.Number, own.Number), cmp.Compare(at.Offset, own.Offset))
	switch {
	case order < 0:
		return sideBefore
	case order > 0:
		return sideAfter
	}
	return sideOpened
}

// arrangeSteps returns the steps in the order in which they began. No group may span the opened
// alert. The rows come newest first, and share a step if they read the same.
func arrangeSteps(opened *alertsearch.Row, groups []alertsearch.Group, rows []alertsearch.Row) []*timelineStep {
	steps := []*timelineStep{{side: sideOpened}}
	steps[0].add(opened)
	for _, g := range groups {
		at := sideOf(&g.Latest, opened)
		steps = append(steps, &timelineStep{Group: g, side: at, IsFolded: at == sideAfter})
	}
	type ruleSide struct {
		rule int
		side side
	}
	type likeness struct {
		ruleSide
		agent   string
		caption alertsearch.Caption
	}
	listed := map[ruleSide]int{}
	alike := map[likeness]*timelineStep{}
	for _, a := range slices.Backward(rows) {
		key := likeness{ruleSide{a.Rule, sideOf(&a, opened)}, agentCondition(&a), a.Caption()}
		if key.side == sideOpened {
			continue
		}
		if strings.HasSuffix(a.Hint, "…") { // shortened hints may differ in the rest
			delete(alike, key)
		}
		isFolded := alike[key] == nil && listed[key.ruleSide] >= maxStepsOfRule
		if isFolded {
			key.caption = alertsearch.Caption{}
		}
		if alike[key] == nil {
			alike[key] = &timelineStep{side: key.side, IsFolded: isFolded}
			steps = append(steps, alike[key])
			listed[key.ruleSide]++
		}
		alike[key].add(&a)
	}
	slices.SortStableFunc(steps, func(a, b *timelineStep) int {
		return cmp.Or(cmp.Compare(a.side, b.side), a.First.Compare(b.First))
	})
	return steps
}

// add appends an alert that is no older than the step's others.
func (s *timelineStep) add(a *alertsearch.Row) {
	if s.Count == 0 {
		s.Group = alertsearch.Group{Rule: a.Rule, Agent: a.Agent, First: a.Time, Caption: a.Caption()}
	}
	s.Count++
	s.Level = max(s.Level, a.Level)
	s.Caption = s.Caption.Common(a.Caption())
	s.Last = a.Time
	s.Latest = *a
}
