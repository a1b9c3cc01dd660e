package alertsearch

import (
	"cmp"
	"context"
	"math"
	"slices"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/inbox"
)

// This file is a node's part of a search by the states of the inbox.

const (
	// A group gets a span for each file. Beyond these limits, of one group and of all, it widens one instead.
	maxGroupSpans   = 32
	maxCountedSpans = 500_000

	maxSelectionMatchers = 256 // of one scanner
)

// UseInbox sets the source of the group states, which depends on the node's role.
func (s *Store) UseInbox(source inbox.Source) { s.inbox.Store(&source) }

// groupStatesFor returns the group states for a request, or nil if it needs none or if the node can't get them.
func (s *Store) groupStatesFor(ctx context.Context, r *request) *inbox.GroupStates {
	source := s.inbox.Load()
	if r.State == "" || source == nil {
		return nil
	}
	groupStates, _ := (*source).GroupStates(ctx, r.Inbox) // the answer says that the node lacks them
	return groupStates
}

// rowStates holds a scanner's buffers for selectState.
type rowStates struct {
	alert    inbox.Alert
	groups   []*inbox.Group
	isClosed []bool // by row
	matchers map[string]*alertquery.Matcher
}

// selectState reduces s.rows to the rows in a state, and sets s.states.isClosed.
func (s *scanner) selectState(want inbox.State) error {
	st := &s.states
	start := s.position(0)
	st.alert = inbox.Alert{Node: s.node, File: inbox.FileOf(start.Day, start.Number)}
	keyOf := s.groupKeys()
	st.groups = s.groupStates.Append(st.groups[:0], len(s.rows), func(i int) inbox.Key { return keyOf(s.rows[i]).inInbox() })
	st.isClosed = slices.Grow(st.isClosed[:0], s.block.Rows())[:s.block.Rows()]
	clear(st.isClosed)
	kept := s.rows[:0]
	for i, row := range s.rows {
		g := st.groups[i]
		if g.MayBeClosed(s.extent.Oldest) {
			var err error
			if st.isClosed[row], err = s.isClosed(row, g); err != nil {
				return err
			}
		}
		if want.Selects(st.isClosed[row], g.IsTaken()) {
			kept = append(kept, row)
		}
	}
	s.rows = kept
	return nil
}

func (s *scanner) isClosed(row int, g *inbox.Group) (isClosed bool, err error) {
	_, level := s.block.Rule(s.block.Kind(row))
	alert := s.inboxAlert(row, s.block.Time(row), level)
	isClosed = g.IsClosed(alert, func(c *inbox.Selection) bool {
		err = s.readText()
		return err == nil && s.matchesSelection(row, c)
	})
	return isClosed, err
}

// inboxAlert describes a row of the block that selectState has seen. The next call overwrites the result.
func (s *scanner) inboxAlert(row int, ms int64, level int) *inbox.Alert {
	a := &s.states.alert
	a.Offset = s.offset(row)
	a.Time = ms
	a.Level = max(level, 0)
	return a
}

// matchesSelection reports whether a row matches the query with which it may have been closed. It needs readText.
func (s *scanner) matchesSelection(row int, c *inbox.Selection) bool {
	m := s.states.matcherOf(c.Query)
	source := s.block.Source(row)
	id := s.block.Agent(source)
	name := s.block.Name(source)
	m.Rows(1, func(test int, rows []alertquery.Truth) {
		switch t := &m.Tests[test]; {
		case t.Op == alertquery.OnNode:
			rows[0] = alertquery.Known(t.Parts[0] == s.node)
		case t.Op == alertquery.InGroup:
			rows[0] = alertquery.Known(slices.Contains(c.Groups, t.Parts[0]))
		case t.Field == alertquery.AgentID:
			rows[0] = alertquery.Known(t.Passes([]byte(id.String())))
		case t.Field == alertquery.AgentName:
			rows[0] = alertquery.Known(len(name) > 0 && t.Passes(name))
		default:
			rows[0] = alertquery.Maybe
		}
	})
	line := s.storedLine(row)
	if c.IsLimited {
		own, _ := onlyAgent(id, string(name)).reduce(line)
		if len(own) != len(line) && hasNegation(parseSelectionQuery(c.Query)) { // the user may have seen the word in a quote
			return false
		}
		line = own
	}
	return m.Line(0, line)
}

