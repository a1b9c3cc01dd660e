package webui

import (
	"cmp"
	"fmt"
	"html/template"
	"strconv"
	"strings"

	"testudo/internal/api/functions/alertsearch"
)

// maxGroupsInRow bounds the groups that a row lists. An agent can have 128.
const maxGroupsInRow = 5

// alertTitle returns the alert's description, or "Rule N" if it has none.
func alertTitle(a *alertsearch.Row) string {
	if a.Rule == 0 {
		return cmp.Or(a.Description, "Event without a rule")
	}
	return cmp.Or(a.Description, "Rule "+strconv.Itoa(a.Rule))
}

// agentName returns the name of an alert's agent, or else its ID.
func agentName(a *alertsearch.Row) string { return cmp.Or(a.AgentName, a.Agent.String()) }

// levelElement returns the HTML for a level, which reads like "12 High".
func levelElement(level int) template.HTML {
	class, word := "low", "Low"
	if level >= alertsearch.High {
		class, word = "high", "High"
	} else if level >= alertsearch.Medium {
		class, word = "medium", "Medium"
	}
	//nolint:gosec // a number and fixed words contain no markup
	return template.HTML(`<span class="level ` + class + `">` + strconv.Itoa(level) + " " + word + `</span>`)
}

// TableRows returns the <tr> elements of the template "alert-table". Rendering them with a
// template costs more than all the rest of an update (BenchmarkOpenPages in
// e2e/web).
//
// An alert's texts come from logs that attackers can influence. Every text must be escaped.
func (l *alertList) TableRows() template.HTML {
	escape := template.HTMLEscapeString
	filters := escape(strings.TrimPrefix(l.Filter.Here(), alertsPath))

	// Many rows have the same choices, and building one costs more than finding it.
	choices := map[[2]string]template.HTML{}
	choice := func(kind, value string, build func() template.HTML) template.HTML {
		key := [2]string{kind, value}
		if choices[key] == "" {
			choices[key] = build()
		}
		return choices[key]
	}

	var out strings.Builder
	out.Grow(len(l.Rows) * 1400) // a row takes about 1,400 bytes
	for i := range l.Rows {
		a := &l.Rows[i]
		place := escape(alertPlace(a))
		out.WriteString("\n<tr")
		if !l.Brief { // brief lists get no IDs, because one alert may appear in several of them
			fmt.Fprintf(&out, ` id="alert/%s"`, place)
		}
		if l.IsOpened(a) {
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
		if !l.Brief {
			fmt.Fprintf(&out, ` <span class="raw muted">%s</span>`, linkedHint(a.Hint))
		}
		out.WriteString("</td>")
		if l.ShowAgent {
			fmt.Fprintf(&out, `<td class="wide">%s</td>`, choice(hostPathOf(a), a.AgentName, func() template.HTML { return l.Filter.AgentChoice(a) }))
		}
		if l.ShowRuleAndGroups {
			fmt.Fprintf(&out, `<td class="wide n">%s</td>`+"\n"+`<td class="wide groups">`, choice("rule", strconv.Itoa(a.Rule), func() template.HTML { return l.Filter.RuleChoice(a) }))
			for _, group := range a.Groups[:min(len(a.Groups), maxGroupsInRow)] {
				fmt.Fprintf(&out, "%s ", choice("group", group, func() template.HTML { return l.Filter.FieldChoice("group", group) }))
			}
			if len(a.Groups) > maxGroupsInRow {
				out.WriteString("…")
			}
			out.WriteString("</td>")
		}
		out.WriteString("</tr>")
	}
	return template.HTML(out.String()) //nolint:gosec // every text is escaped above
}
