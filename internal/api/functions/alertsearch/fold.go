package alertsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/platform/sorted"
)

// This file is the asking node's part of a search for the inbox's rows.

// MaxFoldedRows bounds Fold.Rows.
const MaxFoldedRows = 1000

// Fold asks for the rows of the inbox: incidents, and rules with all their hosts. Result.AnyLevel then
// needs Query.Bars.
type Fold struct {
	Rows  int `json:"rows"`            // return this many, and every high row
	Level int `json:"level,omitempty"` // return only rows with an alert of this level or above

	Cuts []cut `json:"cuts,omitempty"` // the Cluster sets them
}

func (q *Query) validateFold() error {
	switch {
	case q.Fold == nil:
	case q.Archives:
		return errors.New("archived events aren't in the inbox")
	case q.Fold.Rows < 0 || q.Fold.Rows > MaxFoldedRows || len(q.Fold.Cuts) > maxCuts:
		return fmt.Errorf("the number of rows must be from 0 to %d", MaxFoldedRows)
	}
	return nil
}

// Folded holds the rows of the inbox.
type Folded struct {
	Rows    []InboxRow // incidents first, then high rules, then rare ones
	Total   int        // the number of rows of any level, including those beyond Fold.Rows
	High    int        // how many rows are high
	Alerts  int        // the number of alerts in all rows
	More    bool       // Fold.Rows has left out some, which aren't high
	Settled Settled    // Result.Counts includes them

	HasOlder bool // alerts before Result.Since have left the nodes, and weren't searched
}

// searchFolded is like searchInbox for a query with Fold. Each of its steps is a job on the nodes, so
// a repeated query resumes an unfinished step.
func (c *Cluster) searchFolded(ctx context.Context, who User, q Query, view inboxView) *Result {
	plan := incidentSearch{cluster: c, who: who, query: q, version: view.Version}
	if !plan.run(ctx) {
		found := &Result{Now: q.Now, Progress: plan.progress / 2}
		found.Since, found.Until = q.bounds()
		return found
	}
	fold := *q.Fold
	q.Fold = &Fold{Level: fold.Level, Cuts: plan.cuts}
	q.Groups = MaxGroups // for the indexer and Testudo 0.4, which know no cuts, and return whole groups
	q.JSON = true
	if q.Since == "" {
		q.Since = plan.start()
	}
	found := new(*c.searchInbox(ctx, who, q, view))
	found.Progress = (1 + found.Progress) / 2
	found.Took += plan.took
	groups := found.Groups
	found.Groups = nil
	if !found.Done {
		return found
	}
	found.Notes = slices.Concat(found.Notes, plan.notes, plan.noteOnUntraced(groups))
	if found.MoreGroups {
		found.Gaps = append(slices.Clip(found.Gaps), Gap{Node: wholeCluster, Partial: true, Reason: tooManyGroups})
	}
	found.Folded = foldRows(groups, plan.cuts, fold, q.State == inbox.Open)
	found.Folded.HasOlder = plan.skipsOlder
	if q.State == "" || view.Failure != "" {
		return found
	}
	if err := c.addTickets(ctx, who, &q, found.Folded.Rows); err != nil {
		return found.withNote(noStandings + err.Error())
	}
	return found
}

const tooManyGroups = "There are too many pairs of a rule and a host, so the rows lack the least important ones. " +
	"Close some rows, or narrow the search."

// incidentSearch finds the cuts for a query in the nodes' files.
type incidentSearch struct {
	cluster *Cluster
	who     User
	query   Query
	version inbox.Version

	nodes     []Node    // those that have answered each step with traces
	hasStores bool      // a bucket or an indexer has alerts too
	oldest    time.Time // of the nodes' files
	isPruned  bool

	progress   float64
	took       time.Duration
	cuts       []cut
	notes      []string
	skipsOlder bool // see Folded.HasOlder
}

// run reports whether the nodes are done.
func (s *incidentSearch) run(ctx context.Context) bool {
	known, _ := s.cluster.listNodes(ctx, s.who) // the search for the groups reports what is missing
	s.nodes = known.Nodes
	s.hasStores = known.Bucket != nil || s.cluster.cfg.Indexer.indices(false) != nil

	q := &s.query
	opening := Query{Text: q.Text, Level: max(q.Level, High), State: q.State, Since: q.Since, Until: q.Until, Now: q.Now}
	high, isDone := s.ask(ctx, &request{Query: opening, Trace: new(traceRequest), Inbox: s.version})
	if !isDone {
		return false
	}
	bursts := burstsOf(high.List)
	if len(bursts) > maxIncidents || len(high.List) >= maxTraces {
		s.notes = append(s.notes, "There are too many high alerts to find every incident. The others are in the rows of their rules.")
		bursts = bursts[:min(len(bursts), maxIncidents)]
	}
	// Rarity depends neither on the query nor on what is closed, but only on what the user may read.
	if r := partyRequest(bursts); len(r.Parties) > 0 {
		all := r.Windows[0]
		for _, window := range r.Windows {
			all = all.join(window)
		}
		nearby := Query{Since: stamp(all.First), Until: stamp(all.Last + 1), Now: q.Now}
		named, isDone := s.ask(ctx, &request{Query: nearby, Trace: r})
		if !isDone {
			return false
		}
		link(bursts, named)
	}
	s.cuts = cutsOf(bursts)
	return true
}

