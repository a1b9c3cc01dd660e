package webui

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/functions/alertsearch"
)

func TestRowsOfAlertsEscapeEveryText(t *testing.T) {
	const hostile = `"'><script>`
	f := filterOf(t, url.Values{"q": {hostile}, "before": {"1~20260514-0-0~" + hostile}}.Encode())
	render := func(text string) string {
		row := alertsearch.Row{Node: text, Description: text, Author: text, Hint: text, AgentName: text, Groups: slices.Repeat([]string{text}, 128)}
		list := &alertList{Filter: f, Result: &alertsearch.Result{Rows: []alertsearch.Row{row}}, ShowAgent: true, ShowRuleAndGroups: true}
		return string(list.TableRows() + f.FieldChoice(text, text) + f.FieldChoice(text, strings.Repeat(text, alertsearch.MaxText)))
	}
	got, harmless := render(hostile), render("text")
	for _, markup := range []string{`"`, "'", "<", ">"} {
		if strings.Count(got, markup) != strings.Count(harmless, markup) || strings.Contains(got, "<script") {
			t.Errorf("a text adds %s to the row: %s", markup, got)
		}
	}
	if n := strings.Count(got, `"Only this group"`); n != maxGroupsInRow {
		t.Errorf("the row links to %d groups", n)
	}
}
