package rule

import (
	_ "embed"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
)

// The built-in rules for health events form a subtree with a category of its own. So no other
// rule sees these events, and no other event reaches these rules (docs/reference/health-alerts.md#rules).
const (
	// HealthFile is the File of the built-in rules. No home has such a file.
	HealthFile = "built-in/health.xml"

	healthGroup  = "cluster_health"
	healthRootID = 180
)

// HealthText is the source of the built-in rules.
//
//go:embed health.xml
var HealthText string

// AddHealth adds the built-in rules. Call it before Read.
func (l *Loader) AddHealth() {
	f := l.newFile(HealthFile)
	f.isBuiltIn = true
	f.read([]byte(HealthText))
}

// insertBuiltIn adds a built-in rule to the tree. It isn't in Loader.drafts, so <if_level>
// doesn't select it.
func (f *file) insertBuiltIn(d *draft) {
	d.isBuiltIn = true
	d.category = event.HealthSource
	d.rank = -1 // users' rules are tried first, so that they can also lower the level
	d.ownConditions = d.conditions
	if d.id == healthRootID {
		f.addPlace(d, nil)
	} else {
		f.addUnderRule(d, healthRootID)
	}
	f.byID[d.id] = d
	f.builtIn = append(f.builtIn, d)
}

// inheritBuiltIn keeps a rule that overwrites a built-in one from taking its siblings' events.
func (d *draft) inheritBuiltIn(old *draft) {
	d.isBuiltIn = true
	d.category = old.category
	d.rank = old.rank
	d.ownConditions = old.ownConditions
	d.conditions = slices.Concat(old.ownConditions, d.conditions)
}

// namesHealth reports whether the pattern of an <if_group> or <if_matched_group> selects the
// built-in rules. A part of their group's name doesn't, because a pattern such as "cluster" was
// written for other rules.
func namesHealth(pattern string) bool {
	return strings.Contains(pattern, healthGroup) && match.CompileWords(pattern).Match(healthGroup+",")
}

// isHealth reports whether only health events reach the rule.
func (d *draft) isHealth() bool {
	for _, p := range d.places {
		for p.parent != nil {
			p = p.parent
		}
		if !p.isBuiltIn {
			return false
		}
	}
	return true
}

// withHealthGroup adds the group of all health alerts to a rule's groups.
func withHealthGroup(groups string) string {
	if slices.Contains(SplitGroups(groups), healthGroup) {
		return groups
	}
	return healthGroup + "," + groups
}

// configuredRoots returns the roots, without the built-in one unless a file has changed its subtree.
func (t *Tree) configuredRoots() []*Node {
	if slices.ContainsFunc(t.All, func(r *Rule) bool { return r.IsHealth && r.File != HealthFile }) {
		return t.Roots
	}
	return slices.DeleteFunc(slices.Clone(t.Roots), func(n *Node) bool { return n.Rule.IsHealth })
}
