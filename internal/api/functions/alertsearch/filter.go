package alertsearch

import (
	"context"
	"math"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
)

// filter selects the alerts of this node that match a query, and that the user may read.
type filter struct {
	dir          alertindex.Dir
	node         string
	query        *alertquery.Expr
	since, until time.Time // zero if unlimited
	level        int
	windows      []period // unless empty, blocks outside them are skipped

	visible clearance
	members map[string]clearance // of the groups that the query names

	groupStates *inbox.GroupStates // nil unless the search selects a state

	store       *Store
	isForBucket bool          // see bucketFormersNote
	doubts      atomic.Uint32 // the scanners add to it; see doubts
}

// newFilter returns the filter of a valid query. It ignores q.Level, which counts need to do.
func (s *Store) newFilter(ctx context.Context, p rbac.Permissions, q *Query) (f *filter, err error) {
	f = &filter{dir: s.dir(q.Archives), node: s.cfg.Node, members: map[string]clearance{}, store: s}
	if f.query, err = alertquery.Parse(q.Text); err != nil {
		return nil, err
	}
	if f.since, f.until, err = alertquery.Period(q.Since, q.Until, orNow(q.Now)); err != nil {
		return nil, err
	}
	f.visible, err = s.clearanceOf(ctx, p, "")
	f.query.Conditions(func(e *alertquery.Expr) {
		if e.Op == alertquery.InGroup && err == nil {
			f.members[e.Parts[0]], err = s.clearanceOf(ctx, p, e.Parts[0])
		}
	})
	return f, err
}

// period returns the first and the last millisecond that match.
func (f *filter) period() (first, last int64) {
	first, last = math.MinInt64, math.MaxInt64
	if !f.since.IsZero() {
		first = f.since.UnixMilli()
	}
	if !f.until.IsZero() {
		last = f.until.UnixMilli() - 1
	}
	return first, last
}

func (f *filter) overlaps(e *alertindex.Extent) bool {
	if len(f.windows) > 0 && !slices.ContainsFunc(f.windows, period{e.Oldest, e.Newest}.overlaps) {
		return false
	}
	first, last := f.period()
	return e.Newest >= first && e.Oldest <= last || e.Oldest > e.Newest // the latter has only damaged lines
}

// scanner applies a filter to one block after the other. Each goroutine needs its own.
type scanner struct {
	*filter
	reader  *alertindex.Reader
	matcher *alertquery.Matcher

	sightings *sightings // may be nil

	// The current block.
	node      string
	file      *alertindex.File
	fetched   *bucketBlock // takes the place of file; nil unless the block is from the bucket
	text      []byte       // with hasText
	extent    alertindex.Extent
	block     *alertindex.Block
	hasText   bool
	tested    []int32 // the only rows that can match, if an earlier search has found them; otherwise nil
	rows      []int   // the matching rows, in descending order
	isDamaged bool

	isVisible agentSet
	isInDoubt agentSet           // see filter.doubtsAbout
	passes    []agentSet         // for each test that depends only on the agent
	truths    []alertquery.Truth // by kind, source or list
	isTooLow  []bool             // by kind; empty without filter.level
	digits    []byte
	states    rowStates
	found     []blockValues // for each counted field
}

func newScanner(f *filter, r *alertindex.Reader) *scanner {
	s := &scanner{filter: f, node: f.node, reader: r, matcher: alertquery.NewMatcher(f.query), isVisible: agentSet{test: f.visible}}
	s.isInDoubt.test = func(id agent.ID, name agent.NameHash) bool { return f.doubtsAbout(id, name) != 0 }
	s.passes = make([]agentSet, len(s.matcher.Tests))
	for i := range s.passes {
		if t := &s.matcher.Tests[i]; t.Op == alertquery.InGroup {
			s.passes[i].test = f.members[t.Parts[0]]
		} else if t.Field == alertquery.AgentID {
			s.passes[i].test = func(id agent.ID, _ agent.NameHash) bool { return t.Passes([]byte(id.String())) }
		}
	}
	return s
}

