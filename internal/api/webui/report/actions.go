package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/distinct"
	"testudo/internal/platform/sorted"
)

const (
	maxActions = 200
	maxEntries = 10 * inbox.MaxHistory // that a report reads of its period

	rulesPerSearch = 50 // each adds up to two conditions to the query
	maxClosedRules = 4 * rulesPerSearch
)

// Actions holds what users did in the inbox during the period, the newest first.
type Actions struct {
	Table[*Action]
	Users []Closer  // authors of all closings, even if the table is cut
	Since time.Time // where the search for the closings' open alerts began; zero for all time

	all []*Action
}

// Closer sums up one user's closings.
type Closer struct {
	User             string
	Closings, Alerts int
}

// Action is one request of a user, however many groups of alerts it concerns.
type Action struct {
	Time time.Time
	User string
	Kind inbox.Action
	Text string // the reason or the note

	Title      string // of its incident, or else of its highest rule
	Level      int    // the highest
	Rule       int    // of that level
	OtherRules int
	Hosts      []string
	Alerts     int

	// For a closing, these describe its groups when the report was made.
	Open       int  // the number of their open alerts that a search has found
	IsReopened bool // some came after a closing, or were reopened
	IsClosed   bool // a complete search has found none

	entries []*inbox.Entry // one for each group
}

// IsClosing reports whether the action has closed alerts.
func (a *Action) IsClosing() bool { return a.Kind == inbox.Close }

type groupKey struct {
	rule     int
	id, name string
}

// newGroupKey returns a group's key. Only the keys of nodes have a name: nodes share an ID, and an
// agent may be renamed.
func newGroupKey(rule int, id, name string) groupKey {
	if id != agent.Manager.String() {
		name = ""
	}
	return groupKey{rule, id, name}
}

func keyOf(e *inbox.Entry) groupKey { return newGroupKey(e.Rule, e.AgentID, e.AgentName) }

func (c *collector) addActions(ctx context.Context) {
	s := &c.Actions
	within, err := c.history(ctx)
	if err != nil {
		s.Failure = c.ask.Explain(err)
		return
	}
	if within.Total > len(within.Items) {
		s.Gaps = append(s.Gaps, fmt.Sprintf("Only the latest %d of %d changes to groups of alerts were read. Choose a shorter period.",
			len(within.Items), within.Total))
	}
	c.addHistoryGaps(ctx)
	s.all = actionsOf(within.Items)
	s.Users = closersOf(s.all)
	s.keep(s.all, maxActions)
	c.addStates(ctx, slices.DeleteFunc(slices.Clone(s.Rows), func(a *Action) bool { return !a.IsClosing() }))
}

// history returns up to maxEntries of the period's entries, the newest first.
func (c *collector) history(ctx context.Context) (*inbox.History, error) {
	var items []*inbox.Entry
	for {
		h, err := c.ask.History(ctx, inbox.HistoryQuery{
			Since:  bound(c.Since),
			Until:  bound(c.Until),
			Group:  c.Group,
			Offset: len(items),
			Limit:  inbox.MaxHistory,
		})
		if err != nil {
			return nil, err
		}
		for _, gap := range h.Gaps {
			c.Actions.Gaps = distinct.Append(c.Actions.Gaps, gap.String())
		}
		items = append(items, h.Items...)
		if len(h.Items) == 0 || len(items) >= min(h.Total, maxEntries) {
			h.Items = items
			return h, nil
		}
	}
}

// addHistoryGaps notes the lost actions outside the period that may have changed the present state.
func (c *collector) addHistoryGaps(ctx context.Context) {
	s := &c.Actions
	h, err := c.ask.History(ctx, inbox.HistoryQuery{Since: bound(time.Time{}), Group: c.Group, Limit: 1})
	if err != nil {
		s.Gaps = append(s.Gaps, "Actions outside the period may be lost. "+c.ask.Explain(err))
		return
	}
	for _, gap := range h.Gaps {
		if gap.Affects(c.Since) {
			s.Gaps = distinct.Append(s.Gaps, gap.String())
		}
	}
}

// actionsOf joins the entries of each request. They are adjacent in the history.
func actionsOf(entries []*inbox.Entry) (actions []*Action) {
	var a *Action
	for _, e := range entries {
		isSame := a != nil && e.Time.Equal(a.Time) && e.User == a.User && e.Action == a.Kind && e.Text == a.Text
		if !isSame {
			a = &Action{Time: e.Time, User: e.User, Kind: e.Action, Text: e.Text}
			actions = append(actions, a)
		}
		a.entries = append(a.entries, e)
	}
	for _, a := range actions {
		a.sumUp()
	}
	return actions
}

