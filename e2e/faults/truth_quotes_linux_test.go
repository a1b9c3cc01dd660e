package faults

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"testudo/api/client"
)

const (
	rushRulePath = "etc/rules/rush.yml"
	// rushRule counts the sales of all agents of a node together.
	rushRule = `sources: [{logsource: {product: till}, format: log, when: {_location: /var/log/till}}]
---
{title: Till, name: till, logsource: {product: till}, detection: {words: [sold], condition: words}}
---
{title: Rush, level: low, correlation: {type: event_count, rules: [till], timespan: 1h, condition: {gte: 4}}}
`
)

// quotesOf returns the earlier lines of an alert, and whether it says that it lacks something.
func quotesOf(alert client.Alert) (lines []string, isWithheld bool) {
	var fields struct {
		Earlier  string `json:"previous_output"`
		Withheld string
	}
	_ = json.Unmarshal(alert.Alert, &fields) // a damaged alert has no lines, which is noticed
	return strings.FieldsFunc(fields.Earlier, func(r rune) bool { return r == '\n' }), fields.Withheld != ""
}

func (w *truth) isHiddenLine(line string) bool {
	return !slices.ContainsFunc(w.hosts, func(h *truthHost) bool { return h.isInShop && strings.HasPrefix(line, "sold "+h.id+"-") })
}

// askQuotes checks that the user of one group sees and finds only that group's lines in the alerts
// of a correlation.
func (w *truth) askQuotes(m *machine) string {
	const query = "rule.description:Rush"
	whole, err := w.search(m.admin, query)
	if err != nil {
		return w.judgeError(m, "a search", err)
	}
	reduced, err := w.search(m.clerk, query)
	if err != nil {
		return w.judgeError(m, "a search", err)
	}
	for _, alert := range reduced.alerts {
		got, isWithheld := quotesOf(alert)
		if slices.ContainsFunc(got, w.isHiddenLine) {
			return w.lie(fmt.Sprintf("%s is shown %q", shopUser, got))
		}
		i := slices.IndexFunc(whole.alerts, func(a client.Alert) bool { return a.Reference == alert.Reference })
		if i < 0 { // it is newer than the first search
			continue
		}
		all, _ := quotesOf(whole.alerts[i])
		want := slices.DeleteFunc(slices.Clone(all), w.isHiddenLine)
		wrong := fmt.Sprintf("of the lines %q, %s gets %s", all, shopUser, alert.Alert)
		if isWithheld && len(got) < len(want) { // a node needs some seconds to learn a new agent's groups
			return wrong
		}
		if len(all) == 0 || !slices.Equal(got, want) || isWithheld != (len(want) < len(all)) {
			return w.lie(wrong)
		}
	}
	hidden := w.hosts[slices.IndexFunc(w.hosts, func(h *truthHost) bool { return !h.isInShop })]
	found, err := w.search(m.clerk, `"sold `+hidden.id+`"`)
	if err != nil {
		return w.judgeError(m, "a search", err)
	}
	if len(found.alerts) > 0 {
		return w.lie(fmt.Sprintf("%s finds a line of agent %s in %s", shopUser, hidden.id, found.alerts[0].Alert))
	}
	return ""
}
