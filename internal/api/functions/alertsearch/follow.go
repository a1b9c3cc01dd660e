package alertsearch

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/call/rbac"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/distinct"
)

const (
	maxFollowCursor = 256 << 10
	// maxFormerPlaces bounds the places that a cursor keeps for nodes that have left, and may come back.
	maxFormerPlaces = 256
)

// followCursor is the content of Feed.Cursor. It holds places in the files instead of a time,
// because alerts that have waited are written after newer ones.
type followCursor struct {
	Start time.Time              `json:"s"` // where a node begins that hasn't answered yet
	Nodes map[string]followPlace `json:"n"`
	Away  map[string]time.Time   `json:"a,omitempty"` // since when each failing node hasn't answered
	Asked time.Time              `json:"t,omitzero"`  // when the nodes were last asked
	Left  []string               `json:"l,omitempty"` // the nodes whose losses departed has returned

	HasFormers   bool `json:"f,omitempty"` // an earlier Feed had formersNote
	HasForgotten bool `json:"g,omitempty"` // an earlier Feed had forgottenNote
}

// missed records which nodes fail now. It returns the losses that the follower has missed: a node was failing
// at their time, or has left since the last call.
func (c *followCursor) missed(losses []Loss, gaps []Gap) []Loss {
	before := c.Away
	c.Away = map[string]time.Time{}
	for _, gap := range gaps {
		if gap.Node == "" { // without the master, nothing is known about the others
			maps.Copy(c.Away, before)
		}
		if !gap.Partial {
			c.Away[gap.Node] = cmp.Or(before[gap.Node], time.Now().Add(-2*nodeTimeout))
		}
	}
	return slices.DeleteFunc(slices.Clone(losses), func(l Loss) bool {
		since := cmp.Or(before[l.Node], before[""])
		if l.Cause == Left {
			since = cmp.Or(since, c.Asked)
		}
		return since.IsZero() || l.Until.Before(since)
	})
}

// departed returns the losses of the nodes that have a place but have left the roster, once for each
// departure. Their times don't matter: a node may have written old alerts just before it left.
func (c *followCursor) departed(known roster) (losses []Loss) {
	isFormer := func(name string) bool {
		_, hasPlace := c.Nodes[name]
		return hasPlace && !slices.ContainsFunc(known.Nodes, func(n Node) bool { return n.Name == name })
	}
	c.Left = slices.DeleteFunc(c.Left, func(name string) bool { return !isFormer(name) })
	for _, l := range known.Losses {
		if l.Cause == Left && isFormer(l.Node) && !slices.Contains(c.Left, l.Node) {
			losses = append(losses, l)
		}
	}
	for _, l := range losses {
		c.Left = distinct.Append(c.Left, l.Node)
	}
	return losses
}

// describeFollowed is like describeLosses. The follower has read the earlier alerts of a departed node, so
// that node's gap names no period.
func describeFollowed(losses, departed []Loss) (gaps []Gap, notes []string) {
	losses = slices.DeleteFunc(losses, func(l Loss) bool { return slices.Contains(departed, l) })
	gaps, notes = describeLosses(losses, howToAccept)
	for _, l := range departed {
		gaps = distinct.Append(gaps, Gap{Node: l.Node, Partial: true, Reason: "It has left the cluster, so its last alerts may be missing."})
	}
	return gaps, notes
}

// dropFormer forgets the places of the nodes that aren't listed, once there are too many.
func (c *followCursor) dropFormer(nodes []Node) {
	if len(c.Nodes) > len(nodes)+maxFormerPlaces {
		maps.DeleteFunc(c.Nodes, func(name string, _ followPlace) bool {
			return !slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == name })
		})
	}
}

type followPlace struct {
	At    Position  `json:"at"`             // the first line that isn't read yet
	Since time.Time `json:"since,omitzero"` // until the node has caught up, older alerts are left out
}

type followRequest struct {
	Query
	From  followPlace `json:"from"`
	AtEnd bool        `json:"at_end"` // only ask where the files end

	KnowsAccounts bool `json:"knows_accounts,omitempty"` // see accountProblems
}

type followReply struct {
	Rows     []Row    `json:"rows"`
	Next     Position `json:"next"`
	More     bool     `json:"more"`
	Problems []string `json:"problems"`

	doubtFlags

	KnowsAccounts bool `json:"knows_accounts"` // see accountProblems
	Withholds     bool `json:"withholds"`      // always true; see errOutdated
}

