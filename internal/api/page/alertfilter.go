package page

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertapi"
)

const (
	alertsPath = prefix + "alerts"

	// maxAlertsAddress bounds the URL of a list, in bytes, because every link in the list
	// repeats it. Proxies have a similar limit.
	maxAlertsAddress = 8 << 10
)

// period is one option of the "In the last" filter.
type period struct {
	Value, Name string
	span, step  time.Duration
	StepName    string
}

var periods = []period{
	{"1h", "hour", time.Hour, time.Minute, "minute"},
	{"24h", "24 hours", 24 * time.Hour, 15 * time.Minute, "15 minutes"},
	{"7d", "7 days", 7 * 24 * time.Hour, 2 * time.Hour, "2 hours"},
}

// lastDay is the default period.
var lastDay = periods[1]

// condition requires that an alert has, or doesn't have, a field with exactly this value.
type condition struct {
	alertapi.Field
	Not bool
}

// alertFilter holds the filters in the URL of a list of alerts.
type alertFilter struct {
	Level, Rule        int
	Agent, Group, Text string
	Fields             []condition

	Period period
	cursor string     // from alertapi.Result.Older; empty on the first page
	values url.Values // the parameters that aren't empty, without the cursor
}

// parseAlertFilter reads the filters from the query of a URL.
func parseAlertFilter(query url.Values) (*alertFilter, error) {
	f := &alertFilter{Period: lastDay, cursor: query.Get("before"), values: filled(query, "q", "level", "rule", "agent", "group", "time", "only", "without")}
	f.Text, f.Agent, f.Group = f.values.Get("q"), strings.TrimSpace(f.values.Get("agent")), f.values.Get("group")
	var err error
	if f.Level, err = strconv.Atoi(cmp.Or(f.values.Get("level"), strconv.Itoa(alertapi.Medium))); err != nil || f.Level < 0 {
		return nil, badFilter("The level must be a number, such as 7.")
	}
	if f.Rule, err = strconv.Atoi(cmp.Or(strings.TrimSpace(f.values.Get("rule")), "0")); err != nil || f.Rule < 0 {
		return nil, badFilter("The rule must be a number, such as 5710.")
	}
	if value := f.values.Get("time"); value != "" {
		i := slices.IndexFunc(periods, func(p period) bool { return p.Value == value })
		if i < 0 {
			return nil, badFilter("The time must be 1h, 24h or 7d.")
		}
		f.Period = periods[i]
	}
	for _, parameter := range []string{"only", "without"} {
		for _, text := range f.values[parameter] {
			name, value, _ := strings.Cut(text, "=")
			f.Fields = append(f.Fields, condition{Field: alertapi.Field{Name: name, Value: value}, Not: parameter == "without"})
		}
	}
	q := f.query(alertsPerPage)
	if err := q.Validate(); err != nil {
		return nil, badFilter("There is a limit: " + err.Error() + ".")
	}
	if len(f.Here()) > maxAlertsAddress {
		return nil, badFilter("Together, the filters are too long.")
	}
	return f, nil
}

// filled returns the named parameters of a query, without the empty ones.
func filled(query url.Values, names ...string) url.Values {
	values := url.Values{}
	for _, name := range names {
		if query.Get(name) != "" {
			values[name] = query[name]
		}
	}
	return values
}

func badFilter(text string) *problem {
	return &problem{http.StatusBadRequest, "A filter isn’t valid.", text + " Go back and correct it."}
}

