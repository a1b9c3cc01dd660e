package webui

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/platform/lazyregexp"
)

// The values of the parameter "view".
const (
	groupsView = ""
	listView   = "list"
	topView    = "top"

	// Without a view, a search shows groups, and otherwise the inbox shows its rows. These values
	// choose one of the two.
	inboxView      = "inbox"
	flatGroupsView = "groups"
)

const (
	alertsPerPage = 50  // also the default number of groups, and of a field's values
	maxLimit      = 500 // bounds the parameter "limit"
	valuesInBrief = 10  // of each of the indexedFields
	chartBars     = 100
)

// indexedFields can be counted without reading the alerts' lines.
var indexedFields = []string{alertquery.RuleID, alertquery.AgentID, alertquery.RuleLevel, "node"}

// alertFilter is the address of a view of alerts (docs/reference/page.md#alerts).
type alertFilter struct {
	Text         string // in the query language
	Level        int    // the level in effect
	Since, Until string
	Archives     bool
	State        inbox.State // the state in effect; empty if the view ignores the inbox
	View, Field  string
	IsInbox      bool // the view shows rows instead of groups; View is groupsView then
	limit        int

	Mistake   *mistake // if not nil, the filter can't be searched for
	LostPlace bool     // the address had an invalid cursor, so the list starts again

	cursor      string     // from alertsearch.Result.Older; empty on the first page
	now         time.Time  // continues the search that began then; may be zero
	isCancelled bool       // the search isn't repeated
	values      url.Values // the parameters that links pass on
}

// mistake is something wrong in a field of the form.
type mistake struct {
	Parameter            string
	Reason               string
	Before, Wrong, After string // the query, split at the mistake
}

// parseAlertFilter reads the query of a URL. What a user may have mistyped in the form gives
// a Mistake, not an error.
func parseAlertFilter(query url.Values) (*alertFilter, error) {
	get := func(name string) string { return strings.TrimSpace(query.Get(name)) }
	f := &alertFilter{
		Text: alertquery.All(append(shorthands(query), get("query"))...), Since: cmp.Or(get("since"), get("time")), Until: get("until"),
		Archives: get("archives") == "1", View: get("view"), Field: get("field"), cursor: get("before"), isCancelled: query.Has("cancel"),
	}
	level := get("level")
	if level == "" && f.Text != "" && get("query")+get("q") == "" { // like a click on a value, a shorthand narrows the default view
		level = strconv.Itoa(alertsearch.Medium)
	}
	if f.cursor != "" {
		f.View = listView
	} else if f.Field != "" && f.View == groupsView {
		f.View = topView
	}
	f.values = filled(url.Values{
		"query": {f.Text}, "level": {level}, "since": {f.Since}, "until": {f.Until}, "archives": {get("archives")}, "view": {f.View}, "field": {f.Field},
	}, "query", "level", "since", "until", "archives", "view", "field")
	f.IsInbox = !f.Archives && (f.View == inboxView || f.View == groupsView && f.Text == "")
	if f.View == inboxView || f.View == flatGroupsView {
		f.View = groupsView
	}
	if f.Since == "" && f.Until == "" {
		f.Since = "24h"
	}
	if err := f.setState(get("state")); err != nil {
		return nil, err
	}
	var levelErr, limitErr, nowErr error
	f.Level, levelErr = strconv.Atoi(cmp.Or(level, strconv.Itoa(f.automaticLevel())))
	f.limit, limitErr = strconv.Atoi(cmp.Or(get("limit"), strconv.Itoa(alertsPerPage)))
	if query.Has("now") {
		f.now, nowErr = time.Parse(time.RFC3339, get("now"))
	}
	switch {
	case levelErr != nil || f.Level < 0:
		return nil, badFilter("The level must be a number, such as 7.")
	case limitErr != nil || f.limit < 1 || f.limit > maxLimit:
		return nil, badFilter("The limit must be a number from 1 to " + number(maxLimit) + ".")
	case nowErr != nil:
		return nil, badFilter("The parameter “now” must be a time, such as 2026-05-14T09:30:00Z.")
	case !slices.Contains([]string{groupsView, listView, topView}, f.View):
		return nil, badFilter("The view must be inbox, groups, list or top, or be left out.")
	case !slices.Contains([]string{"", "0", "1"}, get("archives")):
		return nil, badFilter("The parameter “archives” must be 1 or 0.")
	case !fits(f.Here(), f.limit):
		return nil, badFilter("Together, the filters are too long.")
	}
	if (&alertsearch.Query{Cursor: f.cursor}).Validate() != nil {
		f.cursor, f.LostPlace = "", true
	}
	f.Mistake = f.findMistake()
	return f, nil
}

// automaticLevel hides low alerts, unless the user searches for something.
func (f *alertFilter) automaticLevel() int {
	if f.Text != "" && !f.IsInbox || f.Archives {
		return 0
	}
	return alertsearch.Medium
}

