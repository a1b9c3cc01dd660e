package push

import (
	"slices"
	"strings"

	"testudo/internal/agents/groups"
)

// Guess returns the groups whose merged.mg has the given sum. It tries single groups
// first, then the group combinations that this node has cached.
func (p *Pusher) Guess(sum string) (names []string, ok bool) {
	all, err := groups.List(p.c.Home)
	if err != nil {
		return nil, false // the caller falls back to the default group
	}
	for _, name := range all {
		if got, ok := p.Sum(name); ok && got == sum {
			return []string{name}, true
		}
	}
	for _, text := range p.sums.combinations() {
		if got, ok := p.Sum(text); ok && got == sum {
			return strings.Split(text, ","), true
		}
	}
	return nil, false
}

// combinations returns the cached group lists with more than one group, sorted.
func (s *sumCache) combinations() (texts []string) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for text := range s.files {
		if strings.Contains(text, ",") {
			texts = append(texts, text)
		}
	}
	slices.Sort(texts)
	return texts
}