// stamp formats a time for Query.Since.
func stamp(ms int64) string { return time.UnixMilli(max(ms, 0)).UTC().Format(time.RFC3339Nano) }

// ask returns the traces of the nodes that answer.
func (s *incidentSearch) ask(ctx context.Context, r *request) (all traces, isDone bool) {
	var answered []Node
	isDone = true
	s.progress = 1
	before := s.took
	for _, p := range s.cluster.askAll(ctx, s.who, s.nodes, r) {
		if p.err != nil {
			continue
		}
		if !p.Done || p.Traces != nil { // Testudo 0.4 sends none
			answered = append(answered, p.node)
		}
		isDone = isDone && p.Done
		s.progress = min(s.progress, p.Progress)
		s.took = max(s.took, before+p.Took)
		s.isPruned = s.isPruned || p.Pruned
		if !p.Oldest.IsZero() && isBefore(p.Oldest, s.oldest) {
			s.oldest = p.Oldest
		}
		if p.Traces != nil {
			all.List = append(all.List, p.Traces.List[:min(len(p.Traces.List), maxTraces)]...)
			all.Crowded = append(all.Crowded, p.Traces.Crowded...)
		}
	}
	s.nodes = answered // don't wait for a silent node again
	return all, isDone
}

// noteOnUntraced returns a note if some groups are from where the search for incidents couldn't look: the
// indexer, the bucket, or a node that has sent no traces.
func (s *incidentSearch) noteOnUntraced(groups []Group) []string {
	untraced := map[string]bool{}
	for i := range groups {
		g := &groups[i]
		isTraced := slices.ContainsFunc(s.nodes, func(n Node) bool { return n.Name == g.Latest.Node })
		isStored := g.Latest.Position.Run != 0 || g.Latest.Position.Document != ""
		if !isTraced || isStored && g.Level >= High && g.Cut == 0 {
			untraced[g.Latest.Node] = true
		}
	}
	if len(untraced) == 0 {
		return nil
	}
	return []string{"Incidents may lack alerts of " + listOf(sorted.Keys(untraced)) + ", which are then in the rows of their rules. " +
		"Only a running node of this release can link its alerts, and only those in its files."}
}

// start returns the start of a query that has none. A bucket or an indexer may hold years, which would
// be too slow, so they are searched only as far back as the nodes' files reach, or inbox.LookBack.
func (s *incidentSearch) start() string {
	if !s.hasStores || s.query.Until != "" {
		return ""
	}
	start, _, _ := alertquery.Period(inbox.LookBack, "", s.query.Now)
	start = start.Truncate(day)
	if !s.oldest.IsZero() && s.oldest.Before(start) {
		start = s.oldest
	}
	s.skipsOlder = s.isPruned
	if s.skipsOlder {
		s.notes = append(s.notes, "Alerts before "+minute(start)+" have left the nodes, and aren’t listed. To see them, search all time.")
	}
	return stamp(start.UnixMilli())
}

// addTickets gives the rows their tickets, owners and notes.
func (c *Cluster) addTickets(ctx context.Context, who User, q *Query, rows []InboxRow) error {
	sightOf := q.sights()
	var listed []inbox.Listed
	for i := range rows {
		for _, p := range rows[i].pieces {
			listed = append(listed, inbox.Listed{Sight: sightOf(&p.Group, p.title), Bundle: i + 1})
		}
	}
	standings, err := c.standingsOf(ctx, who, listed)
	if err != nil {
		return err
	}
	for i := range rows {
		n := len(rows[i].pieces)
		rows[i].setStanding(standings[:n])
		standings = standings[n:]
	}
	return nil
}

// setStanding sums up the standings of the row's groups.
func (r *InboxRow) setStanding(standings []*inbox.Standing) {
	sum := &inbox.Standing{State: inbox.Closed, Reopened: true}
	later := func(a, b *inbox.Entry) *inbox.Entry {
		if a == nil || b != nil && b.Time.After(a.Time) {
			return b
		}
		return a
	}
	for i, s := range standings {
		if s == nil {
			continue
		}
		if s.Ticket != "" {
			r.Tickets = append(r.Tickets, s.Ticket)
		}
		if s.TakenBy != "" {
			r.Taken++
		}
		sum.TakenBy = cmp.Or(sum.TakenBy, s.TakenBy)
		sum.Open += min(s.Open, r.pieces[i].listed)
		sum.Reopened = sum.Reopened && s.Reopened
		sum.Notes = max(sum.Notes, s.Notes) // a note on the row is in each group
		sum.LastNote = later(sum.LastNote, s.LastNote)
		sum.LastClose = later(sum.LastClose, s.LastClose)
		r.Standing = sum
	}
	switch {
	case sum.TakenBy != "":
		sum.State = inbox.Taken
	case sum.Open > 0:
		sum.State = inbox.Open
	}
}
