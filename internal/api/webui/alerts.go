package webui

import (
	"cmp"
	"html/template"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/agent"
)

// alertsPage is the data of alerts.html.
type alertsPage struct {
	Filter *alertFilter
	List   *alertList // nil if the filter has a mistake
	Pace   pace
	Did    string // confirms the action that has led here
}

func (h *Handler) alerts(r *request) (content, error) {
	f, err := requestedAlerts(r)
	if err != nil {
		return content{}, err
	}
	f.useInboxPeriod()
	page := &alertsPage{Filter: f, Did: confirmation(r)}
	if f.Mistake == nil {
		if page.List, err = h.findAlerts(r, f, f.query()); err != nil {
			return content{}, err
		}
		page.List.ShowAgent, page.List.ShowRuleAndGroups = true, true
		page.Pace = newPace(alertsPath, page.List)
		if f.View == groupsView && !f.Archives {
			page.List.Form = newInboxForm(r, f.Here(), "")
		}
		if page.List.Form != nil {
			page.List.Form.HasRows = f.IsInbox
		}
	}
	return content{template: "alerts", title: "Alerts", data: page, still: f.Mistake != nil}, nil
}

// requestedAlerts returns the filter in the request's address, if the user may see alerts.
func requestedAlerts(r *request) (*alertFilter, error) {
	if !r.who.Permissions.AllowsAny(agentRead) {
		return nil, denied("alerts", agentRead)
	}
	return parseAlertFilter(r.URL.Query())
}

// validAlerts is like requestedAlerts, for views that have no form to show a mistake in.
func validAlerts(r *request) (*alertFilter, error) {
	f, err := requestedAlerts(r)
	if err == nil && f.Mistake != nil {
		return nil, badFilter(f.Mistake.Reason)
	}
	return f, err
}

// IsWrong reports whether the form's field for a parameter has the mistake.
func (f *alertFilter) IsWrong(parameter string) bool {
	return f.Mistake != nil && f.Mistake.Parameter == parameter
}

// CommonFields returns the fields that the view "Top values" suggests.
func (*alertsPage) CommonFields() []string {
	return []string{"srcip", "country", "user", "mitre", "rule.groups", "syscheck.path", "data.url", "location"}
}

// Members returns the URL of the list of a group's alerts, or "" if that is too long.
func (l *alertList) Members(g *alertsearch.Group) string {
	return l.Filter.narrowed(listView, alertquery.All(ruleCondition(g.Rule), agentCondition(&g.Latest)))
}

// topTable holds the most frequent values of a field.
type topTable struct {
	alertsearch.Top
	Title string
	Rows  []topRow
}

type topRow struct {
	alertsearch.Value
	Choice template.HTML
	Share  int // share of all matches, in percent
}

// TopTables returns a table for each field that was counted.
func (l *alertList) TopTables() (tables []topTable) {
	titles := map[string]string{alertquery.RuleID: "Rules", alertquery.AgentID: "Agents", alertquery.RuleLevel: "Levels", "node": "Nodes"}
	for _, top := range l.Top {
		field := top.Field
		if paths, _ := alertquery.Paths(field); len(paths) == 1 { // "agent:7" would take a name for an ID
			field = paths[0]
		}
		table := topTable{Top: top, Title: cmp.Or(titles[field], top.Field)}
		for _, v := range top.Values {
			table.Rows = append(table.Rows, topRow{v, l.Filter.FieldChoice(field, v.Value), max(1, 100*v.Count/max(l.Counts.Total(), 1))})
		}
		tables = append(tables, table)
	}
	return tables
}

// agentPath returns the URL of an agent's view.
func agentPath(id agent.ID) string { return agentsPath + "/" + id.String() }
