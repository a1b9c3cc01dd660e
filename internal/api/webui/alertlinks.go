package webui

import (
	"html/template"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
)

const (
	alertsPath = prefix + "alerts"

	// maxAlertsAddress bounds the URL of a list, in bytes, because every link in the list
	// repeats it. Proxies have a similar limit.
	maxAlertsAddress = 8 << 10
)

// fits reports whether a list with this many rows may have this address.
func fits(address string, rows int) bool {
	return len(address)*max(rows, alertsPerPage) <= maxAlertsAddress*alertsPerPage
}

// link returns path with the filter's parameters, after the changes. These are pairs of a
// name and a value; an empty value removes the parameter.
func (f *alertFilter) link(path string, changes ...string) string {
	values := maps.Clone(f.values)
	for change := range slices.Chunk(changes, 2) {
		values.Del(change[0])
		if change[1] != "" {
			values.Set(change[0], change[1])
		}
	}
	return address(path, values, "", "")
}

// With returns the URL of the view's first page after the changes; see link.
func (f *alertFilter) With(changes ...string) string { return f.link(alertsPath, changes...) }

// Here returns the URL of the view that f describes.
func (f *alertFilter) Here() string { return f.at(alertsPath) }

// at is like link, but stays on the same page of the list.
func (f *alertFilter) at(path string, changes ...string) string {
	if f.limit != alertsPerPage {
		changes = append(changes, "limit", strconv.Itoa(f.limit))
	}
	return f.link(path, append(changes, "before", f.cursor)...)
}

// Open returns the URL of an alert, with this view beside it.
func (f *alertFilter) Open(a *alertsearch.Row) string { return f.at(alertsPath + "/" + alertPlace(a)) }

// alertPlace returns the two segments of a path that identify an alert.
func alertPlace(a *alertsearch.Row) string {
	return url.PathEscape(a.Node) + "/" + url.PathEscape(a.Reference().String())
}

// More returns the URL of the view with as many rows as possible, or "" if it has them already.
func (f *alertFilter) More() string {
	if more := f.With("limit", strconv.Itoa(maxLimit)); f.limit < maxLimit && fits(more, maxLimit) {
		return more
	}
	return ""
}

// Views returns the tabs above the results.
func (f *alertFilter) Views() (tabs []tab) {
	add := func(name, view string, isCurrent bool) {
		tabs = append(tabs, tab{link{name, f.With("view", view, "field", "")}, isCurrent})
	}
	rows, groups := "", flatGroupsView
	if f.Text != "" || f.Archives {
		rows, groups = inboxView, ""
	}
	if !f.Archives {
		add("Inbox", rows, f.IsInbox)
	}
	add("Groups", groups, f.View == groupsView && !f.IsInbox)
	add("List", listView, f.View == listView)
	add("Top values", topView, f.View == topView)
	return tabs
}

// Periods returns links to the usual periods.
func (f *alertFilter) Periods() (tabs []tab) {
	for _, p := range [][2]string{{"1h", "Last hour"}, {"24h", "24 hours"}, {"7d", "7 days"}, {"30d", "30 days"}, {"all", "All time"}} {
		tabs = append(tabs, tab{link{p[1], f.With("since", p[0], "until", "")}, p[0] == f.sinceOrAll() && f.Until == ""})
	}
	return tabs
}

// Hidden returns the parameters that a form must pass on, if it has fields for the named ones.
func (f *alertFilter) Hidden(fields ...string) url.Values {
	values := maps.Clone(f.values)
	for _, name := range fields {
		values.Del(name)
	}
	return values
}

// narrowed returns the URL of a view with one more condition, or "" if that is too long. It
// keeps the level and the state in effect, which the longer query would otherwise lift.
func (f *alertFilter) narrowed(view, condition string) string {
	level := f.values.Get("level")
	if f.Level > 0 {
		level = strconv.Itoa(f.Level)
	}
	to := f.With("query", alertquery.All(f.Text, condition), "level", level, "state", string(f.State), "view", view)
	if fits(to, alertsPerPage) {
		return to
	}
	return ""
}