func (a *Action) sumUp() {
	lead := slices.MaxFunc(a.entries, func(x, y *inbox.Entry) int { return cmp.Or(x.Level-y.Level, y.Rule-x.Rule) })
	a.Title = lead.Description
	a.Level = lead.Level
	a.Rule = lead.Rule
	rules, hosts := map[int]bool{}, map[string]bool{}
	for _, e := range a.entries {
		a.Alerts += e.Count
		rules[e.Rule] = true
		hosts[cmp.Or(e.AgentName, e.AgentID)] = true
		if e.Rule == lead.Rule && e.Description != lead.Description {
			a.Title = alertsearch.OneOfSeveral(lead.Description)
		}
	}
	a.OtherRules = len(rules) - 1
	a.Hosts = sorted.Keys(hosts)
}

func closersOf(actions []*Action) []Closer {
	byUser := map[string]Closer{}
	for _, a := range actions {
		if a.IsClosing() {
			sum := byUser[a.User]
			byUser[a.User] = Closer{a.User, sum.Closings + 1, sum.Alerts + a.Alerts}
		}
	}
	return slices.SortedFunc(maps.Values(byUser), func(a, b Closer) int {
		return cmp.Or(b.Closings-a.Closings, cmp.Compare(a.User, b.User))
	})
}

// openGroups holds the results of the searches for open alerts.
type openGroups struct {
	found     map[groupKey]*searchapi.Group
	isCovered map[int]bool // by rule: found has all its open groups
}

// addStates searches for the open alerts of the closings' groups, up to the present. It begins with
// the period, or with the first closed alert if that is earlier.
func (c *collector) addStates(ctx context.Context, closings []*Action) {
	c.Actions.Since = c.Since
	var rules []int
	agents := map[int]map[string]bool{}
	for _, a := range closings {
		for _, e := range a.entries {
			if e.First.Before(c.Actions.Since) {
				c.Actions.Since = e.First
			}
			if agents[e.Rule] == nil {
				agents[e.Rule] = map[string]bool{}
				rules = append(rules, e.Rule)
			}
			agents[e.Rule][e.AgentID] = true
		}
	}
	open := openGroups{found: map[groupKey]*searchapi.Group{}, isCovered: map[int]bool{}}
	for batch := range slices.Chunk(rules[:min(len(rules), maxClosedRules)], rulesPerSearch) {
		c.findOpen(ctx, batch, agents, open)
	}
	for _, a := range closings {
		a.setState(open)
	}
}

// findOpen adds the open groups of some rules. agents has the IDs that matter for each rule.
func (c *collector) findOpen(ctx context.Context, rules []int, agents map[int]map[string]bool, open openGroups) {
	conditions := make([]string, len(rules))
	for i, rule := range rules {
		conditions[i] = "rule:" + strconv.Itoa(rule)
		if len(agents[rule]) == 1 {
			conditions[i] = "(" + conditions[i] + " " + alertquery.Term(alertquery.AgentID, sorted.Keys(agents[rule])[0]) + ")"
		}
	}
	var l Limits
	a := c.search(ctx, &l, searchapi.Request{
		Operation: searchapi.Groups,
		Query:     c.inGroup(strings.Join(conditions, " or ")),
		Since:     bound(c.Actions.Since),
		State:     inbox.Open,
		Limit:     alertsearch.MaxGroups,
	})
	if a == nil {
		c.Actions.Gaps = distinct.Append(c.Actions.Gaps, "It is unknown whether closed alerts were reopened. "+l.Failure)
		return
	}
	c.Actions.Gaps = distinct.Append(c.Actions.Gaps, l.Gaps...)
	for _, rule := range rules {
		open.isCovered[rule] = a.Complete && !a.More
	}
	for i, g := range a.Groups {
		open.found[newGroupKey(g.Rule, g.AgentID, g.AgentName)] = &a.Groups[i]
	}
}

func (a *Action) setState(open openGroups) {
	a.IsClosed = true
	isCounted := map[groupKey]bool{}
	for _, e := range a.entries {
		key := keyOf(e)
		g := open.found[key]
		a.IsClosed = a.IsClosed && g == nil && open.isCovered[e.Rule]
		if g != nil && g.Inbox != nil && !isCounted[key] { // without the inbox, closed alerts count too
			isCounted[key] = true
			a.Open += g.Count
			a.IsReopened = a.IsReopened || g.Inbox.Reopened
		}
	}
}
