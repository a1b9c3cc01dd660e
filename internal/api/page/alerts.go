package page

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"testudo/internal/api/functions/alertapi"
	"testudo/internal/installation/agent"
)

const (
	alertsPerPage = 50
	alertsInBrief = 5 // number of rows in the short alert list that other views embed
)

// alertList is the result of a search, ready for the templates in parts/alerts.html.
type alertList struct {
	*alertapi.Result
	Filter *alertFilter
	Rows   []alertapi.Row // a copy of Result.Rows, which other requests share

	// These select the optional columns of the table.
	ShowAgent, ShowRuleAndGroups bool

	brief  bool          // a short list embedded in another view, without hints
	opened *alertapi.Row // the alert that is shown beside the list; may be nil
}

// findAlerts searches the cluster for alerts of the agents that the user may read.
func (h *Handler) findAlerts(r *request, f *alertFilter, rows int) (*alertList, error) {
	found, err := h.cfg.Alerts.Finish(r.Context(), r.searcher(), f.query(rows), nil)
	if errors.Is(err, alertapi.ErrCursor) {
		return nil, &problem{http.StatusBadRequest, "The link to older alerts is damaged.", "Start again from the newest alerts."}
	}
	if err != nil {
		return nil, err
	}
	return &alertList{Result: found, Filter: f, Rows: slices.Clone(found.Rows), brief: rows == alertsInBrief}, nil
}

func (r *request) searcher() alertapi.User {
	return alertapi.User{Name: r.who.User, Permissions: r.who.Permissions}
}

// briefAlerts returns the newest few alerts of the last 24 hours, of any level unless
// query names one.
func (h *Handler) briefAlerts(r *request, query url.Values) (*alertList, error) {
	if !query.Has("level") {
		query.Set("level", "0")
	}
	f, err := parseAlertFilter(query)
	if err != nil {
		return nil, err
	}
	return h.findAlerts(r, f, alertsInBrief)
}

// highAlerts returns the data of the template "high-alerts", a section of the overview.
// It returns nil, for which the template shows nothing, if the user may read no agent.
func (h *Handler) highAlerts(r *request) *alertList {
	if r.who.Stale || h.cfg.Alerts == nil || !r.who.Permissions.AllowsAny(agentRead) {
		return nil
	}
	list, err := h.briefAlerts(r, url.Values{"level": {strconv.Itoa(alertapi.High)}})
	if err != nil {
		h.logFailure(err)
		return nil
	}
	list.ShowAgent = true
	return list
}

// Count formats the number of matching alerts. If some weren't searched, it starts with "At least".
func (l *alertList) Count(one, many string) string {
	switch n := l.Counts.Total(); {
	case l.Complete():
		return count(n, one, many)
	case n == 0:
		return "No " + many + " found"
	default:
		return "At least " + count(n, one, many)
	}
}

// IsBurst reports whether more than a page of alerts arrives between two updates.
func (l *alertList) IsBurst() bool {
	return !l.Filter.IsOlder() && l.Counts.Total() > len(l.Rows) && len(l.Rows) > 0 &&
		time.Since(l.Rows[len(l.Rows)-1].Time) < updateInterval
}

// Lower returns the number of alerts that are below the filter's level but match the rest
// of the filter.
func (l *alertList) Lower() int { return l.AnyLevel.Total() - l.Counts.Total() }

// barChart is the data of the template "alert-chart".
type barChart struct {
	Width     int
	All, High string // SVG paths
	Label     string // a text description of the chart
}

// Chart returns a bar chart that shows all alerts above the baseline and the high-level
// alerts below it.
func (l *alertList) Chart() barChart {
	const pitch, line, above, below = 10, 44, 42, 10
	most, mostHigh, busiest := 0, 0, 0
	for i, b := range l.Bars {
		if mostHigh = max(mostHigh, b.High); b.All > most {
			most, busiest = b.All, i
		}
	}
	var all, high []byte
	for i, b := range l.Bars {
		if b.All > 0 {
			height := max(1, b.All*above/most)
			all = fmt.Appendf(all, "M%d %dv-%dh8v%[3]d", i*pitch, line, height)
		}
		if b.High > 0 {
			height := max(3, b.High*below/mostHigh)
			high = fmt.Appendf(high, "M%d %dv%dh8v-%[3]d", i*pitch, line+2, height)
		}
	}
	p := l.Filter.Period
	label := fmt.Sprintf("Alerts per %s over the last %s.", p.StepName, p.Name)
	if most > 0 {
		label += " Most from " + l.FirstBar.Add(time.Duration(busiest)*p.step).Format("2 Jan, 15:04 UTC") + ": " + number(most) + "."
	}
	return barChart{Width: len(l.Bars)*pitch - 2, All: string(all), High: string(high), Label: label}
}

// alertsPage is the data of alerts.html.
type alertsPage struct {
	*alertList
	Groups []option // nil in a live update, which doesn't render the form
}

func (h *Handler) alerts(r *request) (content, error) {
	list, err := h.filteredAlerts(r)
	if err != nil {
		return content{}, err
	}
	list.ShowRuleAndGroups = true
	page := alertsPage{alertList: list}
	if !r.isUpdate() {
		page.Groups = anyOf(list.Filter.Group, h.groupNames(r))
	}
	return content{template: "alerts", title: "Alerts", data: page}, nil
}

// filteredAlerts returns the page of alerts that the request's query selects.
func (h *Handler) filteredAlerts(r *request) (*alertList, error) {
	if !r.who.Permissions.AllowsAny(agentRead) {
		return nil, denied("alerts", agentRead)
	}
	f, err := parseAlertFilter(r.URL.Query())
	if err != nil {
		return nil, err
	}
	list, err := h.findAlerts(r, f, alertsPerPage)
	if err != nil {
		return nil, err
	}
	list.ShowAgent = true
	return list, nil
}

// agentPath returns the URL of an agent's view.
func agentPath(id agent.ID) string { return agentsPath + "/" + id.String() }
