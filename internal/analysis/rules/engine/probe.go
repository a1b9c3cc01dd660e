package engine

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/installation/layout"
)

// This file finds out whether the user's rules were written for an envelope
// (docs/reference/inputs.md#existing-rules).

// probe is a walk through the rules that neither reads nor changes the engine's state. A rule that
// depends on earlier events counts as matched if its other conditions hold.
type probe struct {
	matched []*rule.Rule // the user's rules that have matched
	claims  []*rule.Rule // the same, without the rules that only group their children
}

func isUserRule(r *rule.Rule) bool {
	return !strings.HasPrefix(r.File, "ruleset/") && !strings.Contains(r.File, "/"+layout.ShippedRulesDir+"/")
}

// probe tries the rules on the event that w has decoded last.
func (w *Worker) probe(e *event.Event) probe {
	if !w.rules.hasUserRules {
		return probe{}
	}
	trace, recorder := w.Trace, w.recorder
	defer func() {
		w.Trace, w.recorder = trace, recorder
		w.prepared, w.probing = nil, nil
	}()
	w.Trace, w.recorder = nil, nil
	w.prepared = new(Prepared)
	w.probing = new(probe)
	w.scanned = true
	w.begin(e)
	w.walk()
	return *w.probing
}

// note records that a rule was tried, and that its first conditions held.
func (p *probe) note(n *node, held int) {
	r := n.rule
	hasFailed := held < len(r.Conditions) && r.Conditions[held].Test != rule.Diff && r.Conditions[held].Test != rule.FirstSeen
	if hasFailed || !isUserRule(r) {
		return
	}
	p.matched = append(p.matched, r)
	if !r.NoAlert && (r.Level > 0 || len(n.children) == 0) {
		p.claims = append(p.claims, r)
	}
}

// unmatched deletes the rules that have matched in p from a list.
func (p probe) unmatched(rules []*rule.Rule) []*rule.Rule {
	return slices.DeleteFunc(rules, func(r *rule.Rule) bool { return slices.Contains(p.matched, r) })
}

// Split returns the texts to analyse in place of an undecoded event that is an array of records,
// and else nil. They are the records, and then the event's own text if NeedsWhole says so.
func (w *Worker) Split(e *event.Event) []string {
	records := unwrap.Records(e.Full)
	if records != nil && w.NeedsWhole(e, records) {
		return append(records, e.Full)
	}
	return records
}

// NeedsWhole reports whether a user's rule or a Sigma rule matches the undecoded event of an array,
// but none of its records.
func (w *Worker) NeedsWhole(array *event.Event, records []string) bool {
	e := *array
	e.Dynamic = nil
	w.decodeLine(&e)
	claims := w.probe(&e).claims
	var matches []sigma.Match
	if w.matcher != nil {
		matches = slices.Clone(w.matcher.Match(&e))
	}
	for _, record := range records {
		if len(claims)+len(matches) == 0 {
			break
		}
		e.SetText(record)
		w.decodeLine(&e)
		claims = w.probe(&e).unmatched(claims)
		if len(matches) == 0 {
			continue
		}
		for _, found := range w.matcher.Match(&e) {
			matches = slices.DeleteFunc(matches, func(m sigma.Match) bool { return m.Rule == found.Rule })
		}
	}
	return len(claims)+len(matches) > 0
}
