package ruletest

import (
	"slices"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/rule"
)

// Untested returns the rules that no test covers, in load order. A rule is covered if
// it fires in a passing case. A rule with level 0 or noalert is also covered if it
// matches the last log of a passing case.
func Untested(tree *rule.Tree, results []Result) []*rule.Rule {
	tested := make(map[int]bool)
	for _, r := range results {
		for _, id := range r.tested {
			tested[id] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(tree.Rules), func(r *rule.Rule) bool { return tested[r.ID] })
}

// testedRules returns the ids of the rules that one event covers.
func testedRules(v *event.Verdict, steps []*engine.Step) (ids []int) {
	for _, s := range steps {
		if r := s.Node.Rule; s.Matched && (r.Level == 0 || r.NoAlert || v.Rule == &r.Rule) {
			ids = append(ids, r.ID)
		}
		ids = append(ids, testedRules(v, s.Children)...)
	}
	return ids
}
