package ruletest

import (
	"slices"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/sigma"
)

// Untested returns the rules that no test covers, in load order. A rule is covered if
// it fires in a passing case. A rule with level 0 or noalert is also covered if it
// matches the last log of a passing case.
func Untested(tree *rule.Tree, results []Result) []*rule.Rule {
	tested := testedIDs(results)
	return slices.DeleteFunc(slices.Clone(tree.Rules), func(r *rule.Rule) bool { return tested[r.ID] })
}

// UntestedSigma returns the active Sigma rules that no test covers. A rule is covered if a passing
// case expects it. A rule without alerts of its own is also covered if it matches a log of a case
// that covers a correlation above it.
func UntestedSigma(set *sigma.Set, results []Result) []*sigma.Rule {
	tested := testedIDs(results)
	return slices.DeleteFunc(slices.Clone(set.Rules), func(r *sigma.Rule) bool { return tested[r.ID] })
}

func testedIDs(results []Result) map[int]bool {
	tested := make(map[int]bool)
	for _, r := range results {
		for _, id := range r.tested {
			tested[id] = true
		}
	}
	return tested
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
