package alertsearch

import (
	"slices"
	"sync"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
)

// This file remembers which rows have an address or an account. The view of such a value searches for it
// several times, and only the first search decodes the index's values ("testudo bench search").

const (
	maxSighted = 4 // addresses and accounts

	// For each of them, a node remembers this many blocks and this many rows.
	maxSightedBlocks = 50_000
	maxSightedRows   = 500_000
)

// sightingCache holds the latest addresses and accounts. Its zero value is ready, and it is safe for concurrent use.
type sightingCache struct {
	mu     sync.Mutex
	latest []*sighted // the most recently used is the last
}

// sighted holds the rows that pass one test, by indexed block. They don't depend on any user's permissions.
type sighted struct {
	key        string
	isArchives bool

	mu     sync.Mutex
	blocks map[blockKey]sighting
	rows   int
}

// blockKey identifies a block. Its size and times tell it from one that a lost disk had at the same place.
type blockKey struct {
	file        dayfile.ID
	start, size int64
	times       period
}

func blockKeyOf(f *alertindex.File, e *alertindex.Extent) blockKey {
	return blockKey{f.ID, e.Start, int64(e.Size), period{e.Oldest, e.Newest}}
}

type sighting struct {
	rows    []int32
	highest int // level of the rows
}

// sightings connects one query with what is known about its address or account.
type sightings struct {
	*sighted
	isTest []bool // by the query's tests, which may repeat it
}

// of returns the sightings of the first address or account that every match of f has, or nil.
func (c *sightingCache) of(f *filter) *sightings {
	m := alertquery.NewMatcher(f.query)
	for i := range m.Tests {
		t := &m.Tests[i]
		isOfParty := t.IsIndexed && (t.Column == alertquery.Addresses || t.Column == alertquery.Accounts)
		if !isOfParty || !m.Needs(i) {
			continue
		}
		s := &sightings{sighted: c.find(t.Key(), f.dir.Archives)}
		for other := range m.Tests {
			s.isTest = append(s.isTest, m.Tests[other].Key() == s.key)
		}
		return s
	}
	return nil
}

func (c *sightingCache) find(key string, isArchives bool) *sighted {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := &sighted{key: key, isArchives: isArchives, blocks: map[blockKey]sighting{}}
	if i := slices.IndexFunc(c.latest, func(s *sighted) bool { return s.key == key && s.isArchives == isArchives }); i >= 0 {
		found = c.latest[i]
		c.latest = slices.Delete(c.latest, i, i+1)
	}
	if len(c.latest) == maxSighted {
		c.latest = slices.Delete(c.latest, 0, 1)
	}
	c.latest = append(c.latest, found)
	return found
}

func (s *sighted) get(f *alertindex.File, e *alertindex.Extent) (sighting, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found, isKnown := s.blocks[blockKeyOf(f, e)]
	return found, isKnown
}

// rulesOut reports whether a search needn't load a block. s may be nil.
func (s *sightings) rulesOut(f *filter, file *alertindex.File, e *alertindex.Extent) bool {
	if s == nil || f.seeksDoubts() { // doubts are about all rows of a block
		return false
	}
	found, isKnown := s.get(file, e)
	return isKnown && (len(found.rows) == 0 || found.highest < f.level)
}

// rowsIn returns the rows of the scanner's block that pass the test, or false if the index can't tell. s may be nil.
func (s *sightings) rowsIn(sc *scanner) (rows []int32, ok bool) {
	if s == nil || sc.hasText {
		return nil, false
	}
	found, isKnown := s.get(sc.file, &sc.extent)
	if isKnown {
		last := len(found.rows) - 1
		return found.rows, last < 0 || int(found.rows[last]) < sc.block.Rows() // or else its index was damaged since
	}
	found, ok = sc.sight(slices.Index(s.isTest, true))
	if ok {
		s.put(sc.file, &sc.extent, found)
	}
	return found.rows, ok
}

// sight finds the rows that pass a test. It returns false if the block has damaged lines, or lacks some values.
func (s *scanner) sight(test int) (found sighting, ok bool) {
	b := s.block
	if b.IsDamaged() {
		return found, false
	}
	if !s.mayPass(test) {
		return found, true
	}
	t := &s.matcher.Tests[test]
	values := b.Values(t.Column)
	if values == nil {
		return found, false
	}
	byList := s.judgeLists(t, values)
	for row := range b.Rows() {
		truth := byList[values.ListOf(row)]
		if truth == alertquery.Maybe {
			return found, false
		}
		if truth == alertquery.Yes {
			_, level := b.Rule(b.Kind(row))
			found.rows = append(found.rows, int32(row))
			found.highest = max(found.highest, level)
		}
	}
	return found, true
}

func (s *sighted) put(f *alertindex.File, e *alertindex.Extent, found sighting) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := blockKeyOf(f, e)
	_, isKnown := s.blocks[key]
	if !isKnown && len(s.blocks) < maxSightedBlocks && s.rows+len(found.rows) <= maxSightedRows {
		s.blocks[key] = found
		s.rows += len(found.rows)
	}
}