// match finds the matching rows of a block. If hasText is set, s.reader has just read the block
// from a stream; otherwise it is one of f.Blocks.
func (s *scanner) match(f *alertindex.File, e alertindex.Extent, hasText bool) (err error) {
	s.file = f
	s.begin(e, hasText)
	if hasText {
		s.text = s.reader.Text()
		s.block = s.reader.Build(&s.extent)
	} else if s.block, err = s.reader.Load(f, e); err != nil {
		return err
	}
	return s.matchRows()
}

func (s *scanner) begin(e alertindex.Extent, hasText bool) {
	s.extent = e
	s.hasText = hasText
	s.rows = s.rows[:0]
	s.isDamaged = false
	s.isVisible.nextBlock()
	s.isInDoubt.nextBlock()
	for i := range s.passes {
		s.passes[i].nextBlock()
	}
}

// matchRows finds the matching rows of the current block.
func (s *scanner) matchRows() error {
	s.noteDoubts()
	b := s.block
	first, last := s.period()
	s.isTooLow = s.isTooLow[:0]
	for kind := 0; s.level > 0 && kind < b.Kinds(); kind++ {
		_, level := b.Rule(kind)
		s.isTooLow = append(s.isTooLow, level < s.level)
	}
	count := b.Rows()
	s.tested = s.sightings.recall(s)
	if s.tested != nil {
		count = len(s.tested)
	}
	for i, truth := range slices.Backward(s.matcher.Rows(count, s.fill)) {
		row := s.rowOf(i)
		kind := b.Kind(row)
		if kind == alertindex.Damaged {
			s.isDamaged = s.isDamaged || s.overlaps(&s.extent)
			continue
		}
		if truth == alertquery.No {
			continue
		}
		if s.level > 0 && s.isTooLow[kind] {
			continue
		}
		if t := b.Time(row); t < first || t > last || s.visible != nil && !s.isVisible.has(b, b.Source(row)) {
			continue
		}
		if truth == alertquery.Maybe {
			if err := s.readText(); err != nil {
				return err
			}
			if !s.matcher.Line(i, s.line(row)) {
				continue
			}
		}
		s.rows = append(s.rows, row)
	}
	return nil
}

func (s *scanner) readText() (err error) {
	switch {
	case s.hasText:
	case s.fetched != nil:
		s.text, err = s.fetched.read(s.text)
	default:
		err = s.reader.ReadText(s.file, &s.extent)
		s.text = s.reader.Text()
	}
	s.hasText = err == nil
	return err
}

// line returns the text of a row, without the data of hidden agents. It needs readText.
func (s *scanner) line(row int) []byte {
	line, _ := s.visible.reduce(s.storedLine(row))
	return line
}

// storedLine returns the whole text of a row. It needs readText.
func (s *scanner) storedLine(row int) []byte {
	return s.text[s.block.Offset(row):s.block.Offset(row+1)]
}

// rowOf returns the row for an index of the matcher's truths.
func (s *scanner) rowOf(i int) int {
	if s.tested == nil {
		return i
	}
	return int(s.tested[i])
}

// fill sets what the index, or an earlier search, knows about a test.
func (s *scanner) fill(test int, rows []alertquery.Truth) {
	isSighted := s.sightings != nil && s.sightings.isTest[test]
	if isSighted && s.tested != nil {
		alertquery.Fill(rows, alertquery.Yes)
		return
	}
	s.fillFromIndex(test, rows)
	if isSighted && !s.hasText {
		s.sightings.note(s, rows)
	}
}

