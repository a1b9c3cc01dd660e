package integration

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
)

// This file words the messages that stand for several alerts.

// The placeholders that can show a message's number of alerts.
const (
	countField       = "count"
	descriptionField = "rule.description"
)

// showsCount reports whether a message would say how many alerts it stands for.
func (w *webhook) showsCount() bool {
	return w.template == nil || w.template.uses(countField) || w.template.uses(descriptionField)
}

func (m *message) count() int {
	if m.Fold == nil {
		return 1
	}
	return m.Fold.Count
}

// isMixed reports whether the message covers several agents or rules.
func (m *message) isMixed() bool {
	return m.Fold != nil && (m.Fold.AgentID == "" || m.Fold.RuleID == 0)
}

// countPrefix returns the text before the rule's description; "" for a single alert.
func (m *message) countPrefix() string {
	switch {
	case m.Fold == nil:
		return ""
	case m.Fold.RuleID == 0:
		return fmt.Sprintf("%d alerts of several rules, such as: ", m.Fold.Count)
	case m.Fold.AgentID == "":
		return fmt.Sprintf("%d alerts of several agents: ", m.Fold.Count)
	}
	return fmt.Sprintf("%d alerts: ", m.Fold.Count)
}

// span returns the number and the times of the alerts; "" for a single alert.
func (m *message) span() string {
	if m.Fold == nil {
		return ""
	}
	shown := "the first"
	if m.Fold.ShowsLater {
		shown = "one of them"
	}
	first := m.Fold.First.UTC().Format(time.DateTime)
	last := m.Fold.Last.UTC().Format(time.DateTime)
	return fmt.Sprintf("%d from %s to %s UTC; this is %s", m.Fold.Count, first, last, shown)
}

func (m *message) linkText() string {
	if m.Fold == nil {
		return "Open the alert"
	}
	return "Open the alerts"
}

// searchFor returns the parameters with which the web UI lists a node's folded alerts. device is that
// of one of them.
func searchFor(f *forward.Fold, node, device string) url.Values {
	query := fmt.Sprintf("node:%s level:%d", quoteValue(node), f.Level)
	if f.RuleID != 0 {
		query += fmt.Sprint(" rule:", f.RuleID)
	}
	if f.AgentID != "" {
		query += " agent:" + quoteValue(f.AgentID)
	}
	if f.AgentID != "" && device != "" {
		query += " agent.name:" + quoteValue(device)
	}
	until := f.Last.Add(time.Millisecond) // a search excludes its end
	return url.Values{
		"query": {query}, "view": {"list"},
		"since": {f.First.UTC().Format(time.RFC3339Nano)}, "until": {until.UTC().Format(time.RFC3339Nano)},
	}
}

// quoteValue writes a value in the language of searches (docs/reference/search.md).
func quoteValue(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }
