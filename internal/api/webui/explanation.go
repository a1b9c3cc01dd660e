package webui

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"testudo/internal/analysis/author/explain"
)

// explanation says why an alert's rule fired: {{template "explanation" .}}.
type explanation struct {
	Warning string // the present ruleset doesn't confirm the alert, or can't be asked
	Instead int    // the rule that now takes the event, or 0
	Basis   string // what the conditions were tested against
	Chain   []explainedRule
}

// explainedRule is a rule on the way to an alert.
type explainedRule struct {
	explain.Link
	Hidden bool // the user may not read the rule, so only its ID is set
}

// State returns the label of a condition's outcome.
func (explainedRule) State(c explain.Check) state {
	return [...]state{
		explain.Met: {good, "Met"}, explain.Historical: {off, "Earlier"}, explain.Unrecorded: {off, "Unknown"}, explain.Unmet: {bad, "Not met"},
	}[c.Outcome]
}

// explainAlert explains a line of alerts.json with the ruleset that this node uses. It never
// returns nil.
func (h *Handler) explainAlert(r *request, alertJSON string) *explanation {
	set := h.loadedRules()
	if set == nil {
		return &explanation{Warning: h.errNoRuleset().Title + " " + h.errNoRuleset().Text}
	}
	c, err := explain.Alert(set, alertJSON)
	if err != nil {
		return &explanation{Warning: "This alert can’t be explained: " + err.Error() + "."}
	}
	if c.Event.ForwardedRule != 0 {
		return &explanation{Basis: "Another manager raised this alert and forwarded it, so no rule was tried here."}
	}
	if c.Chain == nil {
		return &explanation{Warning: fmt.Sprintf("Rule %d is no longer loaded on %s, so its conditions are unknown.", c.Rule.ID, h.cfg.Node)}
	}
	if !r.mayReadRules(c.Chain[len(c.Chain)-1].File) {
		return &explanation{Basis: "You may not see this rule’s conditions. Ask an administrator for a role with the permission " + rulesRead + "."}
	}
	x := &explanation{Warning: disagreement(c), Basis: basis(c, h.cfg.Node)}
	if c.Instead != nil {
		x.Instead = c.Instead.ID
	}
	for _, link := range c.Chain {
		if r.mayReadRules(link.File) {
			x.Chain = append(x.Chain, explainedRule{Link: link})
		} else {
			x.Chain = append(x.Chain, explainedRule{explain.Link{ID: link.ID}, true})
		}
	}
	return x
}

func (h *Handler) errNoRuleset() *problem {
	if h.cfg.Analysis == nil {
		return &problem{http.StatusNotImplemented, "Another program analyses the events of " + h.cfg.Node + ".", "Open this page on a node with Testudo’s own analysis."}
	}
	return &problem{http.StatusServiceUnavailable, h.cfg.Node + " has no ruleset.", "The overview says what to do."}
}

// disagreement says how the present ruleset treats an alert's event differently, or returns "".
func disagreement(c *explain.Cause) string {
	switch {
	case !c.Matches:
		return fmt.Sprintf("With today’s ruleset, this event no longer matches rule %d.", c.Rule.ID)
	case c.Instead == nil:
		return ""
	case c.Instead.Ignore > 0:
		return fmt.Sprintf("Rule %d takes such an event, except for %d s after it has fired. Its parent then raises the alert.", c.Instead.ID, c.Instead.Ignore)
	case c.Instead.Level == 0 || c.Instead.NoLog:
		return fmt.Sprintf("With today’s ruleset, rule %d takes this event instead, and raises no alert.", c.Instead.ID)
	}
	return fmt.Sprintf("With today’s ruleset, rule %d takes this event instead.", c.Instead.ID)
}

// basis describes the data that an explanation was tested against, and its untestable conditions.
func basis(c *explain.Cause, node string) string {
	text := "The alert’s log was decoded and tested again, with the rules that " + node + " uses now."
	if !c.IsReplayable() {
		text = "This alert has no log that can be decoded again. Its fields were tested with the rules that " + node + " uses now."
	} else if now := c.Event.Decoder; now != nil && now.Name != c.Decoder.Name {
		text += fmt.Sprintf(" Its decoder was %s, and is now %s.", cmp.Or(c.Decoder.Name, "none"), now.Name)
	}
	has := func(o explain.Outcome) bool {
		return slices.ContainsFunc(c.Chain, func(l explain.Link) bool {
			return slices.ContainsFunc(l.Checks, func(check explain.Check) bool { return check.Outcome == o })
		})
	}
	if has(explain.Historical) {
		text += " “Earlier” marks a condition on earlier events, which can’t be tested again."
	}
	if has(explain.Unrecorded) {
		text += " “Unknown” marks a value that the alert doesn’t record."
	}
	if c.Sigma != nil && c.Sigma.Correlation != nil {
		text += " It is the last of the events that the correlation counted."
	}
	return text
}
