package webui

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/distinct"
)

const (
	// timelineSpan is how far a timeline reaches before and after the opened alert.
	timelineSpan = time.Hour

	maxEarlierGroups = 20
	maxLaterGroups   = 200

	// maxLaterAlerts is how many later alerts a timeline reads one by one. The most frequent
	// rules stay groups, so that they can't crowd out the others.
	maxLaterAlerts = 2000
	maxFoldedRules = 50 // keeps the query that excludes them within its limits
)

// timeline holds the alerts that share their agent or their address with the opened one. Its
// Result sums up the state, counts and gaps of its searches.
type timeline struct {
	*alertList
	Title string
	Steps []*timelineStep

	LacksEarlier, LacksLater bool // a limit has left out steps
}

// newTimeline returns a timeline that is ready to search.
func newTimeline(a *alertsearch.Row, title, condition string) *timeline {
	at := a.Time.Truncate(time.Second)
	query := url.Values{
		"query": {condition},
		"since": {instant(at.Add(-timelineSpan))},
		"until": {instant(at.Add(timelineSpan))},
	}
	if a.Position.Archive {
		query.Set("archives", "1")
	}
	sum := &alertsearch.Result{Done: true, Progress: 1}
	list := &alertList{Result: sum, Filter: must(parseAlertFilter(query)), Opened: a}
	return &timeline{alertList: list, Title: title}
}

// instant formats t as a bound of a period, which can't be before 1970.
func instant(t time.Time) string {
	return time.UnixMilli(max(t.UnixMilli(), 0)).UTC().Format(time.RFC3339Nano)
}

// search fills in the timeline. It searches the times before, at and after the opened alert
// separately, so that no group spans it.
func (l *timeline) search(ctx context.Context, find func(context.Context, alertsearch.Query) (*alertsearch.Result, error)) error {
	before, during, after := l.Filter.selection(), l.Filter.selection(), l.Filter.selection()
	before.Until = instant(l.Opened.Time)
	before.Groups = maxEarlierGroups
	during.Since = before.Until
	during.Until = instant(l.Opened.Time.Add(time.Millisecond))
	during.Rows = maxLaterAlerts
	during.Count = true
	after.Since = during.Until
	after.Groups = maxLaterGroups

	var found [3]*alertsearch.Result
	var errs [3]error
	var wg sync.WaitGroup
	for i, q := range []alertsearch.Query{before, during, after} {
		found[i] = &alertsearch.Result{Done: true, Progress: 1}
		if q.Since != q.Until {
			wg.Go(func() { found[i], errs[i] = find(ctx, q) })
		}
	}
	wg.Wait()
	if err := cmp.Or(errs[:]...); err != nil {
		return err
	}

	for _, part := range found {
		l.include(part)
	}
	earlier, tied, later := found[0], found[1], found[2]
	l.LacksEarlier = earlier.MoreGroups || tied.Older != ""
	l.LacksLater = later.MoreGroups || tied.Older != ""
	rows := tied.Rows
	folded, rest := splitFrequent(after, later.Groups)
	if l.Done && len(folded) < len(later.Groups) {
		single, err := find(ctx, rest)
		if err != nil {
			return err
		}
		l.include(single)
		l.LacksLater = l.LacksLater || single.Older != ""
		rows = slices.Concat(single.Rows, rows)
	} else {
		folded = later.Groups
	}
	l.Steps = arrangeSteps(l.Opened, slices.Concat(earlier.Groups, folded), rows)
	return nil
}

// splitFrequent returns the groups of the rules that have too many alerts to read, and a query for
// the other alerts of q.
func splitFrequent(q alertsearch.Query, groups []alertsearch.Group) (frequent []alertsearch.Group, rest alertsearch.Query) {
	counts := map[int]int{}
	byRule := map[int][]alertsearch.Group{}
	total := 0
	for _, g := range groups {
		counts[g.Rule] += g.Count
		byRule[g.Rule] = append(byRule[g.Rule], g)
		total += g.Count
	}
	conditions := []string{q.Text}
	commonestFirst := func(a, b int) int { return cmp.Or(counts[b]-counts[a], a-b) }
	for i, rule := range slices.SortedFunc(maps.Keys(counts), commonestFirst) {
		if total <= maxLaterAlerts {
			break
		}
		if i == maxFoldedRules {
			return groups, q
		}
		total -= counts[rule]
		frequent = append(frequent, byRule[rule]...)
		conditions = append(conditions, negate(ruleCondition(rule)))
	}
	q.Text = alertquery.All(conditions...)
	q.Groups = 0
	q.Rows = maxLaterAlerts
	return frequent, q
}

// include adds the outcome of one search to l.Result.
func (l *timeline) include(part *alertsearch.Result) {
	l.Done = l.Done && part.Done
	l.Progress = min(l.Progress, part.Progress)
	l.Counts.Add(part.Counts)
	l.Gaps = distinct.Append(l.Gaps, part.Gaps...)
	l.Notes = distinct.Append(l.Notes, part.Notes...)
}

// Offset formats one of a step's times relative to the opened alert, as "3 min before".
func (l *timeline) Offset(s *timelineStep, t time.Time) string {
	distance := "just"
	if d := t.Sub(l.Opened.Time).Abs().Round(time.Second); d > 0 {
		distance = roughly(d)
	}
	switch s.side {
	case sideBefore:
		return distance + " before"
	case sideAfter:
		return distance + " after"
	case sideOpened:
		return "this " + l.Filter.Noun()
	default:
		return "same time"
	}
}

// StepAlerts returns the URL of the list of the alerts that have a step's rule, agent and times.
func (l *timeline) StepAlerts(s *timelineStep) string {
	query := alertquery.All(l.Filter.Text, ruleCondition(s.Rule), agentCondition(&s.Latest))
	until := instant(s.Last.Add(time.Millisecond))
	return l.Filter.With("view", listView, "query", query, "since", instant(s.First), "until", until)
}
