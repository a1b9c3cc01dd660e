package webui

import (
	"slices"
	"time"

	"testudo/internal/api/functions/alertsearch"
)

// maxInvolvedRows bounds the rows that are compared with the incidents.
const maxInvolvedRows = 50

// involvement holds the open rows of the inbox that involve an entity: {{template "involvement" .}}.
type involvement struct {
	Incidents *alertList // whole, so that one click closes one; may be nil
	Others    *alertList // only the entity's alerts; may be nil
	More      string     // the URL of all rows, if Others lacks some
	IsUnknown bool       // some alerts weren't searched
	Resume    string     // the URL that continues an unfinished search; otherwise empty
	Did       string     // confirms the action that has led here
}

// IsEmpty reports whether no row was found.
func (v *involvement) IsEmpty() bool { return v.Incidents == nil && v.Others == nil }

// involvementOf finds the open rows of an activity's entity, of any age.
func (h *Handler) involvementOf(r *request, a *activity) *involvement {
	v := &involvement{Did: confirmation(r), IsUnknown: !a.Alerts.Complete()}
	hasAllCounts := len(a.params) == 0 && a.Alerts.Done
	if hasAllCounts && a.Alerts.Counts.Medium+a.Alerts.Counts.High == 0 {
		return v
	}
	deadline := time.Now().Add(searchWait)
	search := func(query string, level, limit int) *alertList {
		for {
			list := h.openRowsFor(r, query, level, limit)
			if list == nil || list.Done || time.Now().After(deadline) {
				v.noteLacks(r, list)
				return list
			}
		}
	}
	own := search(a.condition, alertsearch.Medium, maxInvolvedRows)
	if own == nil || own.Folded == nil || len(own.Folded.Rows) == 0 {
		return v
	}
	rows := own.Folded.Rows
	if all := search("", alertsearch.High, 0); all != nil && all.Folded != nil {
		var incidents []alertsearch.InboxRow
		incidents, rows = splitByIncidents(rows, all.Folded.Rows)
		v.Incidents = all.withRows(incidents)
	}
	if len(rows) > rowsInCard || own.Folded.More {
		v.More = own.Filter.Here()
	}
	v.Others = own.withRows(rows[:min(len(rows), rowsInCard)])
	return v
}

// noteLacks marks v as incomplete if the search of a list has failed, has gaps or isn't done. list may be nil.
func (v *involvement) noteLacks(r *request, list *alertList) {
	if list == nil || !list.Complete() {
		v.IsUnknown = true
	}
	if list != nil && !list.Done {
		v.Resume = address(r.URL.EscapedPath(), r.URL.Query(), "did", "")
	}
}

// splitByIncidents returns the incidents among all that share alerts with an entity's own rows, and the own
// rows that have further alerts.
func splitByIncidents(own, all []alertsearch.InboxRow) (incidents, rest []alertsearch.InboxRow) {
	var ownSteps, covered []alertsearch.Step
	for i := range own {
		ownSteps = append(ownSteps, own[i].Steps...)
	}
	isShared := func(s alertsearch.Step) bool {
		return slices.ContainsFunc(ownSteps, func(o alertsearch.Step) bool {
			return isSameGroup(&s, &o) && (spans(&s, o.First) || spans(&s, o.Last))
		})
	}
	for i := range all {
		if all[i].Kind == alertsearch.IncidentRow && slices.ContainsFunc(all[i].Steps, isShared) {
			incidents = append(incidents, all[i])
			covered = append(covered, all[i].Steps...)
		}
	}
	isUncovered := func(o alertsearch.Step) bool {
		return !slices.ContainsFunc(covered, func(s alertsearch.Step) bool {
			return isSameGroup(&s, &o) && spans(&s, o.First) && spans(&s, o.Last)
		})
	}
	for i := range own {
		if slices.ContainsFunc(own[i].Steps, isUncovered) {
			rest = append(rest, own[i])
		}
	}
	return incidents, rest
}

func isSameGroup(a, b *alertsearch.Step) bool {
	return a.Rule == b.Rule && a.Agent == b.Agent && a.Host == b.Host
}

func spans(s *alertsearch.Step, t time.Time) bool { return !t.Before(s.First) && !t.After(s.Last) }

// withRows returns a copy of a list of the inbox with only these rows and without its gaps, or nil
// if there are no rows.
func (l *alertList) withRows(rows []alertsearch.InboxRow) *alertList {
	if len(rows) == 0 {
		return nil
	}
	only := new(*l)
	only.Result = new(*l.Result) // other requests share the original
	only.Folded = &alertsearch.Folded{Rows: rows}
	only.Gaps = nil
	return only
}