// negate returns the opposite of a single condition.
func negate(condition string) string {
	if rest, ok := strings.CutPrefix(condition, "not "); ok {
		return rest
	}
	return "not " + condition
}

// ruleCondition selects a rule's alerts. Rule 0 stands for the archived events without a rule.
func ruleCondition(id int) string {
	if id == 0 {
		return negate(alertquery.RuleID + ":*")
	}
	return alertquery.Term(alertquery.RuleID, strconv.Itoa(id))
}

// agentCondition selects the alerts of the same agent. Nodes and devices share an ID, and differ by name.
func agentCondition(a *alertsearch.Row) string {
	id := alertquery.Term(alertquery.AgentID, a.Agent.String())
	if a.Agent != agent.Manager || a.AgentName == "" {
		return id
	}
	return "(" + alertquery.All(id, alertquery.Term(alertquery.AgentName, a.AgentName)) + ")"
}

// choice returns text as a link that narrows the view to a condition, followed by a link that
// excludes it. subject names the value in the links' labels. If the value has a view at path, text
// leads there, and the narrowing link becomes a symbol.
func (f *alertFilter) choice(text, subject, condition, path string) template.HTML {
	escape := template.HTMLEscapeString
	symbol := func(class, to, label string) string {
		return `<a class="` + class + `" href="` + escape(to) + `" title="` + escape(label) + `" aria-label="` + escape(label) + `"></a>`
	}
	html := escape(text)
	if path != "" {
		html = `<a href="` + escape(path) + `">` + html + `</a>`
	}
	if only, without := f.narrowed(f.View, condition), f.narrowed(f.View, negate(condition)); only != "" && without != "" {
		if path != "" {
			html += symbol("only", only, "Only "+subject)
		} else {
			html = `<a href="` + escape(only) + `" title="Only ` + escape(subject) + `">` + html + `</a>`
		}
		html = `<span class="choice">` + html + symbol("without", without, "Without "+subject) + `</span>`
	}
	return template.HTML(html) //nolint:gosec // every text is escaped above
}

// RuleChoice returns the choice of an alert's rule.
func (f *alertFilter) RuleChoice(a *alertsearch.Row) template.HTML {
	if a.Rule == 0 {
		return f.choice("None", "events that matched no rule", ruleCondition(0), "")
	}
	return f.choice(strconv.Itoa(a.Rule), "rule "+strconv.Itoa(a.Rule), ruleCondition(a.Rule), "")
}

// AgentChoice returns the choice of an alert's agent.
func (f *alertFilter) AgentChoice(a *alertsearch.Row) template.HTML {
	return f.choice(agentName(a), "agent "+agentName(a), agentCondition(a), hostPathOf(a))
}

// FieldChoice returns the choice of a field's value, or only the value if it can't be searched for.
func (f *alertFilter) FieldChoice(field, value string) template.HTML {
	if len(value) > alertsearch.MaxText {
		return template.HTML(template.HTMLEscapeString(value)) //nolint:gosec // it is escaped
	}
	text := value
	if strings.TrimSpace(value) == "" {
		text = strconv.Quote(value)
	}
	return f.choice(text, "this "+field, alertquery.Term(field, value), valuePath(field, value))
}

// token matches the parts of a query between the spaces outside quotes, with a "not" before them.
var token = lazyregexp.New(`(?i)(not\s+)?("[^"]*"|\S)+`)

// PartsOfWords returns the URL of a search that also finds the query's words inside longer
// words, or "" if that can't find more.
func (f *alertFilter) PartsOfWords() string {
	wider := token.ReplaceAllStringFunc(f.Text, func(text string) string {
		if e, err := alertquery.Parse(text); err == nil && e.Op == alertquery.Words && e.Field == "" && len(e.Parts) == 1 && text[0] != '(' {
			return "*" + text + "*"
		}
		return text
	})
	if word, _ := searchapi.WhyEmpty(f.Text); word == "" || wider == f.Text {
		return ""
	}
	return f.With("query", wider)
}

// FieldNote returns advice about the query's fields for a search without matches, or "".
func (f *alertFilter) FieldNote() string {
	_, note := searchapi.WhyEmpty(f.Text)
	return note
}
