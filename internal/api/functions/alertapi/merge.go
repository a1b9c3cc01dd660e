package alertapi

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"
)

const maxCursorNodes = 1024

// Result holds the alerts of all nodes that match a Query.
type Result struct {
	Rows     []Row  // the newest first
	Counts   Counts // counts of all matches in the searched alerts, including those in Rows
	AnyLevel Counts // like Counts, but ignoring Filter.Level
	Bars     []Bar
	FirstBar time.Time // start of Bars[0]
	Older    string    // cursor for the next page of older alerts; empty if there are none
	Cuts     []Cut
	Gaps     []Gap
}

// Complete reports whether every alert of the period was searched.
func (r *Result) Complete() bool { return len(r.Cuts) == 0 && len(r.Gaps) == 0 }

// Cut names a node that has too many alerts for one search. A search with the cursor
// Result.Older reaches the rest.
type Cut struct {
	Node  string
	Since time.Time // older alerts weren't searched; zero if unknown
}

// Gap names a node whose alerts are missing.
type Gap struct {
	Node    string // empty means all other nodes
	Partial bool   // only some of the node's alerts are missing
	Reason  string // one or two sentences
}

// part holds one node's start position and reply in a search.
type part struct {
	node   Node
	before Position
	reply
	err   error
	taken int // number of this node's rows merged into the result
}

// merge combines the answers of the nodes. It keeps the order of each node's rows, even
// where their timestamps are out of order, so that one position per node is enough to
// continue.
func merge(r *request, parts []part) *Result {
	slices.SortFunc(parts, func(a, b part) int { return cmp.Compare(a.node.Name, b.node.Name) })
	start, bars := r.firstBar()
	out := &Result{Bars: make([]Bar, bars), FirstBar: start}
	for len(out.Rows) < r.Rows {
		var newest *part
		for i := range parts {
			p := &parts[i]
			if p.taken < len(p.Rows) && (newest == nil || p.Rows[p.taken].Time.After(newest.Rows[newest.taken].Time)) {
				newest = p
			}
		}
		if newest == nil {
			break
		}
		row := newest.Rows[newest.taken]
		row.Node = newest.node.Name
		out.Rows = append(out.Rows, row)
		newest.taken++
	}
	var cursor []string
	more := false
	for i := range parts {
		p := &parts[i]
		out.add(p)
		if next, ok := p.next(); ok {
			cursor = append(cursor, next.String()+"~"+p.node.Name)
			more = more || p.err == nil
		}
	}
	if more {
		out.Older = strings.Join(cursor, " ")
	}
	return out
}

// add merges one node's counts and problems into r.
func (r *Result) add(p *part) {
	if p.err != nil {
		r.Gaps = append(r.Gaps, Gap{Node: p.node.Name, Reason: p.err.Error()})
		return
	}
	r.Counts.add(p.Counts)
	r.AnyLevel.add(p.AnyLevel)
	for i := range min(len(r.Bars), len(p.Bars)) {
		r.Bars[i].All += p.Bars[i].All
		r.Bars[i].High += p.Bars[i].High
	}
	if p.Cut {
		r.Cuts = append(r.Cuts, Cut{p.node.Name, p.Reached})
	}
	if len(p.Problems) > 0 {
		r.Gaps = append(r.Gaps, Gap{Node: p.node.Name, Partial: true, Reason: strings.Join(p.Problems, " ")})
	}
}

// next returns the position at which the following page starts on this node, or false if
// nothing is left. For a node that failed, it returns the unchanged position, so that the
// following page retries it.
func (p *part) next() (Position, bool) {
	switch {
	case p.err != nil:
		return p.before, true
	case p.taken < len(p.Rows):
		at := p.Rows[p.taken].Position
		at.Offset++
		return at, true
	}
	return p.Next, p.Next != Position{}
}

// ErrCursor is returned for an invalid cursor. Valid cursors come from Result.Older.
var ErrCursor = errors.New("the link to older alerts is damaged")

// parseCursor returns the position of each node in a cursor, or nil for an empty cursor.
func parseCursor(cursor string) (map[string]Position, error) {
	if cursor == "" {
		return nil, nil
	}
	positions := map[string]Position{}
	for item := range strings.SplitSeq(cursor, " ") {
		text, node, _ := strings.Cut(item, "~")
		at, err := ParsePosition(text)
		if err != nil || node == "" || len(positions) == maxCursorNodes {
			return nil, ErrCursor
		}
		positions[node] = at
	}
	return positions, nil
}
