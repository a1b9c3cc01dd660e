package alertsearch

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
)

// part is the answer of one node, or that of the indexer or the bucket, which have no name.
type part struct {
	node Node
	reply
	err error

	started time.Time // when the node started, by this node's clock; zero if unknown
}

// merge combines the answers of the nodes. unknown says why other nodes couldn't be asked; it
// may be nil. merge also returns what the nodes must add to make the groups and values exact.
func merge(r *request, parts []part, unknown error) (out *Result, more wanted) {
	slices.SortStableFunc(parts, func(a, b part) int { return cmp.Compare(a.node.Name, b.node.Name) })
	out = &Result{Done: true, Progress: 1, Now: r.Now, Bars: make([]Bar, r.Chart.Count)}
	out.Since, out.Until = r.bounds()
	if r.Chart.Count > 0 {
		out.FirstBar = time.UnixMilli(r.Chart.Start).UTC()
		out.Step = time.Duration(r.Chart.Step) * time.Millisecond
	}
	query, _ := alertquery.Parse(r.Text)
	var groups []nodeGroups
	tops := make([][]nodeTop, len(r.Top))
	for i := range parts {
		p := &parts[i]
		if p.err != nil {
			if p.node.Name == "" || mayMatchOn(query, p.node.Name) {
				out.Gaps = append(out.Gaps, Gap{Node: p.node.Name, Reason: p.err.Error()})
			}
			continue
		}
		if p.node.Name != "" {
			p.nameRows()
		}
		if !mayMatchOn(query, p.node.Name) { // its deleted files can't have had a match
			p.Pruned = false
			p.Deleted = nil
		}
		out.add(p, r.Lost)
		if r.Archives {
			out.addArchiveNotes(p)
		}
		if r.State != "" && !p.HasStates && p.Counts.Total()+len(p.Rows) > 0 {
			name := cmp.Or(p.node.Name, "The reader of the bucket")
			out.Notes = append(out.Notes, name+noStates+nodeListsClosed)
		}
		groups = append(groups, p.Groups)
		for field, top := range p.Top[:min(len(p.Top), len(tops))] {
			tops[field] = append(tops[field], top)
		}
	}
	if unknown != nil {
		out.Gaps = append(out.Gaps, Gap{Reason: unknown.Error()})
	}
	out.mergeRows(r.Rows, parts)
	if r.Firsts {
		out.Firsts = mergeFirsts(parts)
	}
	for i, field := range r.Top {
		top, values := mergeTop(field, r.Values, tops[i])
		out.Top = append(out.Top, top)
		more.Values = append(more.Values, values)
	}
	if r.Groups > 0 {
		out.Groups, out.MoreGroups, more.Groups = mergeGroups(r, groups, unknown == nil && len(groups) == len(parts))
	}
	if out.Done && unknown == nil && len(out.Rows) == 0 && out.AnyLevel.Total() == 0 && r.Cursor == "" {
		query.Conditions(func(e *alertquery.Expr) { out.Hints = append(out.Hints, explainEmpty(e, parts)...) })
	}
	return out, more
}

// mayMatchOn reports false if a query rules out a node by its name.
func mayMatchOn(query *alertquery.Expr, node string) bool {
	m := alertquery.NewMatcher(query)
	return m.Rows(1, func(test int, rows []alertquery.Truth) {
		rows[0] = alertquery.Maybe
		if m.Tests[test].Op == alertquery.OnNode {
			rows[0] = alertquery.Known(m.Tests[test].Parts[0] == node)
		}
	})[0] != alertquery.No
}

// explainEmpty returns a hint if a condition may be why nothing matches.
func explainEmpty(e *alertquery.Expr, parts []part) []string {
	switch {
	case e.Op == alertquery.InGroup:
		return []string{GroupHint(e.Parts[0])}
	case e.Op == alertquery.OnNode && !slices.ContainsFunc(parts, func(p part) bool { return p.node.Name == e.Parts[0] }):
		return []string{"The cluster has no node " + alertquery.Quote(e.Parts[0]) + "."}
	}
	return nil
}

// GroupHint returns the hint of a search that names a group and finds nothing.
func GroupHint(group string) string {
	return "“group” means a group of agents. For a group of rules, write rule.groups:" + alertquery.Quote(group) + "."
}

// nameRows gives the rows the name of their node.
func (p *part) nameRows() {
	for i := range p.Rows {
		p.Rows[i].Node = p.node.Name
	}
	for i := range p.Groups.List {
		g := &p.Groups.List[i]
		g.Latest.Node = p.node.Name
		for i := range g.Seen.Spans { // or a worker could have the alerts of other nodes closed
			g.Seen.Spans[i].Node = p.node.Name
		}
	}
}

const (
	prunedPrefix = "Its files before "
	prunedFormat = prunedPrefix + "%s were deleted."
)

// add merges one node's counts and problems into r.
func (r *Result) add(p *part, lost []Loss) {
	r.Done = r.Done && p.Done
	r.Progress = min(r.Progress, p.Progress)
	r.Took = max(r.Took, p.Took)
	if !p.Oldest.IsZero() && (r.Oldest.IsZero() || p.Oldest.Before(r.Oldest)) {
		r.Oldest = p.Oldest
	}
	r.Counts.Add(p.Counts)
	r.AnyLevel.Add(p.AnyLevel)
	for i := range min(len(r.Bars), len(p.Bars)) {
		r.Bars[i].All += p.Bars[i].All
		r.Bars[i].High += p.Bars[i].High
	}
	problems := slices.Concat(p.Problems, p.Deleted)
	if p.Pruned && !r.Since.IsZero() && r.Since.Before(p.Oldest) && !isLost(lost, p.node.Name, r.Since, p.Oldest) {
		problems = append(problems, fmt.Sprintf(prunedFormat, minute(p.Oldest)))
	}
	if len(problems) > 0 {
		r.Gaps = append(r.Gaps, Gap{Node: p.node.Name, Partial: true, Reason: strings.Join(problems, " ")})
	}
	for _, note := range p.notes() {
		if !slices.Contains(r.Notes, note) {
			r.Notes = append(r.Notes, note)
		}
	}
	if p.lacksRemoved {
		r.Notes = append(r.Notes, p.node.Name+lacksRemovedNote)
	}
	if p.Groups.Forgotten {
		r.Notes = append(r.Notes, p.node.Name+" has too many groups to count them all, so some counts may be too low. Narrow the search.")
	}
}

// mergeRows takes the first rows of all nodes. It stops where a node has further rows that it
// hasn't sent, because they may come next.
func (r *Result) mergeRows(limit int, parts []part) {
	var horizon *Row
	for _, p := range parts {
		r.Rows = append(r.Rows, p.Rows...)
		if n := len(p.Rows); p.More && n > 0 && (horizon == nil || compareRows(&p.Rows[n-1], horizon) < 0) {
			horizon = &p.Rows[n-1]
		}
	}
	slices.SortFunc(r.Rows, func(a, b Row) int { return compareRows(&a, &b) })
	n := min(limit, len(r.Rows))
	for n > 0 && horizon != nil && compareRows(&r.Rows[n-1], horizon) > 0 {
		n--
	}
	if r.Done && n > 0 && (horizon != nil || n < len(r.Rows)) {
		r.Older = cursorAfter(&r.Rows[n-1])
	}
	r.Rows = r.Rows[:n:n]
}
