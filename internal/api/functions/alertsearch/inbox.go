package alertsearch

import (
	"context"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/inbox"
)

// This file is the asking node's part of a search by the states of the inbox.

// inboxView is the master's inbox at the start of a search.
type inboxView struct {
	inbox.Status
	Failure string // why the inbox is unavailable
}

// viewInbox gets the inbox's status from the master. It has no cache, so that a change shows at once on every node.
func (c *Cluster) viewInbox(ctx context.Context, who User, q *Query) inboxView {
	if q.State == "" {
		return inboxView{}
	}
	a, err := call[answer[inbox.Status]](ctx, c.cfg.Calls, who, inboxRequest(inbox.StatusFunction))
	if err != nil {
		return inboxView{Failure: "The inbox is unavailable. " + err.Error()}
	}
	return inboxView{Status: a.Data}
}

func inboxRequest(function string) *dapi.Request {
	return &dapi.Request{Function: dapi.Callable(inbox.Module, function), Type: dapi.LocalMaster}
}

// needsGroupStates reports whether only alerts that somebody has touched can match.
func (q *Query) needsGroupStates() bool { return q.State == inbox.Taken || q.State == inbox.Closed }

const noStandings = "The master hasn’t said who has taken or closed these groups. "

// These end the notes that say that a search may have listed closed alerts as open.
const (
	listsClosed     = " So closed alerts are listed too."
	forgetsClosings = " Alerts that were closed then count as open."
	nodeListsClosed = " So its alerts count as open, and can’t be closed."
)

// DoubtsState reports whether a result's note says that some closed alerts count as open.
func DoubtsState(note string) bool {
	return IgnoresState(note) || strings.HasSuffix(note, forgetsClosings) || strings.HasSuffix(note, nodeListsClosed)
}

// IgnoresState reports whether a result's note says that the search had no inbox.
func IgnoresState(note string) bool { return strings.HasSuffix(note, listsClosed) }

// searchInbox is search with the states of the inbox. Without an inbox, all alerts count as open.
func (c *Cluster) searchInbox(ctx context.Context, who User, q Query, view inboxView) *Result {
	switch {
	case q.State == "":
		return c.search(ctx, who, q, inbox.Version{})
	case view.Failure != "" && q.needsGroupStates():
		parts := []part{{node: Node{Name: c.cfg.Node}, err: sentence(view.Failure)}}
		found, _ := merge(&request{Query: q}, parts, sentence(view.Failure))
		return found
	case view.Failure != "":
		q.State = ""
		return c.search(ctx, who, q, inbox.Version{}).withNote(view.Failure + listsClosed)
	}
	found := new(*c.search(ctx, who, q, view.Version)) // other requests may share the original
	found.Inbox = view.Version
	for _, gap := range view.Gaps {
		if gap.Affects(found.Since) {
			found = found.withNote(gap.String() + forgetsClosings)
		}
	}
	if !found.Done || len(found.Groups) == 0 || q.Fold != nil {
		return found
	}
	found.Groups = slices.Clone(found.Groups)
	if err := c.addStandings(ctx, who, &q, found.Groups); err != nil {
		return found.withNote(noStandings + err.Error())
	}
	return found
}

// withNote returns a copy of r with a further note.
func (r *Result) withNote(note string) *Result {
	noted := *r
	noted.Notes = append(slices.Clip(r.Notes), note)
	return &noted
}

// addStandings gives each group its standing, with a ticket of its own.
func (c *Cluster) addStandings(ctx context.Context, who User, q *Query, groups []Group) error {
	sightOf := q.sights()
	listed := make([]inbox.Listed, len(groups))
	for i := range groups {
		listed[i].Sight = sightOf(&groups[i], groups[i].Title())
	}
	standings, err := c.standingsOf(ctx, who, listed)
	for i, standing := range standings {
		groups[i].Standing = standing
	}
	return err
}

// sights returns a function that says which alerts of a group the valid query q has shown.
func (q *Query) sights() func(g *Group, title string) inbox.Sight {
	query, named := q.withinGroups()
	return func(g *Group, title string) inbox.Sight {
		selection := inbox.Selection{Spans: g.Seen.Spans, Lowest: g.Seen.Lowest, Highest: g.Level, Query: query}
		selection.Groups = slices.DeleteFunc(slices.Clone(named), func(name string) bool { return !slices.Contains(g.Latest.Groups, name) })
		return inbox.Sight{
			Key:         g.key().inInbox(),
			Selection:   selection,
			Description: title,
			AgentName:   g.Latest.AgentName,
			Open:        g.Count - g.Seen.Closed,
			Closed:      g.Seen.Closed,
			Uncovered:   g.Seen.uncovered,
		}
	}
}

// standingsOf returns the standing of each group, or none after an error.
func (c *Cluster) standingsOf(ctx context.Context, who User, groups []inbox.Listed) (standings []*inbox.Standing, _ error) {
	for batch := range slices.Chunk(groups, inbox.MaxGroups) {
		r := inboxRequest(inbox.DescribeFunction)
		if err := r.Args.Set("groups", batch); err != nil {
			return nil, err
		}
		a, err := call[answer[[]*inbox.Standing]](ctx, c.cfg.Calls, who, r)
		if err != nil {
			return nil, err
		}
		if len(a.Data) != len(batch) {
			return nil, sentence("Its answer can’t be read.")
		}
		standings = append(standings, a.Data...)
	}
	return standings, nil
}

// withinGroups returns the text of a valid query, and the groups of agents that it names. It returns
// nothing if a selection's spans and levels already say which alerts of a group match.
func (q *Query) withinGroups() (text string, named []string) {
	query, _ := alertquery.Parse(q.Text)
	query.Conditions(func(e *alertquery.Expr) {
		switch {
		case e.Op == alertquery.InGroup:
			named = append(named, e.Parts[0])
		case e.Op != alertquery.OnNode && !isColumn(e.Field):
			text = q.Text
		}
	})
	if text == "" {
		return "", nil
	}
	return text, named
}

const noStates = " can’t get the inbox from the master."

// checkStates refuses the reply of a node that has ignored the request's state, unless its alerts can
// count as open.
func (r *request) checkStates(found reply) (reply, error) {
	switch {
	case found.HasStates || !r.needsGroupStates():
		return found, nil
	case found.Done:
		return reply{}, sentence("It" + noStates)
	}
	return reply{Progress: found.Progress}, nil
}

// OldestAlert returns a time before which no node, bucket or indexer has alerts. It returns zero if
// any of them hasn't answered in full.
func (c *Cluster) OldestAlert(ctx context.Context) time.Time {
	who := User{Name: "(inbox)", Permissions: rbac.All()}
	known, err := c.listNodes(ctx, who)
	isAbsent := func(n Node) bool { return !n.Connected }
	if err != nil || slices.ContainsFunc(known.Nodes, isAbsent) { // the bucket or indexer may lack its oldest alerts
		return time.Time{}
	}
	found, err := c.Finish(ctx, who, Query{}, nil)
	mayHideOlder := func(g Gap) bool { return !strings.HasPrefix(g.Reason, prunedPrefix) }
	if err != nil || slices.ContainsFunc(found.Gaps, mayHideOlder) {
		return time.Time{}
	}
	return orNow(found.Oldest).Add(-day) // the first file can have late alerts of the day before
}
