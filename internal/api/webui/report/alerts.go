package report

import (
	"context"
	"slices"
	"strconv"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/platform/distinct"
)

const (
	notableRows = 15
	maxLevels   = 100
	maxTags     = 40 // of one standard
)

// The queries for alerts that tell of gaps in the data (docs/reference/health-alerts.md).
const (
	healthCondition = "rule.groups:cluster_health data.cluster_health.condition:"

	silenceQuery = healthCondition + "source-silent*"
	dropQuery    = healthCondition + "agent-dropped-lines"
	lossQuery    = healthCondition + "(cluster-outage* or node-down or no-master or agents-events-lost or agents-fell-silent or " +
		"agents-not-accepted or agents-port-closed or agents-refused or agents-share-key or agents-turned-away* or " +
		"agent-data-* or alerts-lost or analysis-alerts-not-written or analysis-not-started or master-raises-no-alerts or " +
		"journald-unreadable or localfile-unreadable or sender-batch-refused or spool-* or syslog-lost-*)"
	outageQuery = "rule:(203 or 204 or 504 or 506)" // an agent's buffer is full, or the agent has disconnected or stopped
)

// Alerts holds the counts of the period.
type Alerts struct {
	Limits
	searchapi.Totals
	Levels []Level   // the highest first
	Oldest time.Time // set if the stored alerts begin only after the period's start
}

// Level is the number of alerts of one level.
type Level struct{ Level, Count int }

// Standard holds the counts of one standard's tags.
type Standard struct {
	Name     string
	Tagged   int // alerts with at least one of its tags
	Controls []Control
	More     bool // there are further controls
}

// Control is the number of alerts with one tag.
type Control struct {
	Tag, Title string // Title is empty for a tag that no shipped rule has
	Count      int
}

// bound formats one end of a period.
func bound(t time.Time) string {
	if t.IsZero() {
		return "all"
	}
	return t.Format(time.RFC3339Nano)
}

// inGroup narrows a query to the report's group.
func (s *Scope) inGroup(query string) string {
	if s.Group == "" {
		return query
	}
	return alertquery.All(alertquery.Term("group", s.Group), query)
}

// search finishes a search, by default of the report's period, and notes its limits in l. It returns
// nil after a failure.
func (c *collector) search(ctx context.Context, l *Limits, r searchapi.Request) *searchapi.Answer {
	if r.Since == "" {
		r.Since = bound(c.Since)
		r.Until = bound(c.Until)
	}
	r.Progress = true
	a, err := searchapi.Finish(ctx, c.ask.Alerts, &r, c.ask.Progress)
	if err != nil {
		l.Failure = c.ask.Explain(err)
		return nil
	}
	if a.Search == nil || len(a.Fields) != len(r.Fields) || a.Totals == nil && r.Operation == searchapi.Top {
		l.Failure = "The node’s answer has no results."
		return nil
	}
	for _, gap := range a.Gaps {
		l.Gaps = distinct.Append(l.Gaps, searchapi.GapText(gap))
	}
	gaps, _ := c.splitNotes(a.Notes)
	l.Gaps = distinct.Append(l.Gaps, gaps...)
	return a
}

func (c *collector) addAlerts(ctx context.Context) {
	s := &c.Alerts
	a := c.search(ctx, &s.Limits, searchapi.Request{
		Operation: searchapi.Top,
		Query:     c.inGroup(""),
		Fields:    []string{alertquery.RuleLevel},
		Limit:     maxLevels,
	})
	if a == nil {
		return
	}
	c.hasAllAlerts = len(a.Gaps) == 0
	s.Totals = *a.Totals
	_, s.Notes = c.splitNotes(a.Notes)
	if a.Oldest.After(c.Since) {
		s.Oldest = a.Oldest
	}
	for _, v := range a.Fields[0].Values {
		level, _ := strconv.Atoi(v.Value) // the index has it as a number
		s.Levels = append(s.Levels, Level{level, v.Count})
	}
	slices.SortFunc(s.Levels, func(a, b Level) int { return b.Level - a.Level })
}

// addCompliance reads the tags from the alerts, because the rules may have changed since.
func (c *collector) addCompliance(ctx context.Context) {
	r := searchapi.Request{Operation: searchapi.Top, Query: c.inGroup(""), Limit: maxTags}
	for _, s := range standards {
		r.Fields = append(r.Fields, s.field)
	}
	t := &c.Compliance
	a := c.search(ctx, &t.Limits, r)
	if a == nil {
		return
	}
	for i, top := range a.Fields {
		if top.Uncertain > 0 {
			t.Gaps = append(t.Gaps, "The counts of "+standards[i].name+" may be too low by "+strconv.Itoa(top.Uncertain)+".")
		}
		if len(top.Values) > 0 {
			t.Rows = append(t.Rows, standards[i].count(top, a.Totals.All))
		}
	}
}

// count names the controls among the tags of some alerts.
func (s *standard) count(tags alertsearch.Top, alerts int) Standard {
	counted := Standard{Name: s.name, Tagged: alerts - tags.Missing, More: tags.More}
	for _, tag := range tags.Values {
		counted.Controls = append(counted.Controls, Control{tag.Value, s.titles[tag.Value], tag.Count})
	}
	return counted
}

// addLosses lists the period's alerts about missing data. A node's trouble concerns every group.
func (c *collector) addLosses(ctx context.Context) {
	c.addList(ctx, &c.Silences, c.inGroup(silenceQuery))
	c.addList(ctx, &c.Losses, "("+c.inGroup(dropQuery)+") or ("+lossQuery+")")
	if c.hidesNodes {
		c.Losses.Gaps = append(c.Losses.Gaps,
			"The nodes’ own outages and losses are left out: they need the permission agent:read for agent 000.")
	}
	if c.members == nil { // so it is unknown whether the user may read agent 000
		c.Losses.Gaps = append(c.Losses.Gaps, c.Absent.Failure)
	}
	outages := searchapi.Request{Operation: searchapi.Groups, Query: c.inGroup(outageQuery), Limit: maxRows}
	if a := c.search(ctx, &c.Outages.Limits, outages); a != nil {
		c.Outages.Rows = a.Groups
		c.Outages.IsCut = a.More
	}
}

func (c *collector) addList(ctx context.Context, t *Table[searchapi.Item], query string) {
	r := searchapi.Request{Operation: searchapi.List, Query: query, Limit: maxRows}
	if a := c.search(ctx, &t.Limits, r); a != nil {
		t.Rows = a.Items
		t.IsCut = a.Cursor != ""
	}
}
