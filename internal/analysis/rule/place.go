package rule

import (
	"slices"
	"strings"

	"testudo/internal/analysis/match"
)

// place is a rule in the tree while files are read.
type place struct {
	*draft
	parent   *place   // nil for a root
	children []*place // highest rank first, as far as no rule was overwritten
}

// maxPlaces bounds the tree: rules below all rules of a group double it each time.
const maxPlaces = 1_000_000

// insert hangs a new rule below its parents. It returns false, with a warning,
// if there are none.
func (f *file) insert(d *draft) bool {
	switch {
	case d.id < 10:
		f.hang(d, nil)
		return true
	case d.ifSID != nil:
		return f.insertBySID(d)
	case d.ifLevel != nil:
		level, _ := digits(*d.ifLevel)
		if level == 0 {
			f.warn("(7609): Invalid 'if_level' value: '%s'. Rule '%d' will be ignored.", *d.ifLevel, d.id)
			return false
		}
		parents := slices.DeleteFunc(slices.Clone(f.drafts), func(p *draft) bool { return p.rank < level*100 })
		if !f.below(d, parents) {
			f.warn("(7608): Level ID '%d' was not found. Invalid 'if_level'. Rule '%d' will be ignored.", level*100, d.id)
			return false
		}
	case d.ifGroup != nil:
		if !f.below(d, f.inGroup(*d.ifGroup)) {
			f.warn("(7610): Group '%s' was not found. Invalid 'if_group'. Rule '%d' will be ignored.", *d.ifGroup, d.id)
			return false
		}
	default:
		if !f.belowRoot(d) {
			f.warn("(7611): Category was not found. Invalid 'category'. Rule '%d' will be ignored.", d.id)
			return false
		}
	}
	return true
}

// insertBySID hangs a rule below each rule that if_sid lists. A comma or blank
// at the end stands for one more parent, the root of the rule's category.
func (f *file) insertBySID(d *draft) bool {
	found := false
	list, hasLineFeed := strings.CutSuffix(*d.ifSID, "\n")
	separated := func(r rune) bool { return r == ',' || r == ' ' }
	words := strings.FieldsFunc(list, separated)
	for _, word := range words {
		if id, _ := digits(word); d.matchedSID != 0 && id != 0 && f.byID[id] == nil {
			f.warn("(7620): Signature ID '%d' was not found. Invalid 'if_matched_sid'.Rule '%d' will be ignored.", id, d.id)
			return false
		}
	}
	for _, word := range words {
		id, _ := digits(word)
		if id == 0 && f.belowRoot(d) || id != 0 && f.belowRule(d, id) {
			found = true
		} else {
			f.warn("(7617): Signature ID '%d' was not found and will be ignored in the 'if_sid' option of rule '%d'.", id, d.id)
		}
	}
	switch {
	case hasLineFeed:
		element := "if_sid"
		if d.matchedSID != 0 {
			element = "if_matched_sid"
		}
		f.warn("(7607): Invalid '%s'. Signature ID must be an integer. Rule '%d' will be ignored.", element, d.id)
		return found
	case separated(rune(list[len(list)-1])) && f.belowRoot(d):
		found = true
	}
	if !found {
		f.warn("(7619): Empty 'if_sid' value. Rule '%d' will be ignored.", d.id)
	}
	return found
}

// hang adds a place for the rule below parent, or among the roots if that is nil:
// before the first sibling of lower rank.
func (l *Loader) hang(d *draft, parent *place) {
	siblings := &l.roots
	if parent != nil {
		siblings = &parent.children
	}
	at := slices.IndexFunc(*siblings, func(p *place) bool { return d.rank > p.rank })
	if at < 0 {
		at = len(*siblings)
	}
	l.places++
	p := &place{draft: d, parent: parent}
	d.places = append(d.places, p)
	*siblings = slices.Insert(*siblings, at, p)
}

// belowRoot hangs the rule below the first root of its category.
func (l *Loader) belowRoot(d *draft) bool {
	for _, root := range l.roots {
		if root.category == d.category {
			l.hang(d, root)
			return true
		}
	}
	return false
}

// below hangs the rule below every place of the parents. It returns false if there
// are none.
func (l *Loader) below(d *draft, parents []*draft) bool {
	for _, parent := range parents {
		for _, p := range parent.places {
			l.hang(d, p)
		}
	}
	return len(parents) > 0
}

// belowRule hangs the rule below one parent.
func (l *Loader) belowRule(d *draft, id int) bool {
	parent := l.byID[id]
	if id == d.id {
		parent = d // it can be in the tree already, below another parent
	}
	if parent == nil || len(parent.places) == 0 {
		return false
	}
	d.category = parent.category
	for _, p := range searched(parent.places) {
		l.hang(d, p)
	}
	return true
}

// searched returns the places of a rule that the original finds when it looks for a
// parent. In each list of siblings its search ends at the rule.
func searched(places []*place) []*place {
	if len(places) == 1 {
		return places
	}
	byParent := make(map[*place][]*place)
	for _, p := range places {
		byParent[p.parent] = append(byParent[p.parent], p)
	}
	return slices.DeleteFunc(slices.Clone(places), func(p *place) bool {
		for step := p; step.parent != nil; step = step.parent {
			siblings := step.parent.children
			for _, other := range byParent[step.parent] {
				if other != p && slices.Index(siblings, other) <= slices.Index(siblings, step) {
					return true
				}
			}
		}
		return false
	})
}

// groupRules are the rules whose group text an if_group fits.
type groupRules struct {
	rules   []*draft
	checked int // number of drafts that have been asked
}

// inGroup returns the rules whose group text fits. Many rules ask for the same
// group, so the answers are kept.
func (l *Loader) inGroup(pattern string) []*draft {
	g := l.inGroups[pattern]
	if g == nil {
		g = new(groupRules)
		l.inGroups[pattern] = g
	}
	words := match.CompileWords(pattern)
	for _, d := range l.drafts[g.checked:] {
		if words.Match(d.groups) {
			g.rules = append(g.rules, d)
		}
	}
	g.checked = len(l.drafts)
	return g.rules
}
