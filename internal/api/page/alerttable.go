package page

import (
	"cmp"
	"fmt"
	"html/template"
	"net/url"
	"strconv"
	"strings"

	"testudo/internal/api/functions/alertapi"
)

// maxGroupsInRow bounds the groups that a row lists. An agent can have 128.
const maxGroupsInRow = 5

// alertTitle returns the alert's description, or "Rule N" if it has none.
func alertTitle(a *alertapi.Row) string {
	if a.Description == "" {
		return "Rule " + strconv.Itoa(a.Rule)
	}
	return a.Description
}

// agentName returns the name of an alert's agent, or else its ID.
func agentName(a *alertapi.Row) string { return cmp.Or(a.AgentName, a.Agent.String()) }

// levelElement returns the HTML for a level, which reads like "12 High".
func levelElement(level int) template.HTML {
	class, word := "low", "Low"
	if level >= alertapi.High {
		class, word = "high", "High"
	} else if level >= alertapi.Medium {
		class, word = "medium", "Medium"
	}
	//nolint:gosec // a number and fixed words contain no markup
	return template.HTML(`<span class="level ` + class + `">` + strconv.Itoa(level) + " " + word + `</span>`)
}

// sameAlert reports whether a and b are rows of the same alert.
func sameAlert(a, b *alertapi.Row) bool { return a.Node == b.Node && a.Position == b.Position }

// TableRows returns the <tr> elements of the template "alert-table". Rendering them with a
// template costs more than all the rest of an update (BenchmarkOpenPages in
// testkit/browser).
//
// An alert's texts come from logs that attackers can influence. Every text must be escaped.
func (l *alertList) TableRows() template.HTML {
	escape := template.HTMLEscapeString
	filters := escape(strings.TrimPrefix(l.Filter.Here(), alertsPath))

	// filterLink returns a link to the list with one more filter. The URLs are cached,
	// because many rows have the same links.
	addresses := map[[2]string]string{}
	filterLink := func(parameter, value, text string) string {
		key := [2]string{parameter, value}
		if addresses[key] == "" {
			addresses[key] = escape(l.Filter.With(parameter, value))
		}
		return `<a href="` + addresses[key] + `">` + escape(text) + `</a>`
	}

	var out strings.Builder
	out.Grow(len(l.Rows) * 800) // a row takes about 800 bytes
	for i := range l.Rows {
		a := &l.Rows[i]
		place := escape(url.PathEscape(a.Node)) + "/" + a.Position.String()
		out.WriteString("\n<tr")
		if !l.brief { // brief lists get no IDs, because one alert may appear in several of them
			fmt.Fprintf(&out, ` id="alert/%s"`, place)
		}
		if l.opened != nil && sameAlert(a, l.opened) {
			out.WriteString(` aria-current="true"`)
		}
		fmt.Fprintf(&out, `><td class="muted">%s</td><td>%s</td>`+"\n", timeElement(a.Time), levelElement(a.Level))
		fmt.Fprintf(&out, `<td class="what"><a href="%s/%s%s">%s</a>`, alertsPath, place, filters, escape(alertTitle(a)))
		if a.Author != "" {
			fmt.Fprintf(&out, ` <span class="muted small">rule by %s</span>`, escape(a.Author))
		}
		if l.ShowAgent {
			fmt.Fprintf(&out, ` <span class="phone">%s</span>`, escape(agentName(a)))
		}
		if !l.brief {
			fmt.Fprintf(&out, ` <span class="raw muted">%s</span>`, escape(a.Hint))
		}
		out.WriteString("</td>")
		if l.ShowAgent {
			fmt.Fprintf(&out, `<td class="wide">%s</td>`, filterLink("agent", a.Agent.String(), agentName(a)))
		}
		if l.ShowRuleAndGroups {
			var groups []string
			for _, group := range a.Groups[:min(len(a.Groups), maxGroupsInRow)] {
				groups = append(groups, filterLink("group", group, group))
			}
			if len(a.Groups) > maxGroupsInRow {
				groups = append(groups, "…")
			}
			rule := strconv.Itoa(a.Rule)
			fmt.Fprintf(&out, `<td class="wide n">%s</td>`+"\n"+`<td class="wide groups">%s</td>`, filterLink("rule", rule, rule), strings.Join(groups, ", "))
		}
		out.WriteString("</tr>")
	}
	return template.HTML(out.String()) //nolint:gosec // every text is escaped above
}
