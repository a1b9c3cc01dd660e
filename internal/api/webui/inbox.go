package webui

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
)

// This file shows the states of the inbox in the views of alerts. inboxform.go changes them.

const (
	threadTime      = 5 * time.Second
	entriesInThread = 200
	noteInRow       = 160 // characters
)

// setState reads the parameter "state". Like low alerts, closed ones are hidden unless the user searches.
func (f *alertFilter) setState(text string) error {
	switch state := inbox.State(text); {
	case f.Archives:
	case slices.Contains(inbox.States, state):
		f.State = state
		f.values.Set("state", text)
	case text != "":
		return badFilter("The state must be open, taken, closed or all.")
	case f.Text == "" || f.IsInbox:
		f.State = inbox.Open
	}
	if f.State == inbox.Taken && !f.values.Has("since") && f.Until == "" {
		f.Since = inbox.LookBack
	}
	return nil
}

// States returns links to the states of the inbox.
func (f *alertFilter) States() (tabs []tab) {
	names := map[inbox.State]string{inbox.Open: "Open", inbox.Taken: "Taken", inbox.Closed: "Closed", inbox.All: "All"}
	for _, state := range inbox.States {
		value := string(state)
		if state == inbox.Open && f.Text == "" { // so that the next search covers closed alerts too
			value = ""
		}
		tabs = append(tabs, tab{link{names[state], f.With("state", value)}, state == cmp.Or(f.State, inbox.All)})
	}
	return tabs
}

// StateWord returns the adjective for the list's alerts, with a space, or "" if no state hides any.
func (l *alertList) StateWord() string {
	state := l.Filter.State
	if state == "" || state == inbox.All || state == inbox.Open && l.Inbox.Entries == 0 {
		return ""
	}
	return string(state) + " "
}

// FromLevel returns the URL of the view with a lower minimum level. It selects all states, because
// the counts of lower levels do.
func (l *alertList) FromLevel(level string) string {
	if l.StateWord() == "" {
		return l.Filter.With("level", level)
	}
	return l.Filter.With("level", level, "state", string(inbox.All), "since", l.Filter.sinceOrAll())
}

// Excerpt returns the start of a note, for a row.
func (*alertList) Excerpt(text string) string {
	if letters := []rune(text); len(letters) > noteInRow {
		return string(letters[:noteInRow]) + "…"
	}
	return text
}

// groupThread is the data of the template "inbox-thread": the group of an opened alert.
type groupThread struct {
	*alertList                    // of the group alone; nil after a failure
	Group      *alertsearch.Group // nil unless it has a Standing
	History    inbox.History
	Form       *inboxForm // nil if the user can't act
	Failure    string

	Incident        *inboxRow // the alert's open incident in the list beside it; may be nil
	MayHaveIncident bool      // the alert is high, and that list doesn't show incidents
}

// addIncident lets the form close the whole incident of an alert. Closing only a high alert dissolves
// its incident, and the intruder's other steps then look harmless.
func (t *groupThread) addIncident(beside *alertList, a *alertsearch.Row) {
	if t.Form == nil {
		return
	}
	t.MayHaveIncident = beside.Folded == nil && a.Level >= alertsearch.High
	for _, row := range beside.InboxRows() {
		mayClose := len(row.Tickets) > 0 && row.Standing.Open > 0
		if row.IsIncident() && mayClose && row.Has(a) {
			t.Incident = &row
			t.Form.HasRows = true
			return
		}
	}
}

// threadOf returns the group of an alert within a view, whose period it widens to include the alert.
func (h *Handler) threadOf(r *request, view *alertFilter, a *alertsearch.Row) *groupThread {
	t := new(groupThread)
	var reply struct{ Data *inbox.History }
	reply.Data = &t.History
	whose := a.Agent.String()
	if a.Agent == agent.Manager {
		whose = cmp.Or(a.AgentName, whose)
	}
	query := url.Values{"rule_id": {strconv.Itoa(a.Rule)}, "agent": {whose}, "limit": {strconv.Itoa(entriesInThread)}}
	if err := h.get(r, "/alerts/inbox/history?"+query.Encode(), &reply); err != nil {
		t.Failure = "Its state and notes can’t be shown. " + h.explain(err).Text
		return t
	}
	t.History.Gaps = slices.DeleteFunc(t.History.Gaps, func(g inbox.Gap) bool { return !g.Affects(a.Time) })

	f := *view
	f.State = inbox.All
	f.Level = min(f.Level, a.Level)
	if since, _, _ := alertquery.Period(f.Since, f.Until, time.Now()); a.Time.Before(since) {
		f.Since = a.Time.Format(time.RFC3339)
	}
	q := f.selection()
	q.Text = alertquery.All(f.Text, ruleCondition(a.Rule), agentCondition(a))
	q.Groups = 1
	ctx, cancel := context.WithTimeout(r.Context(), threadTime)
	defer cancel()
	found, err := h.cfg.Alerts.Finish(ctx, r.searcher(), q, nil)
	if err != nil || len(found.Groups) == 0 || found.Groups[0].Standing == nil {
		t.Failure = "To see or change its state, use the list of groups."
		return t
	}

	t.alertList = &alertList{Result: found, Filter: &f}
	t.Group = &found.Groups[0]
	t.Form = newInboxForm(r, view.Open(a), view.Here())
	if t.Form != nil {
		t.Form.Tickets = []string{t.Group.Standing.Ticket}
	}
	return t
}
