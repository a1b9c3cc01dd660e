package engine

import (
	"strconv"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rule"
)

// matches reports whether a rule matches, and how many of its Conditions held before
// one failed.
func (w *Worker) matches(r *rule.Rule) (held int, matched bool) {
	for i := range r.Conditions {
		if !w.holds(r, &r.Conditions[i]) {
			return i, false
		}
	}
	if r.Counts != nil && (w.postpones() || !w.count(r.Counts)) {
		w.earlier = w.earlier[:0] // on failure, drop all collected logs, including those of a parent rule
		return len(r.Conditions), false
	}
	return len(r.Conditions), r.Scenario == "" || w.completes(r)
}

// holds reports whether the current event meets one condition of a rule.
func (w *Worker) holds(r *rule.Rule, c *rule.Condition) bool {
	e := w.event
	switch c.Test {
	case rule.DecodedAs:
		return e.Decoder != nil && e.Decoder.Name == c.Text || e.Refinement != "" && e.Refinement == c.Text
	case rule.Compiled:
		e.BuildText()
		return c.Check(e)
	case rule.LongerThan:
		return len(w.log()) >= c.Size
	case rule.AtTime:
		return c.Hours.Has(e.Received)
	case rule.OnWeekday:
		return c.Days.Has(e.Received.Weekday())
	case rule.Diff:
		e.BuildText()
		return !w.postpones() && w.isChangedOrFirstSeen(r, c)
	case rule.FirstSeen:
		return !w.postpones() && w.isChangedOrFirstSeen(r, c)
	}
	text, ok := w.text(c.Subject)
	if !ok {
		return false
	}
	switch c.Test {
	case rule.Matches:
		return w.fits(r, c, text) != c.Negate
	case rule.Equals:
		return (text == c.Text) != c.Negate
	case rule.InNetworks:
		return c.Networks.Contains(text) != c.Negate
	}
	return c.InList(text)
}

// fits reports whether text matches the condition's pattern. It avoids running the
// pattern where it can: a text that contains none of the pattern's fixed strings
// (c.Literals) can't match. If c.Decisive is set, a text that contains one of them
// always matches.
func (w *Worker) fits(r *rule.Rule, c *rule.Condition, text string) bool {
	if c.Literals == nil || w.noIndex || !w.isScanned(c.Subject) {
		return w.search(r, c.Pattern, text)
	}
	found := w.literals(c.Subject)
	for _, literal := range c.Literals {
		if found.Has(literal) {
			return c.Decisive || w.search(r, c.Pattern, text)
		}
	}
	return false
}

// search reports whether text matches a pattern of rule r. If the matcher gives up, search
// records that in the event.
func (w *Worker) search(r *rule.Rule, p *match.Pattern, text string) bool {
	q := question{pattern: p, text: text}
	if earlier := w.progress.recall(q); earlier != nil {
		return earlier.holds
	}
	ok, gaveUp := p.Try(text, w.meter)
	w.progress.answers = append(w.progress.answers, result{question: q, holds: ok})
	if gaveUp {
		w.event.BuildText() // the report gives its length
		w.event.NoteGaveUp("rule " + strconv.Itoa(r.ID))
	}
	return ok
}