// address builds a URL from a path and a query, after setting one parameter or, if value is
// empty, removing it.
func address(path string, query url.Values, name, value string) string {
	query = maps.Clone(query)
	if delete(query, name); value != "" {
		query[name] = []string{value}
	}
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

func (f *alertFilter) query(rows int) alertapi.Query {
	terms := []string{alertquery.Parts(f.Text)}
	if f.Rule != 0 {
		terms = append(terms, "rule:"+strconv.Itoa(f.Rule))
	}
	if f.Agent != "" {
		terms = append(terms, "agent:"+alertquery.Quote(f.Agent))
	}
	if f.Group != "" {
		terms = append(terms, "group:"+alertquery.Quote(f.Group))
	}
	for _, c := range f.Fields {
		if c.Not {
			terms = append(terms, "not")
		}
		terms = append(terms, alertquery.Term(c.Name, c.Value))
	}
	return alertapi.Query{
		Text: alertquery.All(terms...), Level: f.Level, Since: f.Period.Value, Bars: int(f.Period.span/f.Period.step) + 1, Rows: rows, Cursor: f.cursor,
	}
}

// With returns the URL of the newest alerts with one filter changed.
func (f *alertFilter) With(name, value string) string {
	return address(alertsPath, f.values, name, value)
}

// Here returns the URL of the list that f describes.
func (f *alertFilter) Here() string { return f.With("before", f.cursor) }

// IsOlder reports whether f describes a later page than the first.
func (f *alertFilter) IsOlder() bool { return f.cursor != "" }

// IsNarrow reports whether f has a filter besides the level and the period.
func (f *alertFilter) IsNarrow() bool {
	return f.Text != "" || f.Rule != 0 || f.Agent != "" || f.Group != "" || len(f.Fields) > 0
}

// Adding returns the URL of the list with one more condition. parameter is "only" or
// "without". The result is empty if the field can't be a filter.
func (f *alertFilter) Adding(parameter string, field alertapi.Field) string {
	if len(field.Value) > alertapi.MaxText || strings.Contains(field.Name, "=") {
		return ""
	}
	values, text := maps.Clone(f.values), field.Name+"="+field.Value
	if !slices.Contains(values[parameter], text) {
		values[parameter] = append(slices.Clone(values[parameter]), text)
	}
	if longer := address(alertsPath, values, "", ""); len(longer) <= maxAlertsAddress {
		return longer
	}
	return ""
}

// fieldFilter is a condition on a field, as the form shows it.
type fieldFilter struct {
	condition
	Parameter, Text string // the condition's query parameter and value
	Remove          string // URL of the list without this condition
}

// FieldFilters returns the conditions on fields.
func (f *alertFilter) FieldFilters() []fieldFilter {
	list := make([]fieldFilter, len(f.Fields))
	for i, c := range f.Fields {
		parameter, at := "only", i
		if c.Not {
			parameter, at = "without", i-len(f.values["only"])
		}
		values := maps.Clone(f.values)
		values[parameter] = slices.Delete(slices.Clone(values[parameter]), at, at+1)
		list[i] = fieldFilter{c, parameter, f.values[parameter][at], address(alertsPath, values, "", "")}
	}
	return list
}

// option is an entry of a <select> element. The template "options" renders a list of them.
type option struct {
	Value, Name string
	Selected    bool
}

// choose returns a copy of options in which the option with the given value is selected. If
// no option has that value, it appends one, so that the form always shows the filter that
// is in effect.
func choose(value string, options ...option) []option {
	options = slices.Clone(options)
	i := slices.IndexFunc(options, func(o option) bool { return o.Value == value })
	if i < 0 {
		return append(options, option{value, value, true})
	}
	options[i].Selected = true
	return options
}

// anyOf returns the option "Any", followed by an option for each name. The option that
// matches value is selected.
func anyOf(value string, names []string) []option {
	options := append(make([]option, 0, 1+len(names)), option{Name: "Any"})
	for _, name := range names {
		options = append(options, option{Value: name, Name: name})
	}
	return choose(value, options...)
}

// Levels returns the options of the filter "Level".
func (f *alertFilter) Levels() []option {
	return choose(strconv.Itoa(f.Level), option{Value: "0", Name: "Any"}, option{Value: "7", Name: "7 and up"}, option{Value: "12", Name: "12 and up"})
}

// Periods returns the options of the filter "In the last".
func (f *alertFilter) Periods() []option {
	options := make([]option, len(periods))
	for i, p := range periods {
		options[i] = option{p.Value, p.Name, p == f.Period}
	}
	return options
}

// Scope describes the filter's level and period as a phrase to follow the word "alerts",
// such as "of level 7 and up in the last 24 hours".
func (f *alertFilter) Scope() string {
	if f.Level == 0 {
		return "in the last " + f.Period.Name
	}
	return fmt.Sprintf("of level %d and up in the last %s", f.Level, f.Period.Name)
}
