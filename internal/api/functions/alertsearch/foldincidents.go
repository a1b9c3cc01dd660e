package alertsearch

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
)

// This file decides which candidates from incidents.go become rows of incidents.

// minRepeats is the number of incidents with the same soleRule from which they become one row of that rule.
const minRepeats = 3

// incidentsIn returns the pieces of each incident, and the other pieces.
func (rb *rowBuilder) incidentsIn(pieces []*piece, cuts []cut) (incidents [][]*piece, rest []*piece) {
	candidates, rest := rb.confirmed(pieces, cuts)
	repeats := map[int]int{}
	for _, steps := range candidates {
		repeats[rb.soleRule(steps)]++
	}
	for _, number := range slices.Sorted(maps.Keys(candidates)) {
		steps := candidates[number]
		sole := rb.soleRule(steps)
		isRepeated := sole != 0 && repeats[sole] >= minRepeats
		hasHigh := slices.ContainsFunc(steps, func(p *piece) bool { return p.Level >= High })
		if !hasHigh || isRepeated || len(rulesOf(steps)) == 1 {
			rest = append(rest, steps...)
		} else {
			incidents = append(incidents, joined(steps))
		}
	}
	return incidents, joined(rest)
}

// confirmed returns the pieces that the cuts give to each incident, and the other pieces. A host that only
// a low alert links joins if something there stands out, so that a login doesn't pull in its patch day.
func (rb *rowBuilder) confirmed(pieces []*piece, cuts []cut) (byIncident map[int][]*piece, rest []*piece) {
	type scene struct {
		incident int
		host     hostKey
	}
	isCut := func(p *piece) bool { return 1 <= p.Cut && int(p.Cut) <= len(cuts) }
	sceneOf := func(p *piece) scene { return scene{cuts[p.Cut-1].Incident, p.key().host()} }
	isConfirmed := map[scene]bool{}
	for _, p := range pieces {
		if isCut(p) && (!cuts[p.Cut-1].isTentative || rb.standsOut(p)) {
			isConfirmed[sceneOf(p)] = true
		}
	}
	byIncident = map[int][]*piece{}
	for _, p := range pieces {
		if !isCut(p) || !isConfirmed[sceneOf(p)] {
			rest = append(rest, p)
			continue
		}
		number := sceneOf(p).incident
		byIncident[number] = append(byIncident[number], p)
	}
	return byIncident, rest
}

// soleRule returns the rule of the high pieces if they have only one, and all others are routine. Otherwise
// it returns 0. A login after guessing is never routine.
func (rb *rowBuilder) soleRule(steps []*piece) (rule int) {
	for _, p := range steps {
		switch {
		case p.Level < High && rb.isRoutine(p):
		case p.Level < High, p.Content.IsLogin, rule != 0 && rule != p.Rule:
			return 0
		default:
			rule = p.Rule
		}
	}
	return rule
}

func (rb *rowBuilder) incidentRow(steps []*piece) InboxRow {
	slices.SortStableFunc(steps, func(a, b *piece) int {
		return cmp.Or(a.First.Compare(b.First), a.Level-b.Level)
	})
	r := rb.newRow(IncidentRow, steps)
	lead := slices.MaxFunc(steps, func(a, b *piece) int { return rb.merit(a) - rb.merit(b) })
	r.Lead = lead.Latest
	r.Title = headline(steps, lead)
	r.Key = fmt.Sprintf("incident-%08x", crc32.ChecksumIEEE(fmt.Append(nil, lead.key().inInbox(), lead.First.UnixMilli())))
	return r
}
