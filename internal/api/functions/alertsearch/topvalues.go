package alertsearch

import (
	"slices"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
)

// This file finds the values of the counted fields in a block's matches. It takes them from the index,
// and reads only the lines for which that lacks them.

// blockValues holds the values that a field has in a block's matches.
type blockValues struct {
	text  []byte
	ends  []int // of each value in text
	lists []valueList

	indexed *alertindex.Values // nil if the index lacks the field
	perList []int              // the matches of each list of indexed
}

// valueList stands for the alerts that have the same values.
type valueList struct {
	end    int // in blockValues.ends
	alerts int
}

func (b *blockValues) endList(alerts int) { b.lists = append(b.lists, valueList{len(b.ends), alerts}) }

func (b *blockValues) add(value []byte) {
	b.text = appendValue(b.text, value)
	b.ends = append(b.ends, len(b.text))
}

// needsLine reports whether the index lacks the values of a row.
func (b *blockValues) needsLine(row int) bool {
	return b.indexed == nil || b.indexed.ListOf(row) == alertindex.Unknown
}

// findValues returns the values for each of tops. The result is valid until the next block.
func (s *scanner) findValues(tops []*topCounter) ([]blockValues, error) {
	if s.found == nil {
		s.found = make([]blockValues, len(tops))
	}
	var unfinished []int
	for i, c := range tops {
		found := &s.found[i]
		found.text, found.ends, found.lists = found.text[:0], found.ends[:0], found.lists[:0]
		if len(s.rows) > 0 && c.needsValues() && !s.takeIndexed(c, found) {
			unfinished = append(unfinished, i)
		}
	}
	if len(unfinished) == 0 {
		return s.found, nil
	}
	if err := s.readText(); err != nil {
		return nil, err
	}
	s.readValues(tops, unfinished)
	return s.found, nil
}

// takeIndexed adds the values that the index has, and reports whether it has those of all matches.
func (s *scanner) takeIndexed(c *topCounter, found *blockValues) bool {
	found.indexed = nil
	if c.covers != nil {
		found.indexed = s.block.Values(c.column)
	}
	if found.indexed == nil {
		return false
	}
	found.perList = append(found.perList[:0], make([]int, found.indexed.Lists())...)
	for _, row := range s.rows {
		found.perList[found.indexed.ListOf(row)]++
	}
	for list, alerts := range found.perList {
		if alerts == 0 || list == alertindex.Unknown {
			continue
		}
		for _, v := range found.indexed.List(list) {
			s.addIndexed(c, found, v)
		}
		found.endList(alerts)
	}
	return found.perList[alertindex.Unknown] == 0
}

func (s *scanner) addIndexed(c *topCounter, found *blockValues, v alertquery.Value) {
	switch {
	case v.IsBelow || !c.covers[v.Field]:
	case c.countsAccounts:
		s.digits = v.AppendAccount(s.digits[:0])
		if len(s.digits) > 0 {
			found.add(s.digits)
		}
	default:
		found.add(v.Text)
	}
}

// readValues reads the values that the index lacks for some of tops. It needs readText.
func (s *scanner) readValues(tops []*topCounter, unfinished []int) {
	var w alertquery.Walker
	for _, i := range unfinished {
		w.Fields = append(w.Fields, tops[i].objects...)
	}
	var needing []int // the tops that need the current line
	visit := func(path, text []byte) bool {
		for _, i := range needing {
			if c := tops[i]; c.covers != nil {
				if v, ok := alertquery.ValueAt(path, text); ok {
					s.addIndexed(c, &s.found[i], v)
				}
			} else if slices.Contains(c.paths, string(path)) {
				s.found[i].add(text)
			}
		}
		return true
	}
	for _, row := range s.rows {
		needing = needing[:0]
		for _, i := range unfinished {
			if s.found[i].needsLine(row) {
				needing = append(needing, i)
			}
		}
		if len(needing) > 0 {
			w.Walk(s.line(row), visit)
		}
		for _, i := range needing {
			s.found[i].endList(1)
		}
	}
}
