package webui

import (
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
)

// This file shows the rows of the inbox: whole in the view Alerts, and briefly in other views.

// A row shows this many of each kind at once. It unfolds to stepsUnfolded steps.
const (
	hostsInRow     = 3
	outliersInRow  = 3
	addressesInRow = 3
	stepsInRow     = 10
	stepsUnfolded  = 50
)

// openRows is openRowsFor with all alerts.
func (h *Handler) openRows(r *request, minLevel, limit int) *alertList {
	return h.openRowsFor(r, "", minLevel, limit)
}

// openRowsFor returns the data of the template "open-rows": the open rows of any age that have an alert
// of minLevel or above, among the alerts that match a query. High rows don't count towards limit. It
// returns nil, for which the template shows nothing, if the user may read no agent.
func (h *Handler) openRowsFor(r *request, query string, minLevel, limit int) *alertList {
	if r.who.Stale || h.cfg.Alerts == nil || !r.who.Permissions.AllowsAny(agentRead) {
		return nil
	}
	values := url.Values{}
	if query != "" {
		values = url.Values{"query": {query}, "view": {inboxView}, "state": {string(inbox.Open)}, "level": {strconv.Itoa(alertsearch.Medium)}}
	}
	f, err := parseAlertFilter(values)
	if err != nil || f.Mistake != nil {
		return nil
	}
	f.useInboxPeriod()
	q := f.selection()
	q.Fold = &alertsearch.Fold{Rows: limit, Level: minLevel}
	key := r.permissionsKey() + " rows " + number(minLevel) + f.Here()
	q.Now = h.slowLists.began(key)
	list, err := h.findAlerts(r, f, q)
	if err != nil {
		h.logFailure(err)
		return nil
	}
	if list.Done { // a kept result would still have the rows that are closed next
		h.slowLists.forget(key)
	} else {
		h.slowLists.note(key, list.Result)
	}
	list.Brief = true
	list.Form = newInboxForm(r, address(r.URL.EscapedPath(), r.URL.Query(), "did", ""), "")
	return list
}

// useInboxPeriod lifts the default period of the inbox: an alert stays there until somebody closes it.
func (f *alertFilter) useInboxPeriod() {
	if !f.IsInbox || f.values.Has("since") || f.Until != "" {
		return
	}
	f.Since = inbox.DefaultSince(f.State)
}

// inboxRow is a row of a list, for the templates.
type inboxRow struct {
	*alertsearch.InboxRow
	List *alertList
}

// InboxRows returns the rows of a search with Fold.
func (l *alertList) InboxRows() (rows []inboxRow) {
	if l.Folded == nil {
		return nil
	}
	for i := range l.Folded.Rows {
		rows = append(rows, inboxRow{&l.Folded.Rows[i], l})
	}
	return rows
}

// RowSummary says how many rows and alerts the inbox has. For other lists it is the Summary.
func (l *alertList) RowSummary() string {
	if l.Folded == nil || l.Folded.Total == 0 && !l.Complete() {
		return l.Summary()
	}
	noun := l.StateWord() + "alert"
	text := count(l.Folded.Alerts, noun, noun+"s") + " " + l.Filter.Scope()
	if !l.Complete() {
		text = "At least " + text
	}
	if l.Folded.Total > 0 {
		text += ", in " + count(l.Folded.Total, "row", "rows")
	}
	return text
}

// SettledLinks returns a link to each kind of open alerts that the rows leave out.
func (l *alertList) SettledLinks() (links []link) {
	add := func(n int, one, many, query string) {
		if n > 0 {
			to := l.Filter.With("query", alertquery.All(l.Filter.Text, query), "level", strconv.Itoa(l.Filter.Level),
				"since", l.Filter.sinceOrAll(), "view", "")
			links = append(links, link{count(n, one, many), to})
		}
	}
	if l.Folded != nil {
		add(l.Folded.Settled.FirstScans, "result of a first policy scan", "results of first policy scans", alertsearch.FirstScanQuery)
		add(l.Folded.Settled.Ended, "alert about a problem of the cluster that has ended",
			"alerts about problems of the cluster that have ended", alertsearch.HealthQuery)
	}
	return links
}

func (f *alertFilter) sinceOrAll() string {
	if f.Since == "" && f.Until == "" {
		return "all"
	}
	return f.Since
}

// IsIncident reports whether the row is an incident.
func (r inboxRow) IsIncident() bool { return r.Kind == alertsearch.IncidentRow }

// Place returns the URL of the row in the inbox.
func (r inboxRow) Place() string { return r.List.Filter.Here() + "#" + r.Key }

// Ticket returns the row's tickets as one value of a form.
func (r inboxRow) Ticket() string { return strings.Join(r.Tickets, " ") }

// FirstHosts returns the hosts that the row names.
func (r inboxRow) FirstHosts() []string {
	if len(r.Hosts) <= hostsInRow+1 {
		return r.Hosts
	}
	return r.Hosts[:hostsInRow]
}

// OtherHosts returns the number of hosts that FirstHosts leaves out.
func (r inboxRow) OtherHosts() int { return len(r.Hosts) - len(r.FirstHosts()) }

// FirstAddresses returns the addresses that the row names. An incident names all, so that each can be blocked.
func (r inboxRow) FirstAddresses() []string {
	if r.IsIncident() {
		return r.Addresses
	}
	return r.Addresses[:min(len(r.Addresses), addressesInRow)]
}

// BlockPath returns the URL of the form that blocks an incident's public address. It is empty for
// other addresses, and if the user may not block.
func (r inboxRow) BlockPath(address string) string {
	if !r.List.mayBlock || !r.IsIncident() || !slices.Contains(r.OutsideAddresses(), address) {
		return ""
	}
	return blockFormPath(address, r.Title, r.List.Filter.Here())
}

// FirstOutliers returns the outliers that show while the row is folded.
func (r inboxRow) FirstOutliers() []alertsearch.Outlier {
	return r.Outlier[:min(len(r.Outlier), outliersInRow)]
}

// OtherOutliers returns the outliers that FirstOutliers leaves out.
func (r inboxRow) OtherOutliers() []alertsearch.Outlier { return r.Outlier[len(r.FirstOutliers()):] }

// stepList is the data of the template "row-steps".
type stepList struct {
	inboxRow
	Shown []alertsearch.Step
	Left  int // further steps, which only the view Groups lists
}

// OpenSteps returns the steps that show while the row is folded: the first ones of an incident.
func (r inboxRow) OpenSteps() stepList {
	if !r.IsIncident() {
		return stepList{inboxRow: r}
	}
	n := len(r.Steps)
	if n > stepsInRow+2 {
		n = stepsInRow
	}
	return stepList{inboxRow: r, Shown: r.Steps[:n]}
}

// FoldedSteps returns the steps that show once the row is unfolded.
func (r inboxRow) FoldedSteps() stepList {
	rest := r.Steps[len(r.OpenSteps().Shown):]
	switch {
	case len(r.Steps) == 1:
		return stepList{inboxRow: r}
	case r.IsIncident() || len(rest) <= stepsUnfolded:
		return stepList{inboxRow: r, Shown: rest}
	}
	return stepList{r, rest[:stepsUnfolded], len(rest) - stepsUnfolded}
}

// Groups returns the URL of the groups of the row's rules, where each host can be closed alone.
func (r inboxRow) Groups() string { return r.search("", r.rulesCondition(), r.First, r.Last) }

// Alerts returns the URL of the list of the alerts of the row's rules in its period.
func (r inboxRow) Alerts() string { return r.search(listView, r.rulesCondition(), r.First, r.Last) }

// AlertsOf returns the URL of the list of a step's alerts.
func (r inboxRow) AlertsOf(s alertsearch.Step) string {
	return r.search(listView, alertquery.All(ruleCondition(s.Rule), agentCondition(&s.Latest)), s.First, s.Last)
}

func (r inboxRow) rulesCondition() string {
	conditions := make([]string, len(r.Rules))
	for i, rule := range r.Rules {
		conditions[i] = ruleCondition(rule)
	}
	if len(conditions) == 1 {
		return conditions[0]
	}
	return "(" + strings.Join(conditions, " or ") + ")"
}

func (r inboxRow) search(view, condition string, first, last time.Time) string {
	f := r.List.Filter
	until := last.Add(time.Millisecond)
	return f.With("query", alertquery.All(f.Text, condition), "level", strconv.Itoa(f.Level), "state", string(f.State), "view", view,
		"since", first.UTC().Format(time.RFC3339Nano), "until", until.UTC().Format(time.RFC3339Nano))
}

// Clock returns the time of an incident's step, relative to its first one.
func (r inboxRow) Clock(t time.Time) template.HTML {
	text := "Start"
	if passed := t.Sub(r.First); passed >= time.Second {
		text = "+" + duration(passed)
	}
	//nolint:gosec // formatted times contain no markup
	return template.HTML(`<span class="muted" title="` + exactTime(t) + `">` + text + `</span>`)
}

// HasMoreOutliers reports whether the row may have further outliers than it lists.
func (r inboxRow) HasMoreOutliers() bool { return len(r.Outlier) == alertsearch.MaxOutliers }

// StateNotes returns the warnings that the list may include closed alerts. Even a brief list shows them.
func (l *alertList) StateNotes() []string {
	return slices.DeleteFunc(slices.Clone(l.Notes), func(note string) bool { return !alertsearch.DoubtsState(note) })
}
