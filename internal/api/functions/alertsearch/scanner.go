package alertsearch

import (
	"slices"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// scanner applies a filter to one block after the other. Each goroutine needs its own.
type scanner struct {
	*filter
	reader  *alertindex.Reader
	matcher *alertquery.Matcher

	sightings *sightings               // may be nil
	excerpts  *alertindex.ExcerptCache // may be nil

	// The current block.
	node      string
	file      *alertindex.File
	fetched   *bucketBlock // takes the place of file; nil unless the block is from the bucket
	text      []byte       // with hasText
	extent    alertindex.Extent
	block     *alertindex.Block
	hasText   bool
	tested    []int32 // the rows that can match; the matcher has a truth for each
	isSighted bool    // they all pass the test of sightings
	rows      []int   // the matching rows, in descending order
	isDamaged bool

	isVisible   agentSet
	knownDoubts agentCache[doubts]
	passes      []agentSet         // for each test that depends only on the agent
	truths      []alertquery.Truth // by source or list
	kinds       kindVerdicts
	digits      []byte
	states      rowStates
	found       []blockValues // for each counted field
}

func newScanner(f *filter, r *alertindex.Reader) *scanner {
	s := &scanner{filter: f, node: f.node, reader: r, matcher: alertquery.NewMatcher(f.query), isVisible: agentSet{test: f.visible}}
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
	switch {
	case hasText:
		s.text = s.reader.Text()
		s.block = s.reader.Build(&s.extent)
	case s.excerpts != nil:
		s.block, err = s.excerpts.Load(s.reader, f, e)
	default:
		s.block, err = s.reader.Load(f, e)
	}
	if err != nil {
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
	for i := range s.passes {
		s.passes[i].nextBlock()
	}
}

// matchRows finds the matching rows of the current block.
func (s *scanner) matchRows() error {
	s.noteDoubts()
	b := s.block
	first, last := s.period()
	s.selectTested()
	for i, truth := range slices.Backward(s.matcher.Rows(len(s.tested), s.fill)) {
		row := int(s.tested[i])
		if b.Kind(row) == alertindex.Damaged {
			s.isDamaged = s.isDamaged || s.overlaps(&s.extent)
			continue
		}
		if truth == alertquery.No {
			continue
		}
		if t := b.Time(row); t < first || t > last {
			continue
		}
		if s.visible != nil && !s.isVisible.has(b, b.Source(row)) {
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

// selectTested leaves out the rows that their rule, their level or the sightings rule out. A search for
// alerts that need attention thus tests only few rows (BenchmarkFold).
func (s *scanner) selectTested() {
	s.judgeKinds()
	var sighted []int32
	sighted, s.isSighted = s.sightings.rowsIn(s)
	if !s.isSighted {
		s.tested = s.block.AppendRows(s.tested[:0], s.kinds.mayMatch)
		return
	}
	s.tested = s.tested[:0]
	for _, row := range sighted {
		if s.kinds.mayMatch[s.block.Kind(int(row))] {
			s.tested = append(s.tested, row)
		}
	}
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
	return s.text[s.block.Offset(row):s.block.End(row)]
}

// fill sets what the index, or an earlier search, knows about a test for each of s.tested.
func (s *scanner) fill(test int, rows []alertquery.Truth) {
	if s.isSighted && s.sightings.isTest[test] {
		alertquery.Fill(rows, alertquery.Yes)
		return
	}
	t := &s.matcher.Tests[test]
	b := s.block
	switch {
	case len(rows) == 0:
	case t.Op == alertquery.OnNode:
		alertquery.Fill(rows, alertquery.Known(t.Parts[0] == s.node))
	case isOfKind(t.Field):
		for i, row := range s.tested {
			rows[i] = s.kinds.ofBlock[b.Kind(int(row))].tests[test]
		}
	case t.Field == alertquery.AgentName:
		s.truths = s.truths[:0]
		for source := range b.Sources() {
			s.truths = append(s.truths, alertquery.Known(len(b.Name(source)) > 0 && t.Passes(b.Name(source))))
		}
		for i, row := range s.tested {
			rows[i] = s.truths[b.Source(int(row))]
		}
	case t.Field == alertquery.AgentID || t.Op == alertquery.InGroup:
		for i, row := range s.tested {
			rows[i] = alertquery.Known(s.passes[test].has(b, b.Source(int(row))))
		}
	case !s.mayPass(test):
		alertquery.Fill(rows, alertquery.No)
	case t.IsIndexed && b.Values(t.Column) != nil:
		values := b.Values(t.Column)
		byList := s.judgeLists(t, values)
		for i, row := range s.tested {
			rows[i] = byList[values.ListOf(int(row))]
		}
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

// judgeLists returns the truth of a test for each list of values. It is valid until the next test.
func (s *scanner) judgeLists(t *alertquery.Test, values *alertindex.Values) []alertquery.Truth {
	s.truths = s.truths[:0]
	for list := range values.Lists() {
		mayHold := t.Op != alertquery.Network || values.MayHaveAddress(list, t.Prefix.Contains)
		s.truths = append(s.truths, alertquery.Known(mayHold && t.Holds(values.List(list))))
	}
	s.truths[alertindex.Unknown] = alertquery.Maybe
	return s.truths
}

// usesFilter reports whether fill needs a block's filter for a test.
func usesFilter(t *alertquery.Test) bool {
	return len(t.Required) > 0 && !isColumn(t.Field)
}

// isColumn reports whether a field's value follows from a row's kind or source in every index.
func isColumn(field string) bool {
	return slices.Contains([]string{alertquery.RuleID, alertquery.RuleLevel, alertquery.AgentID, alertquery.AgentName}, field)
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
	return hit{b.Time(row), s.position(row), b.End(row) - b.Offset(row), max(rule, 0), max(level, 0), b.Agent(b.Source(row))}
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
