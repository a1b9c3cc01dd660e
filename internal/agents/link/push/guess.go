package push

import (
	"sort"
	"strings"

	"testudo/internal/agents/groups"
)

// Guess infers an agent's groups from the MD5 sum of its merged.mg. It compares the sum
// with that of each single group's file, and then with the cached sums of combinations
// of groups. It never makes an agent ephemeral, because the agent chooses its sum.
func (p *Pusher) Guess(sum string) (names []string, ok bool) {
	all, err := groups.List(p.c.Home)
	if err != nil {
		return nil, false // the caller falls back to the default group
	}
	for _, name := range all {
		if got, ok := p.Sum(name); ok && got == sum && groups.ExpiryOf(p.c.Home, name) == 0 {
			return []string{name}, true
		}
	}
	for _, text := range p.sums.combinations() {
		names := strings.Split(text, ",")
		if got, ok := p.Sum(text); ok && got == sum && groups.ExpiryOf(p.c.Home, names...) == 0 {
			return names, true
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
	sort.Strings(texts)
	return texts
}