// Follow returns the alerts that the nodes have written since the call that returned cursor.
// Without a cursor it begins at q.Since, or else at present. It uses only the Text, Level,
// Archives, Since and Rows of q. Each node sends about q.Rows rows at most, or 1,000 if that is 0.
func (c *Cluster) Follow(ctx context.Context, who User, q Query, cursor string) (feed *Feed, err error) {
	q = Query{Text: q.Text, Level: q.Level, Archives: q.Archives, Since: q.Since, Rows: cmp.Or(q.Rows, 1000)}
	if err := q.Validate(); err != nil {
		return nil, err
	}
	if who.Permissions, err = Narrow(who.Permissions); err != nil {
		return nil, err
	}
	since, _, _ := alertquery.Period(cmp.Or(q.Since, "now"), "", orNow(time.Time{})) // the query is valid
	places := followCursor{Start: since, Nodes: map[string]followPlace{}}
	atEnd := cursor == "" && q.Since == ""
	q.Since = ""
	if cursor != "" {
		text, err := base64.RawURLEncoding.DecodeString(cursor)
		if len(cursor) > maxFollowCursor || err != nil || json.Unmarshal(text, &places) != nil || places.Nodes == nil {
			return nil, ErrCursor
		}
	}
	asked := time.Now()
	known, unknown := c.listNodes(ctx, who)
	nodes := known.Nodes
	replies := make([]followReply, len(nodes))
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		if _, ok := places.Nodes[n.Name]; !ok {
			places.Nodes[n.Name] = followPlace{Since: places.Start}
		}
		r := followRequest{Query: q, From: places.Nodes[n.Name], AtEnd: atEnd}
		wg.Go(func() { replies[i], errs[i] = c.followOn(ctx, who, n, r) })
	}
	wg.Wait()
	feed = &Feed{}
	for i, n := range nodes {
		if errs[i] != nil {
			feed.Gaps = append(feed.Gaps, Gap{Node: n.Name, Reason: errs[i].Error()})
		} else {
			places.Nodes[n.Name] = feed.add(n.Name, places.Nodes[n.Name], &replies[i])
		}
	}
	var departed []Loss
	if unknown != nil {
		feed.Gaps = append(feed.Gaps, Gap{Reason: unknown.Error()})
	} else {
		departed = places.departed(known)
		places.dropFormer(nodes)
	}

	missed := places.missed(known.Losses, feed.Gaps)
	places.Asked = asked
	if cursor != "" {
		known.Losses = missed
	}
	losses := lossesIn(known.Losses, q.Text, places.Start, time.Time{})
	gaps, notes := describeFollowed(losses, lossesIn(departed, q.Text, time.Time{}, time.Time{}))
	feed.Gaps = append(feed.Gaps, gaps...)
	feed.Notes = notes
	beginsInPast := cursor == "" && !atEnd
	if beginsInPast {
		outageGaps, outageNotes := describeOutages(known.Outages, places.Start, time.Time{})
		feed.Gaps = append(feed.Gaps, outageGaps...)
		feed.Notes = append(feed.Notes, outageNotes...)
		feed.Notes = append(feed.Notes, known.Caveat.notes(places.Start)...)
	}
	beginsWithGaps := cursor == "" && len(feed.Gaps) > 0
	if known.Bucket != nil && (len(gaps) > 0 || beginsInPast || beginsWithGaps) {
		feed.Notes = append(feed.Notes, "Following reads only the nodes’ files. A search also reads the bucket.")
	}
	if !places.HasFormers && slices.ContainsFunc(replies, func(r followReply) bool { return r.HasFormers }) {
		places.HasFormers = true
		feed.Notes = append(feed.Notes, formersNote)
	}
	if !places.HasForgotten && slices.ContainsFunc(replies, func(r followReply) bool { return r.HasForgotten }) {
		places.HasForgotten = true
		feed.Notes = append(feed.Notes, forgottenNote)
	}
	slices.SortStableFunc(feed.Rows, byTime)
	text, err := json.Marshal(places)
	feed.Cursor = base64.RawURLEncoding.EncodeToString(text)
	return feed, cmp.Or(err, ctx.Err())
}

// add takes a node's reply, and returns the node's new place.
func (f *Feed) add(node string, from followPlace, r *followReply) followPlace {
	for _, row := range r.Rows {
		row.Node = node
		f.Rows = append(f.Rows, row)
	}
	if len(r.Problems) > 0 {
		f.Gaps = append(f.Gaps, Gap{Node: node, Partial: true, Reason: strings.Join(r.Problems, " ")})
	}
	f.More = f.More || r.More
	if !r.More {
		from.Since = time.Time{}
	}
	return followPlace{r.Next, from.Since}
}

// follower reads a node's files forwards.
type follower struct {
	followReply
	request  *followRequest
	scan     *scan
	scanner  *scanner
	lines    lineReader
	room     int // in bytes
	deadline time.Time
}

// fileEnd is the offset after a compressed file, which can't grow.
const fileEnd = math.MaxInt64

