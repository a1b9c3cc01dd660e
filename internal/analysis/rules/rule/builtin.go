package rule

import (
	_ "embed"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
)

// builtInSet holds the built-in rules for one source of events. They form a subtree with a category of
// its own. So no other rule sees these events, and no other event reaches these rules
// (docs/reference/health-alerts.md#rules).
type builtInSet struct {
	file     string // the File of its rules; no home has such a file
	text     string
	subject  string // for messages
	category string
	group    string
	rootID   int
}

var (
	//go:embed health.xml
	healthText string
	//go:embed records.xml
	recordsText string

	healthRules = &builtInSet{
		file:     "built-in/health.xml",
		text:     healthText,
		subject:  "the cluster's health",
		category: event.HealthSource,
		group:    "cluster_health",
		rootID:   180,
	}
	recordRules = &builtInSet{
		file:     "built-in/records.xml",
		text:     recordsText,
		subject:  "logins and changes",
		category: event.RecordSource,
		group:    "testudo_record",
		rootID:   190,
	}
	builtInSets = []*builtInSet{healthRules, recordRules}
)

// BuiltInText returns the source of the built-in rules that have this File.
func BuiltInText(file string) (text string, ok bool) {
	for _, set := range builtInSets {
		if set.file == file {
			return set.text, true
		}
	}
	return "", false
}

// AddBuiltIn adds the built-in rules. Call it before Read.
func (l *Loader) AddBuiltIn() {
	for _, set := range builtInSets {
		f := l.newFile(set.file)
		f.builtInSet = set
		f.read([]byte(set.text))
	}
}

// insertBuiltIn adds a built-in rule to the tree. It isn't in Loader.drafts, so <if_level>
// doesn't select it.
func (f *file) insertBuiltIn(d *draft) {
	d.builtInSet = f.builtInSet
	d.category = d.builtInSet.category
	d.rank = -1 // users' rules are tried first, so that they can also lower the level
	d.ownConditions = d.conditions
	switch {
	case d.id == d.builtInSet.rootID:
		f.addPlace(d, nil)
	case d.matchedSID != 0:
		f.addUnderRule(d, d.matchedSID)
		d.search = searchSID
		d.counted = f.byID[d.matchedSID]
	default:
		f.addUnderRule(d, d.builtInSet.rootID)
	}
	f.byID[d.id] = d
	f.builtIn = append(f.builtIn, d)
}

// preferScenarios removes the built-in rule that counts failed logins, if the ruleset has a scenario
// for that. The rule stays if a file has overwritten it, or has given it a child.
func (l *Loader) preferScenarios() {
	if !slices.ContainsFunc(l.drafts, func(d *draft) bool { return d.scenario == ManyFailures }) {
		return
	}
	i := slices.IndexFunc(l.builtIn, func(d *draft) bool { return d.counted != nil && d.file == recordRules.file })
	if i < 0 {
		return
	}
	if at := l.builtIn[i].places[0]; len(at.children) == 0 && !at.countedBySID {
		at.parent.children = slices.DeleteFunc(at.parent.children, func(p *place) bool { return p == at })
		l.builtIn = slices.Delete(l.builtIn, i, i+1)
	}
}

// inheritBuiltIn keeps a rule that overwrites a built-in one from taking its siblings' events.
func (d *draft) inheritBuiltIn(old *draft) {
	d.builtInSet = old.builtInSet
	d.category = old.category
	d.rank = old.rank
	d.ownConditions = old.ownConditions
	d.conditions = slices.Concat(old.ownConditions, d.conditions)
}

// isNamedBy reports whether the pattern of an <if_group> or <if_matched_group> selects the
// set's rules. A part of their group's name doesn't, because a pattern such as "cluster" was
// written for other rules.
func (s *builtInSet) isNamedBy(pattern string) bool {
	return strings.Contains(pattern, s.group) && match.CompileWords(pattern).Match(s.group+",")
}

// ownSet returns the built-in set whose events alone reach the rule, or nil.
func (d *draft) ownSet() (set *builtInSet) {
	for _, p := range d.places {
		for p.parent != nil {
			p = p.parent
		}
		if p.builtInSet == nil {
			return nil
		}
		set = p.builtInSet
	}
	return set
}

// withGroup adds the group of all the set's alerts to a rule's groups.
func (s *builtInSet) withGroup(groups string) string {
	if slices.Contains(SplitGroups(groups), s.group) {
		return groups
	}
	return s.group + "," + groups
}

// configuredRoots returns the roots, without each built-in one whose subtree no file has changed.
func (t *Tree) configuredRoots() []*Node {
	return slices.DeleteFunc(slices.Clone(t.Roots), func(n *Node) bool {
		set := n.Rule.written.builtInSet
		isFromFile := func(r *Rule) bool { return r.Category == set.category && r.File != set.file }
		return set != nil && !slices.ContainsFunc(t.All, isFromFile)
	})
}
