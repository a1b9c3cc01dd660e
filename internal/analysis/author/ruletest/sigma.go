package ruletest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/sigma"
)

// sigmaKey is the key of an expectation about Sigma rules.
const sigmaKey = "sigma"

// sigmaHints has additions to the message about a value that isn't a number, by key.
var sigmaHints = map[string]string{
	"rule":  "; for a UUID or name, write sigma = ID",
	"level": "; a Sigma rule's level can also be " + strings.Join(sigma.Levels, ", "),
}

func (o *outcome) add(findings []engine.Finding) {
	o.findings = append(o.findings, findings...)
	for _, f := range findings {
		if f.Rule.NoLog {
			o.counted[f.Rule.ID] = true
		}
	}
}

// finding returns the last finding of a rule, or nil.
func (o *outcome) finding(r *sigma.Rule) *engine.Finding {
	for i, f := range slices.Backward(o.findings) {
		if f.Rule == r {
			return &o.findings[i]
		}
	}
	return nil
}

// namesRule reports whether x expects a certain XML or Sigma rule to fire.
func (x expectation) namesRule() bool {
	return (x.key == "rule" || x.key == sigmaKey) && !x.negate && x.value != none
}

// subject returns the event and the verdict that the expectation at an index is about. A level,
// group, description or field belongs to the rule that is expected last before it, or else first
// after it. The verdict is nil if that is a Sigma rule that didn't fire, which is a failure already.
func (c *Case) subject(index int, set *sigma.Set, last *outcome) (*event.Event, *event.Verdict) {
	var named expectation
	for i, x := range c.expected {
		if x.namesRule() && (i < index || named.key == "") {
			named = x
		}
	}
	if key := c.expected[index].key; named.key != sigmaKey || key == "rule" || key == sigmaKey || key == "decoder" {
		return last.event, &last.verdict
	}
	if f := last.finding(set.Find(named.value)); f != nil {
		return f.Event, &f.Verdict
	}
	return nil, nil
}

// checkSigma is check for the key "sigma". An inactive rule fails even with "not", so that a
// misspelt name doesn't pass.
func (x *expectation) checkSigma(set *sigma.Set, last *outcome) (met bool, got string) {
	names := make([]string, 0, len(last.findings))
	for _, f := range last.findings {
		names = append(names, fmt.Sprintf("%s (%s)", cmp.Or(f.Rule.Name, f.Rule.Sigma.UUID, strconv.Itoa(f.Rule.ID)), f.Rule.Sigma.Title))
	}
	got = x.show(cmp.Or(strings.Join(names, ", "), none))
	if x.value == none {
		return (len(names) == 0) != x.negate, got
	}
	r := set.Find(x.value)
	if r == nil {
		if o := set.FindLeftOut(x.value); o != nil {
			return false, fmt.Sprintf("%s; the rule is left out: %s:%d: %s", got, o.File, o.Line, o.Reason)
		}
		return false, got + "; no Sigma rule has this number, id or name, see 'testudo ruleset check'"
	}
	if !x.negate && r.Correlation != nil && !r.Correlation.Slides() {
		got += fmt.Sprintf("; the rule is judged when its window has ended, such as after wait = %.0fs", r.Correlation.Span.Seconds()+1)
	}
	return (last.finding(r) != nil) != x.negate, got
}

// testedSigma returns the numbers of the Sigma rules that a passing case covers.
func (c *Case) testedSigma(set *sigma.Set, last *outcome) (ids []int) {
	var cover func(r *sigma.Rule)
	cover = func(r *sigma.Rule) {
		ids = append(ids, r.ID)
		if r.Correlation == nil {
			return
		}
		for _, input := range r.Correlation.Inputs {
			if last.counted[input.ID] && !slices.Contains(ids, input.ID) {
				cover(input)
			}
		}
	}
	for _, x := range c.expected {
		if x.key == sigmaKey && x.namesRule() {
			cover(set.Find(x.value))
		}
	}
	return ids
}