func (s *Store) follow(ctx context.Context, p rbac.Permissions, r *followRequest) (*followReply, error) {
	selected, err := s.newFilter(ctx, p, &r.Query)
	if err != nil {
		return nil, err
	}
	selected.since = r.From.Since
	selected.level = r.Level
	reader := readers.Get().(*alertindex.Reader)
	defer readers.Put(reader)
	f := &follower{
		request:  r,
		scan:     s.newScan(selected, nil),
		scanner:  newScanner(selected, reader),
		room:     maxReplyText,
		deadline: time.Now().Add(pollTime),
	}
	f.Next = r.From.At
	s.checkOutput(&f.scan.problems, selected.dir)
	files := f.scan.listing.Files
	order, err := selected.dir.Order()
	if err != nil {
		return nil, err
	}
	for len(files) > 0 && !order.IsMoved(files[len(files)-1]) && isOfTheFuture(selected.dir, files[len(files)-1]) {
		files = files[:len(files)-1]
	}
	f.scan.listing.Files = files
	files = slices.SortedFunc(slices.Values(files), order.Compare)
	switch {
	case r.AtEnd:
		files = files[max(len(files)-1, 0):]
	case f.Next == Position{}:
		oldest, pruned := s.checkDays(f.scan, &f.scan.problems, nil)
		if pruned && !selected.since.IsZero() && selected.since.Before(oldest) {
			f.scan.report(prunedFormat, minute(oldest))
		}
	case f.Next.Offset > 0 && !slices.Contains(files, f.Next.file()): // the node deletes a file that stays empty
		f.scan.report("%s was deleted or the clock was set back, so later alerts may be missing.", selected.dir.Name(f.Next.file()))
	}
	for _, id := range files {
		if side := order.Compare(id, f.Next.file()); side > 0 && !f.More {
			f.Next = Position{Day: id.Day, Number: id.Number}
		} else if side != 0 || f.More || f.Next.Offset == fileEnd {
			continue
		}
		if err := f.readFile(ctx, id); err != nil {
			f.scan.cantRead(selected.dir, id, err)
		}
	}
	rows := make([]*Row, len(f.Rows))
	for i := range rows {
		rows[i] = &f.Rows[i]
	}
	s.addGroups(ctx, &f.scan.problems, rows)
	f.Problems = f.scan.all()
	f.doubtFlags = selected.foundDoubts().flags()
	return &f.followReply, ctx.Err()
}

// isOfTheFuture reports whether a file was written while the clock was ahead. Without a dayfile.Order
// it sorts after the file in use, so a follower that entered it would get no further alerts.
func isOfTheFuture(d alertindex.Dir, id dayfile.ID) bool {
	if id.Day <= dayfile.DayOf(time.Now()) {
		return false
	}
	f, err := d.Open(id)
	if err != nil {
		return false // readFile reports it
	}
	defer f.Close()
	return time.Until(f.Changed) > time.Minute // else its writer only has another time zone
}

// readFile reads a file from f.Next, until it ends or the reply is full.
func (f *follower) readFile(ctx context.Context, id dayfile.ID) error {
	file, err := f.scan.filter.dir.Open(id)
	if err != nil {
		return err
	}
	defer file.Close()
	switch {
	case file.Compressed && (f.request.AtEnd || endsBefore(file, f.scan.floor.Load())):
		f.Next.Offset = fileEnd
		return nil
	case f.request.AtEnd:
		f.Next.Offset = max(file.Stored-blockgzip.BlockSize, 0)
	case !file.Compressed && file.Stored < f.Next.Offset:
		f.scan.report("%s has become shorter, so it is read again from its start.", f.scan.filter.dir.Name(id))
		f.Next.Offset = 0
	}
	if file.Compressed || file.Stored-f.Next.Offset > 4*blockgzip.BlockSize {
		f.scan.indexes.ReadIndex(file)
	}
	since := time.Now()
	for _, e := range file.Blocks {
		if e.End() > f.Next.Offset && !f.More {
			f.readBlock(ctx, file, e, false, &since)
		}
	}
	for rest := file.From(f.Next.Offset, isGrowing(f.scan.listing, file)); !f.More && !file.IsIndexed() && err == nil; err = cmp.Or(err, ctx.Err()) {
		var e alertindex.Extent
		if e, err = rest.Next(f.scanner.reader); err == nil && e.End() > f.Next.Offset {
			f.readBlock(ctx, file, e, true, &since)
		}
	}
	if file.Compressed && !f.More {
		f.Next.Offset = fileEnd
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (f *follower) readBlock(ctx context.Context, file *alertindex.File, e alertindex.Extent, hasText bool, since *time.Time) {
	from := f.Next.Offset
	s := f.scanner
	f.Next.Offset = e.End()
	if f.request.AtEnd || !hasText && !s.overlaps(&e) {
		return
	}
	err := s.match(file, e, hasText)
	if err == nil && len(s.rows) > 0 {
		err = s.readText()
	}
	f.scan.check(s, err)
	if err != nil {
		return
	}
	for _, row := range slices.Backward(s.rows) {
		at := s.position(row)
		if at.Offset < from {
			continue
		}
		if f.More = len(f.Rows) >= f.request.Rows || f.room <= 0; f.More {
			f.Next.Offset = at.Offset
			return
		}
		described, _ := f.lines.row(s.visible.show(s.storedLine(row)), at, true) // the block has only records as rows
		f.Rows = append(f.Rows, described)
		f.room -= len(described.JSON)
	}
	f.scan.pacer.Rest(ctx, since)
	f.More = ctx.Err() != nil || time.Now().After(f.deadline)
}