func (s *scanner) fillFromIndex(test int, rows []alertquery.Truth) {
	t := &s.matcher.Tests[test]
	b := s.block
	s.truths = s.truths[:0]
	switch {
	case t.Op == alertquery.OnNode:
		alertquery.Fill(rows, alertquery.Known(t.Parts[0] == s.node))
	case t.Field == alertquery.RuleID || t.Field == alertquery.RuleLevel:
		for kind := range b.Kinds() {
			text := s.kindText(t.Field, kind)
			s.truths = append(s.truths, alertquery.Known(text != nil && t.Passes(text)))
		}
		for i := range rows {
			rows[i] = s.truths[b.Kind(s.rowOf(i))]
		}
	case t.Field == alertquery.AgentName:
		for source := range b.Sources() {
			s.truths = append(s.truths, alertquery.Known(len(b.Name(source)) > 0 && t.Passes(b.Name(source))))
		}
		for i := range rows {
			rows[i] = s.truths[b.Source(s.rowOf(i))]
		}
	case t.Field == alertquery.AgentID || t.Op == alertquery.InGroup:
		for i := range rows {
			rows[i] = alertquery.Known(s.passes[test].has(b, b.Source(s.rowOf(i))))
		}
	case !s.mayPass(test):
		alertquery.Fill(rows, alertquery.No)
	case t.IsIndexed && b.Values(t.Column) != nil:
		s.fillFromValues(t, b.Values(t.Column), rows)
	default:
		alertquery.Fill(rows, alertquery.Maybe)
	}
}

// mayPass reports false if the block's filter rules out a test.
func (s *scanner) mayPass(test int) bool {
	if s.fetched != nil {
		return s.fetched.mayPass(test)
	}
	return s.block.MayHave(s.matcher.Tests[test].Required)
}

func (s *scanner) fillFromValues(t *alertquery.Test, values *alertindex.Values, rows []alertquery.Truth) {
	for list := range values.Lists() {
		s.truths = append(s.truths, alertquery.Known(t.Holds(values.List(list))))
	}
	s.truths[alertindex.Unknown] = alertquery.Maybe
	for i := range rows {
		rows[i] = s.truths[values.ListOf(s.rowOf(i))]
	}
}

// usesFilter reports whether fill needs a block's filter for a test.
func usesFilter(t *alertquery.Test) bool {
	return len(t.Required) > 0 && !isColumn(t.Field)
}

// isColumn reports whether a field's value follows from a row's kind or source in every index.
func isColumn(field string) bool {
	return slices.Contains([]string{alertquery.RuleID, alertquery.RuleLevel, alertquery.AgentID, alertquery.AgentName}, field)
}

// kindText returns the rule or the level of a kind, or nil if it has none.
func (s *scanner) kindText(field string, kind int) []byte {
	n, level := s.block.Rule(kind)
	if field == alertquery.RuleLevel {
		n = level
	}
	if n == alertindex.Absent {
		return nil
	}
	s.digits = strconv.AppendInt(s.digits[:0], int64(n), 10)
	return s.digits
}

// hit is a matching line.
type hit struct {
	time        int64
	at          Position
	size        int
	rule, level int
	agent       agent.ID
}

func (s *scanner) hit(row int) hit {
	b := s.block
	rule, level := b.Rule(b.Kind(row))
	return hit{b.Time(row), s.position(row), b.Offset(row+1) - b.Offset(row), max(rule, 0), max(level, 0), b.Agent(b.Source(row))}
}

// offset returns the offset of a row in its file.
func (s *scanner) offset(row int) int64 { return s.extent.Start + int64(s.block.Offset(row)) }

func (s *scanner) position(row int) Position {
	offset := s.offset(row)
	if b := s.fetched; b != nil {
		return Position{
			Day:     b.index.File.Day,
			Number:  b.index.File.Number,
			Offset:  offset,
			Archive: s.dir.Archives,
			Run:     b.index.Run,
			block:   b.Block,
		}
	}
	return Position{Day: s.file.ID.Day, Number: s.file.ID.Number, Offset: offset, Archive: s.dir.Archives}
}
