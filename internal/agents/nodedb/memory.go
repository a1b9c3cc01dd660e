package nodedb

import (
	"context"
	"slices"
	"strings"
)

// FromList returns a reader that filters and counts agents from another source than
// the node's database. They must be in the order of their ids.
func FromList(agents []Agent) *Reader { return &Reader{local: memory(agents), origin: Memory} }

// memory is the backend of FromList.
type memory []Agent

func (m memory) list(_ context.Context, f Filter, each func(Agent) error) (int, error) {
	s := selection{filter: f, each: each}
	for _, a := range m {
		if err := s.offer(a); err != nil {
			return 0, err
		}
	}
	return s.total, nil
}

func (m memory) counts(context.Context) (Counts, error) {
	c := Counts{ByStatus: map[string]int{}, ByNode: map[string]map[string]int{}}
	for _, a := range m {
		c.add(countRow{Node: a.Node, Status: a.Status, N: 1})
	}
	return c, nil
}

func (memory) close() error { return nil }

// selection applies a filter in this process.
type selection struct {
	filter       Filter
	each         func(Agent) error
	total, given int
}

// offer counts an agent that matches the filter, and passes it on if it is on the page.
func (s *selection) offer(a Agent) error {
	f := s.filter
	if !f.matches(a) {
		return nil
	}
	s.total++
	id, err := idOf(a)
	if err != nil || id <= f.After || f.Limit > 0 && s.given == f.Limit {
		return err
	}
	s.given++
	return s.each(a)
}

func (f Filter) matches(a Agent) bool {
	oneOf := func(list, value string) bool { return list == "" || slices.Contains(strings.Split(list, ","), value) }
	return oneOf(f.Status, a.Status) && oneOf(f.Node, a.Node) && (f.Version == "" || f.Version == a.Version) &&
		(f.Group == "" || slices.Contains(a.Groups, f.Group)) && strings.Contains(a.Name, f.Name)
}
