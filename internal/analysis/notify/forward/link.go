package forward

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/config"
)

const alertsPath = "/page/alerts"

// Links makes the links from messages to the web UI.
type Links struct {
	PageURL string // without it there are no links
	Node    string // the node that has raised the alerts
}

// LinksOf returns the Links of a node with the configuration cfg.
func LinksOf(cfg *config.Config) Links {
	return Links{PageURL: cfg.PageURL(), Node: cfg.Cluster.NodeName}
}

// To returns the address of an alert, or of the list of the alerts that it stands for.
func (l Links) To(a *Alert) string {
	list := l.PageURL + alertsPath
	switch {
	case l.PageURL == "":
		return ""
	case a.link != "":
		return a.link
	case a.Fold != nil && (a.Fold.Count > 1 || a.File == ""):
		return list + "?" + l.searchFor(a.Fold, a.Device).Encode()
	case a.File == "": // a sample
		return list
	case strings.HasPrefix(a.Record, textStart): // the web UI reads alerts.json, and alerts.log has only whole seconds
		second := &Fold{Level: a.Level, RuleID: a.RuleID, First: a.Time, Last: a.Time.Add(time.Second - time.Millisecond)}
		return list + "?" + l.searchFor(second, "").Encode()
	}
	return list + "/" + url.PathEscape(l.Node) + "/" + a.Place()
}

// toLevels returns the address of the list of the node's alerts of some levels and times, or "".
func (l Links) toLevels(lowest, highest int, times span) string {
	if l.PageURL == "" {
		return ""
	}
	all := &Fold{
		Level: highest, Noise: &Noise{LowestLevel: lowest, HasMoreRules: true},
		First: time.UnixMilli(times.Since), Last: time.UnixMilli(times.Until - 1),
	}
	return l.PageURL + alertsPath + "?" + l.searchFor(all, "").Encode()
}

// searchFor returns the parameters with which the web UI lists folded alerts. device is that of one of them.
func (l Links) searchFor(f *Fold, device string) url.Values {
	query := "node:" + quoteValue(l.Node) + " " + f.ruleQuery()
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

// ruleQuery returns the conditions for the alerts' levels and rules.
func (f *Fold) ruleQuery() string {
	switch {
	case f.RuleID != 0:
		return fmt.Sprintf("level:%d rule:%d", f.Level, f.RuleID)
	case f.Noise == nil:
		return fmt.Sprintf("level:%d", f.Level)
	}
	levels := fmt.Sprintf("level:%d..%d", f.Noise.LowestLevel, f.Level)
	if f.Noise.HasMoreRules {
		return levels
	}
	rules := make([]string, len(f.Noise.Rules))
	for i, id := range f.Noise.Rules {
		rules[i] = strconv.Itoa(id)
	}
	return levels + " rule:(" + strings.Join(rules, " or ") + ")"
}

// quoteValue writes a value in the language of searches (docs/reference/search.md).
func quoteValue(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }
