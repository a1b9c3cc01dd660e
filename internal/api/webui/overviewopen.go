package webui

import (
	"slices"
	"sort"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/advice"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/distinct"
)

// maxHighRows bounds the high rows on the overview, so that its figures stay in sight.
const maxHighRows = 5

// openAlerts sums up the inbox for the overview.
type openAlerts struct {
	High     *alertList // the first high rows; nil if there is none
	MoreHigh int
	Advice   event.Advice // about the first high row

	highRows, rows int
	incidents      int // among the high rows
	alerts         int
	highHosts      []string // the most urgent first
	highSince      time.Time
	others         []cardItem // the first rows that aren't high
	otherHosts     []string   // nil unless others has all such rows

	lacks       []string  // why the answer may be wrong
	since       time.Time // older alerts weren't searched; zero if there are none
	hasRemarks  bool      // the search has further notes, such as about a past outage
	isSearching bool
	percent     int // of the search
	took        time.Duration
}

func (h *Handler) openAlerts(r *request) *openAlerts {
	list := h.openRows(r, alertsearch.Medium, 2*itemsPerCard)
	if list == nil {
		return &openAlerts{lacks: []string{"The alerts can’t be searched. The node’s log has the reason."}}
	}
	o := &openAlerts{
		lacks:       slices.Concat(describeGaps(list.Gaps, "alert"), list.StateNotes()),
		hasRemarks:  len(list.Notes) > len(list.StateNotes()),
		isSearching: !list.Done,
		percent:     percent(list.Progress),
		took:        list.Took,
	}
	if list.Folded == nil {
		return o
	}
	if list.Folded.HasOlder {
		o.since = list.Since
	}
	o.rows = list.Folded.Total
	o.alerts = list.Folded.Alerts
	var high []alertsearch.InboxRow
	var otherHosts []string
	for _, row := range list.InboxRows() {
		if row.IsHigh() {
			high = append(high, *row.InboxRow)
			continue
		}
		o.others = append(o.others, cardItem{link{row.Title, row.Place()}, number(row.Count)})
		otherHosts = append(otherHosts, row.Hosts...)
	}
	if !list.Folded.More {
		sort.Strings(otherHosts)
		o.otherHosts = slices.Compact(otherHosts)
	}
	o.others = o.others[:min(len(o.others), itemsPerCard)]
	o.setHigh(list, high)
	if len(high) > 0 {
		o.Advice = h.adviceOn(r, &high[0].Lead)
	}
	return o
}

// adviceOn returns what to check and what to do about an alert. It is empty if the alert's node doesn't answer.
func (h *Handler) adviceOn(r *request, row *alertsearch.Row) event.Advice {
	a, err := h.cfg.Alerts.Alert(r.Context(), r.searcher(), row.Node, row.Position)
	if err != nil {
		return event.Advice{}
	}
	found, _ := advice.For(h.loadedRules(), a.Citation())
	found.Means = "" // the row's title says that
	return found
}

// setHigh sums up the high rows of a list.
func (o *openAlerts) setHigh(list *alertList, rows []alertsearch.InboxRow) {
	if len(rows) == 0 {
		return
	}
	o.highRows = len(rows)
	o.highSince = rows[0].First
	for _, row := range rows {
		o.highHosts = distinct.Append(o.highHosts, row.Hosts...)
		if row.Kind == alertsearch.IncidentRow {
			o.incidents++
		}
		if row.First.Before(o.highSince) {
			o.highSince = row.First
		}
	}
	shown := rows[:min(len(rows), maxHighRows)]
	o.MoreHigh = len(rows) - len(shown)

	o.High = list.withRows(shown) // the card has the gaps
}

// IsSearching reports whether the answer is only a part. o may be nil.
func (o *openAlerts) IsSearching() bool { return o != nil && o.isSearching }

// Wait returns the pause before the overview's next update. o may be nil.
func (o *openAlerts) Wait() time.Duration {
	switch {
	case o.IsSearching():
		return pollInterval
	case o != nil && o.took >= quickSearch:
		return slowInterval
	}
	return updateInterval
}

func (o *openAlerts) isComplete() bool { return len(o.lacks) == 0 && !o.isSearching }

// describeHigh begins a sentence that o.highSince ends.
func (o *openAlerts) describeHigh() string {
	one, many := "incident", "incidents"
	if o.incidents < o.highRows {
		one, many = "row of high alerts", "rows of high alerts"
	}
	return plural(o.highRows, "One "+one+" is open. It began", capitalise(spelled(o.highRows))+" "+many+" are open. The oldest began")
}

// noneOpen says that no alert of a kind is open, as far back as the search has reached.
func (o *openAlerts) noneOpen(kind string) string {
	if o.since.IsZero() {
		return "No " + kind + " is open."
	}
	return "No " + kind + " since " + o.since.UTC().Format("2 January 2006") + " is open. Older ones have left the nodes, and weren’t searched."
}
