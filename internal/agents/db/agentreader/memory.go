package agentreader

import (
	"context"
	"slices"
	"strings"
)

// FromList returns a Reader that filters and counts the given agents instead of a
// database. The agents must be sorted by id.
func FromList(agents []Agent) *Reader { return &Reader{local: memory(agents), origin: Memory} }

// memory is the list of agents behind a Reader that FromList returns.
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

// selection applies a Filter in this process rather than in the database.
type selection struct {
	filter       Filter
	each         func(Agent) error
	total, given int
}

// offer counts the agent in s.total if it matches the filter. It also passes a matching
// agent to s.each, unless the id is at most Filter.After or Filter.Limit has been
// reached.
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
