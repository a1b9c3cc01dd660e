package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/sigma"
)

// SigmaMatch is a Sigma rule that matches an event, or a correlation that fires.
type SigmaMatch struct {
	ID     int    `json:"id"`
	Level  int    `json:"level"`
	Title  string `json:"title"`
	UUID   string `json:"uuid,omitempty"`
	Author string `json:"author,omitempty"`
	Place

	Advice event.Advice `json:"advice,omitzero"`

	Measured string   `json:"measured,omitempty"` // measured value of a correlation, such as "event_count 3 for User=bob"
	Reasons  []string `json:"reasons,omitempty"`  // why a detection matches, if the steps were asked for

	Alert       bool            `json:"alert"`
	AlertReason string          `json:"alert_reason"`
	Output      json.RawMessage `json:"output,omitempty"` // the alert, if there is one
}

// Logsource is a Sigma logsource as which an event is delivered, with the number of its rules.
type Logsource struct {
	Logsource string `json:"logsource"`
	Rules     int    `json:"rules"`
}

// CloseWindows judges the windows of correlations that end before the given time.
func (x *Explainer) CloseWindows(before time.Time) (matches []SigmaMatch) {
	for _, f := range x.Worker.CloseWindows(before, 0) {
		m := x.sigmaMatch(&f)
		m.Measured += ", at the end of a window"
		matches = append(matches, m)
	}
	return matches
}

func (x *Explainer) sigmaMatch(f *engine.Finding) SigmaMatch {
	r := f.Rule
	m := SigmaMatch{ID: r.ID, Level: r.Level, Title: r.Sigma.Title, UUID: r.Sigma.UUID, Author: r.Sigma.Author, Place: Place{r.File, r.Line}}
	m.Advice = r.Advice()
	if m.Alert, m.AlertReason = x.ruleAlerts(&r.Rule); m.Alert {
		m.Output = x.Render(f.Event, &f.Verdict)
	}
	if r.Correlation != nil {
		added := map[string]string{}
		for _, field := range f.Event.Dynamic {
			added[field.Name] = field.Value
		}
		m.Measured = r.Correlation.Type + " " + added["sigma.measure"]
		if len(r.Correlation.GroupBy) > 0 {
			m.Measured += " for " + added["sigma.group"]
		}
	}
	return m
}

// addSigma applies the Sigma rules to the event.
func (t *inquiry) addSigma(withSteps bool) {
	matcher := t.Worker.Matcher()
	for _, f := range t.Worker.Sigma(t.event) {
		m := t.sigmaMatch(&f)
		if withSteps && f.Rule.Correlation == nil {
			m.Reasons = t.decidingTests(f.Rule, "")
		}
		t.report.Sigma = append(t.report.Sigma, m)
	}
	if !withSteps || matcher == nil {
		return
	}
	t.report.Logsources = []Logsource{}
	for logsource, rules := range matcher.Logsources(t.event) {
		t.report.Logsources = append(t.report.Logsources, Logsource{logsource.String(), rules})
	}
	slices.SortFunc(t.report.Logsources, func(a, b Logsource) int { return cmp.Compare(a.Logsource, b.Logsource) })
}

// decidingTests says why a detection matches the event or doesn't.
func (t *inquiry) decidingTests(r *sigma.Rule, indent string) []string {
	_, reasons := t.Worker.Matcher().Explain(t.event, r)
	for i, reason := range reasons {
		reasons[i] = indent + unescape.Replace(reason)
	}
	return reasons
}

func (t *inquiry) hasFired(r *sigma.Rule) bool {
	return slices.ContainsFunc(t.report.Sigma, func(m SigmaMatch) bool { return m.ID == r.ID })
}

// answerSigma says why the Sigma rule with a number, UUID or name fired or didn't.
func (t *inquiry) answerSigma(reference string) *RuleAnswer {
	r := t.Sigma.Find(reference)
	if r == nil {
		if o := t.Sigma.FindLeftOut(reference); o != nil {
			return &RuleAnswer{Sigma: cmp.Or(o.Title, reference), Place: Place{o.File, o.Line}, Reasons: []string{"it is left out: " + o.Reason}}
		}
		a := &RuleAnswer{Sigma: reference, Reasons: []string{
			"no Sigma rule has this number, id or name; check that its file ends in .yml, is in or below a <rule_dir> of ossec.conf and isn't excluded",
		}}
		for _, o := range t.Sigma.LeftOut {
			if o.Cause == sigma.BrokenFile && len(a.Reasons) <= maxReasons {
				a.Reasons = append(a.Reasons, fmt.Sprintf("it may be in a file that is left out: %s: %s", Place{o.File, o.Line}, o.Reason))
			}
		}
		return a
	}
	a := &RuleAnswer{ID: r.ID, Sigma: r.Sigma.Title, Place: Place{r.File, r.Line}, Fired: t.hasFired(r)}
	if r.Correlation == nil {
		a.Reasons = t.decidingTests(r, "")
	} else {
		a.Reasons = t.counting(r)
	}
	if other := t.Worker.YieldedTo(r); other != nil {
		a.Reasons = append(a.Reasons, fmt.Sprintf("it yields to rule %d, which has matched this event", other.ID))
	}
	return a
}

// counting says what a correlation counts, and what the event has added.
func (t *inquiry) counting(r *sigma.Rule) []string {
	c := r.Correlation
	reasons := []string{threshold(c)}
	for _, input := range c.Inputs {
		result := "didn't fire"
		if t.hasFired(input) {
			result = "fired"
		}
		reasons = append(reasons, fmt.Sprintf("it counts %d %s, which %s", input.ID, quote(input.Sigma.Title), result))
		if input.Correlation == nil {
			reasons = append(reasons, t.decidingTests(input, "  ")...)
		}
	}
	if measure, ok := t.Worker.Measure(t.event, r); ok {
		reasons = append(reasons, fmt.Sprint("so far it has measured ", measure))
	}
	return reasons
}

// threshold says when a correlation fires.
func threshold(c *sigma.Correlation) string {
	limits := make([]string, 0, len(c.Limits))
	for _, l := range c.Limits {
		limits = append(limits, fmt.Sprint(l.Operator, " ", l.Number))
	}
	if c.Extended != "" {
		limits = append(limits, quote(c.Extended))
	}
	needs := fmt.Sprintf("it needs %s %s within %.0f s", c.Type, strings.Join(limits, " and "), c.Span.Seconds())
	if len(c.GroupBy) > 0 {
		needs += ", with the same " + strings.Join(c.GroupBy, ", ")
	}
	if !c.Slides() {
		needs += "; that is judged at the end of the window"
	}
	return needs
}
