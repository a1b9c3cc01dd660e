package report

import (
	"context"
	"slices"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
)

// Row is an incident, or a rule on all its hosts, as in the inbox.
type Row struct{ searchapi.InboxRow }

// IsHigh reports whether the row has a high alert.
func (r Row) IsHigh() bool { return r.Level >= alertsearch.High }

func (r Row) highGroups() (keys []groupKey) {
	for _, s := range r.Steps {
		if s.Level >= alertsearch.High {
			keys = append(keys, newGroupKey(s.Rule, s.AgentID, s.AgentName))
		}
	}
	return keys
}

// Rows is a section with rows of the inbox, the most urgent first.
type Rows struct {
	Table[Row]
	High int // rows with a high alert, even if the table is cut
}

// Incident is a row of the period with a high alert.
type Incident struct {
	Row
	Latest *Action // the period's last action on its high alerts; may be nil
	// HasEnded means that the inbox lists none of its high alerts as open. A problem of the cluster ends
	// that way without a closing.
	HasEnded bool
}

// maxSteps bounds the listed steps of an incident.
const maxSteps = 20

// Course returns the incident's highest steps, in the order of time.
func (in Incident) Course() []searchapi.InboxStep {
	steps := slices.Clone(in.Steps)
	slices.SortStableFunc(steps, func(a, b searchapi.InboxStep) int { return b.Level - a.Level })
	steps = steps[:min(len(steps), maxSteps)]
	slices.SortStableFunc(steps, func(a, b searchapi.InboxStep) int { return a.First.Compare(b.First) })
	return steps
}

// addRows lists the rows of level 7 and up, and returns all that the search has found.
func (c *collector) addRows(ctx context.Context, s *Rows, r searchapi.Request, limit int) (rows []Row) {
	r.Operation = searchapi.Inbox
	r.Query = c.inGroup("")
	r.Limit = alertsearch.MaxFoldedRows
	a := c.search(ctx, &s.Limits, r)
	if a == nil {
		return nil
	}
	for _, found := range a.Rows {
		row := Row{found}
		if row.Level >= alertsearch.Medium {
			rows = append(rows, row)
		}
		if row.IsHigh() {
			s.High++
		}
	}
	s.keep(rows, limit)
	if a.More {
		s.Gaps = append(s.Gaps, "The inbox has more rows than the report can read.")
	}
	return rows
}

// addOpen lists what is open now, however old it is. It needs the incidents.
func (c *collector) addOpen(ctx context.Context) {
	s := &c.Open
	rows := c.addRows(ctx, s, searchapi.Request{State: inbox.Open, Since: bound(time.Time{})}, maxRows)
	if slices.ContainsFunc(rows, func(r Row) bool { return r.Inbox == nil }) {
		s.Gaps = append(s.Gaps, "The states of alerts are unknown, so closed ones may be listed as open.")
	}
	if s.Failure != "" || len(s.Gaps) > 0 {
		return
	}
	isOpen := map[groupKey]bool{}
	for _, r := range rows {
		for _, key := range r.highGroups() {
			isOpen[key] = true
		}
	}
	for i, in := range c.Incidents.Rows {
		c.Incidents.Rows[i].HasEnded = !slices.ContainsFunc(in.highGroups(), func(key groupKey) bool { return isOpen[key] })
	}
}

// addIncidents lists the period's rows, and tells for the high ones what was done. It needs the actions.
func (c *collector) addIncidents(ctx context.Context) {
	rows := c.addRows(ctx, &c.Notable, searchapi.Request{State: inbox.All}, notableRows)
	var incidents []Incident
	for _, row := range rows {
		if row.IsHigh() {
			incidents = append(incidents, Incident{Row: row})
		}
	}
	c.Incidents.Limits = c.Notable.Limits
	c.Incidents.keep(incidents, maxRows)
	for i := range c.Incidents.Rows {
		c.Incidents.Rows[i].claim(c.Actions.all)
	}
}

// claim finds the latest of some actions, which come newest first. An action that concerns nothing
// but the incident gets its title.
func (in *Incident) claim(actions []*Action) {
	steps := map[groupKey][]*searchapi.InboxStep{}
	for i, s := range in.Steps {
		key := newGroupKey(s.Rule, s.AgentID, s.AgentName)
		steps[key] = append(steps[key], &in.Steps[i])
	}
	for _, a := range actions {
		shared, hasHigh := 0, false
		for _, e := range a.entries {
			own := steps[keyOf(e)]
			at := slices.IndexFunc(own, func(s *searchapi.InboxStep) bool { return !s.First.After(e.Last) && !s.Last.Before(e.First) })
			if at >= 0 {
				shared++
				hasHigh = hasHigh || own[at].Level >= alertsearch.High
			}
		}
		if hasHigh && in.Latest == nil {
			in.Latest = a
		}
		if hasHigh && shared == len(a.entries) && in.Kind == alertsearch.IncidentRow {
			a.Title = in.Title
		}
	}
}
