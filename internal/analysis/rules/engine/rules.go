package engine

import (
	"slices"
	"sync/atomic"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
)

// rules is a ruleset in the form that the engine's workers use. It is immutable, except
// for the per-rule counters in the field "tallies".
type rules struct {
	decoders     *decoder.Set
	tree         *rule.Tree
	roots        []*node
	byCategory   map[string][]*node // the roots
	byID         map[int]*rule.Rule
	scanners     []*match.Scanner // by rule.Subject; they search for the fixed strings in patterns
	tallies      []*tally         // indexed by rule.Rule.Index
	removed      []removed
	sigma        sigmaRules
	hasUserRules bool          // some XML rule is the user's
	locator      event.Locator // nil without GeoIP databases

	trusted     trusted
	scenarios   scenarios
	frequencies frequencies
	overCluster map[int]*node // frequency rules that count the events of all nodes (see ClusterGroup), by id
}

// tally is the mutable state of one rule. It carries over to the next ruleset.
type tally struct {
	hits     atomic.Uint32 // times the rule has fired since the last ResetHits
	ignoring atomic.Int64  // Unix time at which the "ignore" period began; 0 if it never did

	ignoringLate atomic.Int64 // the same for events from a backlog that is older than that
}

// removed is a rule from an earlier ruleset that the current one lacks. Engine.Hits
// still reports it.
type removed struct {
	rule  event.Rule
	tally *tally
}

// Use switches to a new ruleset. Each worker keeps the old one until its next Update. A
// rule whose id is in both rulesets keeps its hit count, its running "ignore" period
// and the events counted towards its frequency. Use must not be called concurrently.
func (e *Engine) Use(r *ruleset.Ruleset) { e.use(Index(r)) }

func (e *Engine) use(r Indexed) {
	before := e.rules.Load()
	next := compile(r.set, r.roots)
	next.frequencies = e.memories.frequencies(r.set.Rules)
	next.overCluster = make(map[int]*node)
	next.findOverCluster(next.roots)
	next.scenarios = newScenarios(next.roots)
	if before != nil {
		next.inherit(before)
	}
	e.rules.Store(next)
	e.windows.Use(next.sigma.correlations)
	e.memories.globalMu.Lock()
	defer e.memories.globalMu.Unlock()
	next.frequencies.update(e.memories.global)
	e.memories.logins.Limits = next.scenarios.limits
}

func compile(from *ruleset.Ruleset, roots []*node) *rules {
	r := &rules{
		decoders:     from.Decoders,
		tree:         from.Rules,
		roots:        roots,
		byID:         make(map[int]*rule.Rule, len(from.Rules.All)),
		scanners:     from.Scanners,
		tallies:      make([]*tally, len(from.Rules.All)),
		sigma:        newSigmaRules(from.Sigma),
		trusted:      newTrusted(from),
		hasUserRules: slices.ContainsFunc(from.Rules.Rules, isUserRule),
	}
	r.byCategory = map[string][]*node{}
	for _, root := range r.roots {
		r.byCategory[root.rule.Category] = append(r.byCategory[root.rule.Category], root)
	}
	if len(from.GeoIP) > 0 {
		r.locator = from.GeoIP
	}
	for i, rule := range slices.Backward(from.Rules.All) { // a file's rule may have the id of a built-in one
		r.byID[rule.ID], r.tallies[i] = rule, new(tally)
	}
	return r
}

// isForwardable reports whether a forwarded alert may name a rule. Any sender can write such an
// alert, so it must not pass for one about the cluster's health.
func (r *rules) isForwardable(id int) bool { return r.byID[id] != nil && !r.byID[id].IsOwn }

// inherit takes over each rule's hit counter and "ignore" period from the previous
// ruleset. It shares this state instead of copying it, because workers may still be
// using that ruleset.
func (r *rules) inherit(before *rules) {
	take := func(old *event.Rule, t *tally) (found bool) {
		rule := r.byID[old.ID]
		if rule != nil {
			r.tallies[rule.Index] = t
		}
		return rule != nil
	}
	for _, old := range before.removed {
		if !take(&old.rule, old.tally) && old.tally.hits.Load() > 0 {
			r.removed = append(r.removed, old)
		}
	}
	for i, old := range before.tree.All {
		if before.byID[old.ID] != old {
			continue // a built-in rule whose id a file has taken
		}
		if t := before.tallies[i]; !take(&old.Rule, t) {
			r.removed = append(r.removed, removed{old.Rule, t})
		}
	}
	for i, old := range before.sigma.Rules {
		t := before.sigma.tallies[i]
		same := r.sigma.byKey[old.Key]
		if same != nil {
			r.sigma.tallies[same.Index] = t
		} else {
			r.removed = append(r.removed, removed{old.Rule, t})
		}
	}
}

// Hits calls yield with each rule that has fired since the last ResetHits and the
// number of times it fired. The rules come in tree order, followed by the Sigma rules
// and those that a change of ruleset has removed.
func (e *Engine) Hits(yield func(r *event.Rule, hits int) bool) {
	rules := e.rules.Load()
	reported := make([]bool, len(rules.tallies))
	var visit func(nodes []*rule.Node) bool
	visit = func(nodes []*rule.Node) bool {
		for _, n := range nodes {
			r := n.Rule
			if hits := rules.tallies[r.Index].hits.Load(); hits > 0 && !reported[r.Index] {
				reported[r.Index] = true
				if !yield(&r.Rule, int(hits)) {
					return false
				}
			}
			if !visit(n.Children) {
				return false
			}
		}
		return true
	}
	if !visit(rules.tree.Roots) {
		return
	}
	for i, r := range rules.sigma.Rules {
		if hits := rules.sigma.tallies[i].hits.Load(); hits > 0 && !yield(&r.Rule, int(hits)) {
			return
		}
	}
	for i := range rules.removed {
		old := &rules.removed[i]
		if hits := old.tally.hits.Load(); hits > 0 && !yield(&old.rule, int(hits)) {
			return
		}
	}
}

// ResetHits sets the hit counters of all rules to zero, so Verdict.Fired starts again
// at 1. It is called every hour, when the hourly statistics are written.
func (e *Engine) ResetHits() {
	rules := e.rules.Load()
	for _, t := range slices.Concat(rules.tallies, rules.sigma.tallies) {
		t.hits.Store(0)
	}
	for _, old := range rules.removed {
		old.tally.hits.Store(0)
	}
}
