package rule

import (
	"cmp"
	"strings"
)

// overwrite replaces the rule "old" with the rule d. The new rule keeps the old one's
// position in the tree and, if it is a frequency rule, counts the events of the same
// rules.
func (f *file) overwrite(old, d *draft) {
	if old.scenario != "" { // a file may have been written when the shipped rule had parents
		d.becomeScenario(cmp.Or(d.scenario, old.scenario))
		d.ifGroup = nil
		d.counting = counting{}
	}
	retained := func(element string) {
		f.At(f.current, element).Advise("Remove <%s>. For other parents, write a rule with a new id.", element).
			Warn("(7605): It is not possible to overwrite '%s' value in rule '%d'. The original value is retained.", element, old.id)
	}
	if d.ifSID != nil && d.matchedSID == 0 && !old.hasParents(*d.ifSID) {
		retained("if_sid")
	}
	if d.ifGroup != nil && d.matchedGroup == nil {
		retained("if_group")
	}
	if d.ifLevel != nil && !equal(old.ifLevel, d.ifLevel) {
		retained("if_level")
	}
	if d.matchedGroup != nil && !equal(old.matchedGroup, d.matchedGroup) {
		retained("if_matched_group")
	}
	if d.matchedSID != 0 && old.matchedSID != d.matchedSID {
		retained("if_matched_sid")
	}
	d.ifSID, d.ifGroup, d.ifLevel = old.ifSID, old.ifGroup, old.ifLevel
	d.matchedGroup, d.group, d.matchedSID = old.matchedGroup, old.group, old.matchedSID
	d.search, d.counted = old.search, old.counted
	d.countedBySID, d.countedInGroup = old.countedBySID, old.countedInGroup
	d.places = old.places
	d.isShipped = old.isShipped
	d.inheritAdvice(old.shown.OwnAdvice)
	if old.builtInSet != nil {
		d.inheritBuiltIn(old)
	}
	hasNewRank := d.rank != old.rank
	*old = *d
	if hasNewRank {
		f.rerank(old)
	}
	clear(f.inGroups) // invalidate the cache: the rule's groups may have changed
}

// hasParents reports whether an overwriting rule's <if_sid> agrees with d's. A shipped rule may have
// gained parents since it was copied.
func (d *draft) hasParents(ids string) bool {
	if !d.isShipped || d.ifSID == nil {
		return equal(d.ifSID, &ids)
	}
	return strings.HasPrefix(*d.ifSID+",", ids+",")
}

func equal(a, b *string) bool { return a != nil && b != nil && *a == *b }

// watch links a new frequency rule to the rules whose events it counts. Only rules that
// are already loaded are linked.
func (f *file) watch(d *draft) {
	switch {
	case d.matchedSID != 0:
		// If if_matched_sid names an unknown rule, d.counted is nil. The rule is still
		// loaded, under the parents from its if_sid, but it never fires.
		d.search, d.counted = searchSID, f.byID[d.matchedSID]
		if d.counted != nil {
			d.counted.countedBySID = true
		}
	case d.group != nil:
		d.search = searchGroup
		f.watchGroup(f.roots, d, map[*draft]bool{})
	case d.context && !d.diff:
		d.search = searchAll
	case d.diff:
		d.context = false
	}
}

// watchGroup searches the subtrees in places for rules whose groups match the
// <if_matched_group> of the frequency rule d, and makes d count their events. As in Wazuh,
// if a rule occurs n times in the tree, each of its events counts n times. Of a shipped
// rule, only the first place is searched.
func (f *file) watchGroup(places []*place, d *draft, isSearched map[*draft]bool) {
	for _, p := range places {
		if isSearched[p.draft] {
			continue
		}
		if p.isShipped {
			isSearched[p.draft] = true
		}
		isCounted := d.group.Match(p.groups)
		if p.builtInSet != nil {
			isCounted = p.builtInSet.isNamedBy(*d.matchedGroup)
		}
		if isCounted {
			p.countIn(d)
		}
		f.watchGroup(p.children, d, isSearched)
	}
}

func (d *draft) countIn(by *draft) {
	if n := len(d.countedInGroup); n > 0 && d.countedInGroup[n-1].by == by {
		d.countedInGroup[n-1].times++
		return
	}
	d.countedInGroup = append(d.countedInGroup, groupCount{by, 1})
}
