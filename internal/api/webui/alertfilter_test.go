package webui

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/functions/alertsearch"
)

func filterOf(t *testing.T, query string) *alertFilter {
	t.Helper()
	f, err := parseAlertFilter(must(url.ParseQuery(query)))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestAlertFilter(t *testing.T) {
	for _, c := range []struct{ query, text, scope string }{
		{"", "", "of level 7 and up in the last 24 hours"},
		{"query=root", "root", "in the last 24 hours"},
		{"agent=001&time=1h", "agent:001", "of level 7 and up in the last hour"},
		{"archives=1&since=1w", "", "in the last week"},
		{"since=all&level=12", "", "of level 12 and up of all time"},
		{"level=0&until=2026-05-14", "", "before 2026-05-15 00:00 UTC"},
		{"level=0&since=2026-05-14T09:30Z&until=2026-05-14T09:31:05Z", "", "from 2026-05-14 09:30 UTC to 2026-05-14 09:31:05 UTC"},
		{"level=0&now=2001-05-14T09:30:00Z", "", "since 2001-05-13 09:30 UTC"},
		{"q=203.0.113.7+or&rule=5710&agent=web+1&group=web&time=7d", `*203.0.113.7* *"or"* rule:5710 agent:"web 1" group:web`, "in the last 7 days"},
		{"only=data.url%3D/a%3Db&without=data.id%3D7&query=a+or+b&rule=0", `data.url:="/a=b" not data.id:7 (a or b)`, "in the last 24 hours"},
	} {
		f := filterOf(t, c.query)
		if f.Text != c.text || f.Scope() != c.scope || f.Mistake != nil {
			t.Errorf("%s searches for %q %s: %+v", c.query, f.Text, f.Scope(), f.Mistake)
		}
		if again := filterOf(t, must(url.Parse(f.Here())).RawQuery); again.Text != f.Text || again.Level != f.Level || again.Since != f.Since || again.Until != f.Until {
			t.Errorf("%s is another view than %s", f.Here(), c.query)
		}
	}
}

func TestAlertFilter_Mistakes(t *testing.T) {
	for query, want := range map[string]string{
		"query=ü+levl:7+x":                  "query ü |levl|:7 x",
		"query=rule:":                       "query rule:||",
		"since=yesterday":                   "since ||",
		"since=2026-05-14&until=2026-05-01": "until ||",
		"field=group":                       "field ||",
	} {
		if m := filterOf(t, query).Mistake; m == nil || m.Parameter+" "+m.Before+"|"+m.Wrong+"|"+m.After != want {
			t.Errorf("%s has the mistake %+v, want %s", query, m, want)
		}
	}
}

func TestNarrowingKeepsTheLevel(t *testing.T) {
	to := must(url.Parse(filterOf(t, "since=7d").narrowed(groupsView, negate(ruleCondition(5710)))))
	if f := filterOf(t, to.RawQuery); f.Text != "not rule.id:5710" || f.Scope() != "of level 7 and up in the last 7 days" {
		t.Errorf("the link leads to %s", to)
	}
}

func TestPartsOfWords(t *testing.T) {
	for text, want := range map[string]string{
		`roo or "failed pass"`:    `*roo* or *"failed pass"*`,
		"agent:web adm not admin": "agent:web *adm* not admin",
		"adm* 10.0.0.0/8 (a)":     "",
	} {
		if got := must(url.Parse(filterOf(t, "query="+url.QueryEscape(text)).PartsOfWords())).Query().Get("query"); got != want {
			t.Errorf("%s becomes %q, want %q", text, got, want)
		}
	}
}

// An over-long URL is refused. Every link in the list repeats the filters, so it would make
// a huge page.
func TestAddressOfAlertsIsBounded(t *testing.T) {
	long := strings.Repeat("0", maxAlertsAddress)
	for name, query := range map[string]url.Values{
		"query":         {"query": {long}},
		"many rows":     {"query": {long[:1000]}, "limit": {"500"}},
		"leading zeros": {"level": {long + "7"}},
		"cursor":        {"before": {"1~20260514-0-0~" + long}},
	} {
		if _, err := parseAlertFilter(query); err == nil {
			t.Errorf("%s: the address is accepted", name)
		}
	}
	value := strings.Repeat("/", alertsearch.MaxText)
	f := filterOf(t, "only=data.a="+value+"&only=data.b="+value)
	if got := f.FieldChoice("data.c", value); string(got) != value || f.More() != "" {
		t.Error("the view offers a link that is too long to be opened")
	}
}

func TestPace(t *testing.T) {
	for _, c := range []struct {
		query string
		took  time.Duration
		want  time.Duration // 0 if the view isn't loaded again
	}{
		{"", time.Millisecond, updateInterval},
		{"until=now&now=2026-05-14T09:30:00Z", time.Millisecond, updateInterval},
		{"", quickSearch, slowInterval},
		{"", longSearch, 0},
		{"until=2001-05-14", time.Millisecond, 0},
		{"before=1~20260514-0-0~a", time.Millisecond, 0},
	} {
		p := newPace(alertsPath, &alertList{Filter: filterOf(t, c.query), Result: &alertsearch.Result{Done: true, Took: c.took}})
		if p.Wait != c.want || (p.Next == "") != (c.want == 0) || strings.Contains(p.Next, "now=") {
			t.Errorf("%q, which took %v, goes on with %+v", c.query, c.took, p)
		}
	}
}

func TestSlowSearchesAreBounded(t *testing.T) {
	var s slowSearches
	for i := range 2 * maxShared {
		s.note(number(i), &alertsearch.Result{Now: time.Now()})
	}
	if len(s.byKey) != maxShared {
		t.Errorf("%d searches are remembered", len(s.byKey))
	}
}
