package alertsearch

import (
	"math"
	"slices"
	"time"
)

// noteFirsts notes each rule's first match in a block. The caller holds t.mu.
func (t *tally) noteFirsts(s *scanner) {
	b := s.block
	byKind := slices.Repeat([]int64{math.MaxInt64}, b.Kinds())
	for _, row := range s.rows {
		kind := b.Kind(row)
		byKind[kind] = min(byKind[kind], b.Time(row))
	}
	for kind, ms := range byKind {
		if ms != math.MaxInt64 {
			rule, _ := b.Rule(kind)
			keepEarlier(t.firsts, max(rule, 0), time.UnixMilli(ms).UTC())
		}
	}
}

func keepEarlier(firsts map[int]time.Time, rule int, t time.Time) {
	if isBefore(t, firsts[rule]) {
		firsts[rule] = t
	}
}

// mergeFirsts returns Result.Firsts.
func mergeFirsts(parts []part) map[int]time.Time {
	firsts := map[int]time.Time{}
	for i := range parts {
		p := &parts[i]
		if p.Counts.Total() > 0 && len(p.Firsts) == 0 {
			return nil
		}
		for rule, t := range p.Firsts {
			keepEarlier(firsts, rule, t)
		}
	}
	return firsts
}
