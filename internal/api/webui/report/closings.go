package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/distinct"
)

const (
	maxThreads       = 200
	maxThreadEntries = 30
	maxEntries       = 10 * inbox.MaxHistory // that a report reads of its period
	threadsPerSearch = 50                    // each adds two conditions to the query
)

// Closings holds the groups of alerts that were closed in the period, the highest levels first.
type Closings struct {
	Table[*Thread]
	Users []Closer // authors of all closings, even if the table is cut
}

// Closer sums up one user's closings.
type Closer struct {
	User             string
	Closings, Alerts int
}

// Thread holds the history and the present state of one group of alerts.
type Thread struct {
	Closing *inbox.Entry   // the last one in the period
	Title   string         // fits all closings of the period
	Entries []*inbox.Entry // the oldest first
	Omitted int            // further entries

	Open     *searchapi.Group // the group's alerts that are open now; may be nil
	IsClosed bool             // a complete search has found none
	Since    time.Time        // where that search began; zero for all time
}

type threadKey struct {
	rule     int
	id, name string
}

// newThreadKey returns a group's key. Only the keys of nodes have a name: nodes share an ID, and an
// agent may be renamed.
func newThreadKey(rule int, id, name string) threadKey {
	if id != agent.Manager.String() {
		name = ""
	}
	return threadKey{rule, id, name}
}

func keyOf(e *inbox.Entry) threadKey { return newThreadKey(e.Rule, e.AgentID, e.AgentName) }

func (c *collector) addClosings(ctx context.Context) {
	s := &c.Closings
	within, err := c.history(ctx, c.Since, c.Until, maxEntries)
	if err != nil {
		s.Failure = c.ask.Explain(err)
		return
	}
	if within.Total > len(within.Items) {
		s.Gaps = append(s.Gaps, fmt.Sprintf("Only the latest %d of %d actions were read. Choose a shorter period.",
			len(within.Items), within.Total))
	}
	for _, gap := range within.Gaps {
		s.Gaps = append(s.Gaps, gap.String())
	}
	s.Users = closersOf(within.Items)
	s.keep(threadsOf(within.Items), maxThreads)
	if len(s.Rows) == 0 {
		return
	}

	var earlier []*inbox.Entry
	if !c.Since.IsZero() {
		earlier = c.surrounding(ctx, "before", time.Time{}, c.Since)
	}
	entries := map[threadKey][]*inbox.Entry{}
	later := c.surrounding(ctx, "after", c.Until, time.Time{})
	for _, e := range slices.Backward(slices.Concat(later, within.Items, earlier)) {
		key := keyOf(e)
		entries[key] = append(entries[key], e)
		if e.Action == inbox.Close && e.Time.Before(c.Since) { // these entries led to an earlier closing
			delete(entries, key)
		}
	}
	for _, t := range s.Rows {
		t.setEntries(entries[keyOf(t.Closing)])
	}
	for batch := range slices.Chunk(s.Rows, threadsPerSearch) {
		c.addStates(ctx, batch)
	}
}

// history returns up to limit of a period's entries, the newest first.
func (c *collector) history(ctx context.Context, since, until time.Time, limit int) (*inbox.History, error) {
	var items []*inbox.Entry
	for {
		h, err := c.ask.History(ctx, inbox.HistoryQuery{
			Since:  bound(since),
			Until:  bound(until),
			Group:  c.Group,
			Offset: len(items),
			Limit:  inbox.MaxHistory,
		})
		if err != nil {
			return nil, err
		}
		items = append(items, h.Items...)
		if len(h.Items) == 0 || len(items) >= min(h.Total, limit) {
			h.Items = items
			return h, nil
		}
	}
}

// surrounding returns the entries on one side of the period, and notes if it lacks any.
func (c *collector) surrounding(ctx context.Context, side string, since, until time.Time) []*inbox.Entry {
	s := &c.Closings
	h, err := c.history(ctx, since, until, inbox.MaxHistory)
	if err != nil {
		s.Gaps = append(s.Gaps, "The actions "+side+" the period are missing. "+c.ask.Explain(err))
		return nil
	}
	for _, gap := range h.Gaps {
		if gap.Affects(c.Since) { // a lost action may have changed the present state
			s.Gaps = distinct.Append(s.Gaps, gap.String())
		}
	}
	if h.Total > len(h.Items) {
		s.Gaps = append(s.Gaps, fmt.Sprintf("Of the actions %s the period, only the latest %d were read.", side, len(h.Items)))
	}
	return h.Items
}

func closersOf(entries []*inbox.Entry) []Closer {
	byUser := map[string]Closer{}
	for _, e := range entries {
		if e.Action == inbox.Close {
			sum := byUser[e.User]
			byUser[e.User] = Closer{e.User, sum.Closings + 1, sum.Alerts + e.Count}
		}
	}
	return slices.SortedFunc(maps.Values(byUser), func(a, b Closer) int {
		return cmp.Or(b.Closings-a.Closings, cmp.Compare(a.User, b.User))
	})
}

// threadsOf returns a Thread, still without entries, for each closed group. The entries come newest first.
func threadsOf(entries []*inbox.Entry) (threads []*Thread) {
	known := map[threadKey]*Thread{}
	for _, e := range entries {
		switch t := known[keyOf(e)]; {
		case e.Action != inbox.Close:
		case t != nil:
			t.Title = alertsearch.CommonTitle(t.Title, e.Description)
		default:
			t = &Thread{Closing: e, Title: e.Description}
			known[keyOf(e)] = t
			threads = append(threads, t)
		}
	}
	slices.SortStableFunc(threads, func(a, b *Thread) int { return b.Closing.Level - a.Closing.Level })
	return threads
}

// setEntries keeps the entries that lead up to the closing, and later ones if there is room.
func (t *Thread) setEntries(all []*inbox.Entry) {
	first := max(slices.Index(all, t.Closing)+1-maxThreadEntries, 0)
	t.Entries = all[first:min(first+maxThreadEntries, len(all))]
	t.Omitted = len(all) - len(t.Entries)
}

// addStates searches for the threads' open alerts, up to the present. It begins with the period, or with
// the first closed alert if that is earlier.
func (c *collector) addStates(ctx context.Context, threads []*Thread) {
	since := c.Since
	conditions := make([]string, len(threads))
	for i, t := range threads {
		conditions[i] = fmt.Sprintf("(rule:%d %s)", t.Closing.Rule, alertquery.Term(alertquery.AgentID, t.Closing.AgentID))
		for _, e := range t.Entries {
			if e.Action == inbox.Close && e.First.Before(since) {
				since = e.First
			}
		}
	}
	var l Limits
	a := c.search(ctx, &l, searchapi.Request{
		Operation: searchapi.Groups,
		Query:     strings.Join(conditions, " or "),
		Since:     bound(since),
		State:     inbox.Open,
		Limit:     alertsearch.MaxGroups,
	})
	if a == nil {
		c.Closings.Gaps = distinct.Append(c.Closings.Gaps, "The groups’ present states are unknown. "+l.Failure)
		return
	}
	c.Closings.Gaps = distinct.Append(c.Closings.Gaps, l.Gaps...)
	for _, t := range threads {
		i := slices.IndexFunc(a.Groups, func(g searchapi.Group) bool {
			return newThreadKey(g.Rule, g.AgentID, g.AgentName) == keyOf(t.Closing)
		})
		t.IsClosed = i < 0 && a.Complete && !a.More
		t.Since = since
		if i >= 0 && a.Groups[i].Inbox != nil { // without the inbox, closed alerts count too
			t.Open = &a.Groups[i]
		}
	}
}
