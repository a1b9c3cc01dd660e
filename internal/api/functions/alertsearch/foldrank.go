package alertsearch

import (
	"cmp"
	"slices"
)

// This file orders the rows of the inbox, and chooses the step that names an incident.

// suspiciousLevel is the level from which a login on a few hosts comes before high rules that fire everywhere.
const suspiciousLevel = 10

// sort puts the incidents with the most signs of an attack first, then the other high rows, and then the
// rows that stand out.
func (rb *rowBuilder) sort(rows []InboxRow) {
	type score struct{ gravity, urgency int }
	scores := map[string]score{}
	for i := range rows {
		r := &rows[i]
		s := score{urgency: rb.urgency(r)}
		if r.Kind == IncidentRow {
			s.gravity = rb.gravity(r) // never 0, because an incident has a high alert
		}
		scores[r.Key] = s
	}
	slices.SortFunc(rows, func(a, b InboxRow) int {
		x, y := scores[a.Key], scores[b.Key]
		return cmp.Or(y.gravity-x.gravity, y.urgency-x.urgency, b.Level-a.Level, b.Last.Compare(a.Last), cmp.Compare(a.Key, b.Key))
	})
}

// urgency ranks the rows that aren't incidents, and incidents of the same gravity.
func (rb *rowBuilder) urgency(r *InboxRow) int {
	isUnusual := slices.ContainsFunc(r.pieces, func(p *piece) bool { return !rb.isRoutine(p) })
	isNoise := r.Kind != IncidentRow && topicIn(r.pieces).IsNoise()
	isOddLogin := isUnusual && r.Level >= suspiciousLevel && r.pieces[0].Content.IsLogin
	return inOrder(r.IsHigh() || isOddLogin, isUnusual, len(r.Outlier) > 0, !isNoise)
}

// gravity weighs the different rules of an incident. Routine ones add little, and those that fire nowhere else add more.
func (rb *rowBuilder) gravity(r *InboxRow) (sum int) {
	alerts, weights := map[int]int{}, map[int]int{}
	for _, p := range r.pieces {
		alerts[p.Rule] += p.listed
	}
	for _, p := range r.pieces {
		weight := when(!rb.isRoutine(p), 1) + when(alerts[p.Rule] == rb.alerts[p.Rule], 1)
		if p.Level >= High {
			weight += 1 + when(p.Content.IsAttack, 2) + when(p.Content.IsLogin, 3)
		}
		weights[p.Rule] = max(weights[p.Rule], weight)
	}
	for _, weight := range weights {
		sum += weight
	}
	return sum + when(len(r.Hosts) > 1, 2)
}

// merit says how well a step names its incident.
func (rb *rowBuilder) merit(p *piece) int {
	return inOrder(p.Level >= High, p.Content.IsLogin, rb.hosts[p.Rule] <= fewHosts, p.Content.IsAttack)
}

// inOrder returns a score in which each condition outweighs all later ones together.
func inOrder(conditions ...bool) (score int) {
	for _, holds := range conditions {
		score = 2*score + when(holds, 1)
	}
	return score
}
