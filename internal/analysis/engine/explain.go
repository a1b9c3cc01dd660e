package engine

import (
	"slices"

	"testudo/internal/analysis/decoder"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rule"
)

// Explanation is the way of one event through decoders and rules.
type Explanation struct {
	Decoders []decoder.Step
	Category string  // of the roots that saw the event
	Roots    []*Step // the roots that were tried, in order
	Winner   *Step   // nil if no rule fired, and for forwarded alerts
}

// Step is a rule that was tried at one place of the tree.
type Step struct {
	Node    *rule.Node
	Parent  *Step // nil for a root
	Matched bool
	Held    int // conditions that held; the next one failed, or the count if there is no next one
	Counted int // events that a frequency rule found, this one included; 0 if a same_ field is missing

	// Children are the steps of the first Node.Children. The others weren't tried.
	Children []*Step
}

// recorder builds an Explanation while the rules are tried.
type recorder struct {
	Explanation
	last *Step // the last rule that matched
}

// Explain is Process with a record of its steps. It tries the rules without the
// indexes, which takes longer and gives the same verdict.
func (w *Worker) Explain(e *event.Event) (v event.Verdict, x *Explanation) {
	r, plain := new(recorder), w.plain
	w.recorder, w.plain = r, true
	r.Decoders = w.decoders.Explain(e, func() { v = w.Process(e) })
	w.recorder, w.plain = nil, plain
	if !v.Dropped {
		r.Category = w.category()
	}
	return v, &r.Explanation
}

// record adds the result of matches. The walk is depth first and leaves out no
// child, so the rule is the next child of the nearest step that has one left.
func (w *Worker) record(r *rule.Rule, held int, matched bool) {
	x := w.recorder
	parent := x.last
	for parent != nil && len(parent.Children) == len(parent.Node.Children) {
		parent = parent.Parent
	}
	s := &Step{Parent: parent, Matched: matched, Held: held}
	if parent == nil {
		roots := w.rules.tree.Roots
		s.Node = roots[slices.IndexFunc(roots, func(n *rule.Node) bool { return n.Rule == r })]
		x.Roots = append(x.Roots, s)
	} else {
		s.Node = parent.Node.Children[len(parent.Children)]
		parent.Children = append(parent.Children, s)
	}
	if r.Counts != nil && held == len(r.Conditions) {
		s.Counted = w.counter.seen
	}
	if matched {
		x.last = s
		if !r.NoAlert {
			x.Winner = s
		}
	}
}

// Value returns a text of the last event as conditions see it, and whether it is
// present.
func (w *Worker) Value(s rule.Subject) (string, bool) { return w.text(s) }

// Unmet returns the conditions of a rule that the last event doesn't meet. It
// leaves out check_diff and if_fts, because testing them changes later verdicts.
func (w *Worker) Unmet(r *rule.Rule) (unmet []*rule.Condition) {
	for i := range r.Conditions {
		if c := &r.Conditions[i]; c.Test != rule.Diff && c.Test != rule.FirstSeen && !w.holds(r, c) {
			unmet = append(unmet, c)
		}
	}
	return unmet
}

// NodeDrops returns whether Options.DropFirewall would drop a decoded event.
func NodeDrops(e *event.Event) bool { return !isWholeFirewallEvent(e) }