// shorthands translates the parameters that stand for one condition each.
func shorthands(query url.Values) []string {
	terms := []string{alertquery.Parts(query.Get("q"))}
	for _, name := range []string{"rule", "agent", "group"} {
		if value := strings.TrimSpace(query.Get(name)); value != "" && (name != "rule" || value != "0") {
			terms = append(terms, name+":"+alertquery.Quote(value))
		}
	}
	for _, parameter := range []string{"only", "without"} {
		for _, text := range query[parameter] {
			if name, value, _ := strings.Cut(text, "="); name != "" && parameter == "only" {
				terms = append(terms, alertquery.Term(name, value))
			} else if name != "" {
				terms = append(terms, negate(alertquery.Term(name, value)))
			}
		}
	}
	return terms
}

func (f *alertFilter) findMistake() *mistake {
	_, err := alertquery.Parse(f.Text)
	if e, ok := errors.AsType[*alertquery.Error](err); ok {
		return &mistake{"query", e.Reason, e.Query[:e.Start], e.Query[e.Start:e.End], e.Query[e.End:]}
	}
	for _, c := range []struct {
		parameter string
		query     alertsearch.Query
	}{
		{"since", alertsearch.Query{Since: f.Since}},
		{"until", alertsearch.Query{Since: f.Since, Until: f.Until, Now: f.now}},
		{"field", f.query()},
	} {
		if err := c.query.Validate(); err != nil {
			return &mistake{Parameter: c.parameter, Reason: strings.Replace(sentence(err.Error()), "?.", "?", 1)}
		}
	}
	return nil
}

// selection returns a Query that selects the filter's alerts, and asks nothing about them.
func (f *alertFilter) selection() alertsearch.Query {
	return alertsearch.Query{Text: f.Text, Level: f.Level, State: f.State, Archives: f.Archives, Since: f.Since, Until: f.Until, Now: f.now}
}

// query returns the Query for the filter's view.
func (f *alertFilter) query() alertsearch.Query {
	q := f.selection()
	q.Bars = chartBars
	switch {
	case f.View == groupsView:
		if f.IsInbox {
			q.Fold = &alertsearch.Fold{Rows: f.limit}
		} else {
			q.Groups = f.limit
		}
		if !f.Archives {
			q.State = cmp.Or(f.State, inbox.All)
		}
	case f.View == listView:
		q.Rows, q.Cursor = f.limit, f.cursor
	case f.Field == "":
		q.Top, q.Values = indexedFields, valuesInBrief
	default:
		q.Top, q.Values = []string{f.Field}, f.limit
	}
	return q
}

// IsOlder reports whether f describes a later page than the first.
func (f *alertFilter) IsOlder() bool { return f.cursor != "" }

// isFixed reports whether the view ends in the past, so that new alerts can't change it.
func (f *alertFilter) isFixed() bool {
	_, until, _ := alertquery.Period("", f.Until, time.Now()) // the filter has no mistake
	return f.IsOlder() || f.Until != "now" && !until.IsZero() && until.Before(time.Now())
}

// isRecent reports whether the search began so recently that words such as "now" still fit.
func (f *alertFilter) isRecent() bool {
	return f.now.IsZero() || time.Since(f.now).Abs() < 5*time.Minute
}

// Noun returns the word for one result.
func (f *alertFilter) Noun() string {
	if f.Archives {
		return "event"
	}
	return "alert"
}

// Levels returns the options of the filter "Level".
func (f *alertFilter) Levels() []option {
	return choose(f.values.Get("level"), option{Name: "Automatic"}, option{Value: "0", Name: "Any"},
		option{Value: "7", Name: "7 and up"}, option{Value: "12", Name: "12 and up"})
}

var (
	lastForm  = lazyregexp.New(`^(\d+)([smhdw])$`)
	unitNames = map[string]string{"s": "second", "m": "minute", "h": "hour", "d": "day", "w": "week"}
)

// Scope describes the filter's level and period as a phrase to follow the word "alerts",
// such as "of level 7 and up in the last 24 hours".
func (f *alertFilter) Scope() string {
	if f.Level == 0 {
		return f.period()
	}
	levels := "of level " + strconv.Itoa(f.Level) + " and up"
	if f.Since == "" && f.Until == "" {
		levels += ","
	}
	return levels + " " + f.period()
}

func (f *alertFilter) period() string {
	since, until, _ := alertquery.Period(f.Since, f.Until, cmp.Or(f.now, time.Now())) // the filter has no mistake
	last := lastForm.FindStringSubmatch(f.Since)
	switch {
	case f.Since == "" && f.Until == "":
		return "of any age"
	case since.IsZero() && until.IsZero():
		return "of all time"
	case since.IsZero():
		return "before " + exactTime(until)
	case !until.IsZero():
		return "from " + exactTime(since) + " to " + exactTime(until)
	case last == nil || !f.isRecent():
		return "since " + exactTime(since)
	case last[1] == "1":
		return "in the last " + unitNames[last[2]]
	}
	return "in the last " + last[1] + " " + unitNames[last[2]] + "s"
}

// exactTime formats t as "2026-05-14 09:30 UTC", with the seconds unless they are zero.
func exactTime(t time.Time) string {
	return strings.TrimSuffix(t.UTC().Format(time.DateTime), ":00") + " UTC"
}
