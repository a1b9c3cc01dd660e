package page

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/functions/alertapi"
)

func TestRowsOfAlertsEscapeEveryText(t *testing.T) {
	const hostile = `"'><script>`
	f, err := parseAlertFilter(url.Values{"q": {hostile}, "before": {hostile}})
	if err != nil {
		t.Fatal(err)
	}
	render := func(text string) string {
		row := alertapi.Row{Node: text, Description: text, Author: text, Hint: text, AgentName: text, Groups: slices.Repeat([]string{text}, 128)}
		list := &alertList{Filter: f, Rows: []alertapi.Row{row}, ShowAgent: true, ShowRuleAndGroups: true}
		return string(list.TableRows())
	}
	got, harmless := render(hostile), render("text")
	for _, markup := range []string{`"`, "'", "<", ">"} {
		if strings.Count(got, markup) != strings.Count(harmless, markup) || strings.Contains(got, "<script") {
			t.Errorf("a text adds %s to the row: %s", markup, got)
		}
	}
	if n := strings.Count(got, "group="); n != maxGroupsInRow {
		t.Errorf("the row links to %d groups", n)
	}
}

// An over-long URL is refused. Every link in the list repeats the filters, so it would make
// a huge page.
func TestAddressOfAlertsIsBounded(t *testing.T) {
	long := strings.Repeat("0", maxAlertsAddress)
	for name, query := range map[string]url.Values{
		"repeated parameter": {"q": {"a", long}},
		"leading zeros":      {"level": {long + "7"}},
		"cursor":             {"before": {"20260514-0-0~" + long}},
	} {
		if _, err := parseAlertFilter(query); err == nil {
			t.Errorf("%s: the address is accepted", name)
		}
	}
	value := strings.Repeat("/", alertapi.MaxText)
	f, err := parseAlertFilter(url.Values{"only": {"a=" + value, "b=" + value}})
	if err != nil {
		t.Fatal(err)
	}
	if f.Adding("only", alertapi.Field{Name: "c", Value: value}) != "" {
		t.Error("an alert offers a link that is too long to be opened")
	}
}
