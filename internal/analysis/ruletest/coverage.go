package ruletest

import "testudo/internal/analysis/rule"

// Untested returns the rules without a test, in the order of loading. A rule is
// tested if a passing case ends in it. A rule of level 0 or with noalert is also
// tested if the last log of a passing case goes through it.
func Untested(tree *rule.Tree, results []Result) []*rule.Rule {
	fired, matched := make(map[int]bool), make(map[int]bool)
	for _, r := range results {
		if r.fired != nil {
			fired[r.fired.ID] = true
		}
		for _, id := range r.matched {
			matched[id] = true
		}
	}
	var untested []*rule.Rule
	for _, r := range tree.Rules {
		if tested := fired[r.ID] || matched[r.ID] && (r.Level == 0 || r.NoAlert); !tested {
			untested = append(untested, r)
		}
	}
	return untested
}