func (st *rowStates) matcherOf(text string) *alertquery.Matcher {
	if m := st.matchers[text]; m != nil {
		return m
	}
	if st.matchers == nil || len(st.matchers) == maxSelectionMatchers {
		st.matchers = map[string]*alertquery.Matcher{}
	}
	st.matchers[text] = alertquery.NewMatcher(parseSelectionQuery(text))
	return st.matchers[text]
}

// parseSelectionQuery parses a selection's query. Syntax of a later release matches nothing, so that the
// alerts stay open.
func parseSelectionQuery(text string) *alertquery.Expr {
	query, err := alertquery.Parse(text)
	if err != nil {
		return &alertquery.Expr{Op: alertquery.Or}
	}
	return query
}

// hasNegation reports whether a query contains "not". Such a query matches more alerts if fields are hidden.
func hasNegation(e *alertquery.Expr) bool {
	return e.Op == alertquery.Not || slices.ContainsFunc(e.Args, hasNegation)
}

// Seen says which alerts a Group has counted. Only a search by state has it.
type Seen struct {
	Spans  []inbox.Span `json:"spans"`
	Lowest int          `json:"lowest"` // level
	Closed int          `json:"closed"`

	uncovered int // open alerts of nodes that have sent no spans
}

// see adds an alert to the spans of its group.
func (c *groupCounter) see(seen *Seen, a *inbox.Alert, isClosed bool) {
	if len(seen.Spans) == 0 || a.Level < seen.Lowest {
		seen.Lowest = a.Level
	}
	if isClosed {
		seen.Closed++
	}
	isFull := len(seen.Spans) >= maxGroupSpans || c.spans >= maxCountedSpans
	for i := len(seen.Spans) - 1; i >= 0; i-- {
		if span := &seen.Spans[i]; (isFull || span.To == a.File) && span.Node == a.Node {
			span.Extend(a)
			return
		}
	}
	seen.Spans = append(seen.Spans, inbox.SpanOf(a))
	c.spans++
}

func (s *Seen) add(other Seen) {
	s.Closed += other.Closed
	if len(other.Spans) == 0 {
		return
	}
	if len(s.Spans) == 0 || other.Lowest < s.Lowest {
		s.Lowest = other.Lowest
	}
	s.Spans = slices.Concat(s.Spans, other.Spans)
}

// leaveOut cuts a period out of one node's spans.
func (s *Seen) leaveOut(node string, p period) {
	s.leaveOutOf(func(other string) bool { return other == node }, p)
}

// leaveOutOf cuts a period out of the spans of some nodes.
func (s *Seen) leaveOutOf(concerns func(node string) bool, p period) {
	var kept []inbox.Span
	for _, span := range s.Spans {
		if !concerns(span.Node) || !p.overlaps(period{span.First, span.Last}) {
			kept = append(kept, span)
			continue
		}
		before, after := span, span
		before.Last = p.First - 1
		after.First = p.Last + 1
		if span.First < p.First {
			kept = append(kept, before)
		}
		if span.Last > p.Last {
			kept = append(kept, after)
		}
	}
	s.Spans = kept
}

// leaveOutUnread cuts the periods of unreadable blocks out of all spans, so that their alerts stay open.
func (j *job) leaveOutUnread(r *reply) {
	unread := map[string][]period{}
	if p := j.scan.unreadPeriod(); p != nil {
		unread[j.store.cfg.Node] = []period{*p}
	}
	for node, c := range cmp.Or(r.Bucket, new(bucketReply)).Nodes {
		unread[node] = c.Holes
		if len(c.Problems) > 0 {
			unread[node] = []period{{0, math.MaxInt64}}
		}
	}
	for node, periods := range unread {
		for _, p := range periods {
			for i := range r.Groups.List {
				r.Groups.List[i].Seen.leaveOut(node, p)
			}
		}
	}
}
