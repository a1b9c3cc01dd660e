package rulecheck

import (
	"slices"
	"strings"

	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/rule"
)

// checkCounts runs the checks for frequency rules.
func (t *tree) checkCounts(e *entry) {
	t.checkCountingGroups(e)
	if e.Counts == nil {
		return
	}
	t.checkThreshold(e)
	t.checkKey(e)
	t.checkDifferent(e)
	t.checkRivals(e)
	switch {
	case e.Counts.SID != 0:
		t.checkCountedRule(e)
	case e.Counts.Group != nil:
		t.checkCountedGroup(e)
	}
}

// checkCountingGroups reports a group that should change how the rule counts, but doesn't.
func (t *tree) checkCountingGroups(e *entry) {
	for _, group := range rule.SplitGroups(e.Groups) {
		switch {
		case group != engine.ClusterGroup && group != rule.DistinctTargets && group != rule.IgnorePerKey:
		case e.Counts == nil:
			t.report(noEffect, e.source.place("group"), "Rule %d has the group %s but counts nothing.", e.ID, group).
				advise("Give the group only to the rule with <if_matched_sid> or <if_matched_group>.")
		case group == rule.DistinctTargets && !e.Counts.DistinctTargets:
			t.report(noEffect, e.source.place("group"), "Rule %d has the group %s, which is ignored beside a different_... element.", e.ID, group).
				advise("Remove the element, or the group.")
		case group == rule.IgnorePerKey && !e.Counts.IgnoresPerKey:
			t.report(noEffect, e.source.place("group"), "Rule %d has the group %s but never pauses.", e.ID, group).
				advise(`Give it ignore="SECONDS", or remove the group.`)
		}
	}
}

func (t *tree) checkThreshold(e *entry) {
	if e.Level == 0 {
		t.report(frequencyLevelZero, e.place(), "Rule %d never fires: a rule of level 0 can't complete a count.", e.ID).
			advise("Give it level 1 or more. <options>no_log</options> keeps it out of the alerts.")
	}
	missing := slices.DeleteFunc([]string{"frequency", "timeframe"}, func(name string) bool { return attribute(e.source.Element, name) != "" })
	if len(missing) > 0 {
		t.report(missingFrequency, e.place(), "Rule %d counts earlier events but has no %s. It needs %d events within %d seconds.", e.ID, strings.Join(missing, " and no "), e.Frequency, e.Timeframe).
			advise(`Give it frequency="COUNT" and timeframe="SECONDS". For a condition on the current event, use <if_sid> or <if_group>.`)
	}
}

// checkKey checks which events a frequency rule counts together. It reports a rule that
// groups them more narrowly or more broadly than its XML suggests.
func (t *tree) checkKey(e *entry) {
	c, d := e.Counts, e.source
	switch {
	case len(c.Same)+len(c.Different) > 0:
	case c.Global && !d.has("same_agent"):
		t.report(mixedAgents, d.place("global_frequency"), "Rule %d counts unrelated events of all agents together: it has <global_frequency/> and compares no field.", e.ID).
			advise("Remove <global_frequency/> to count each agent by itself, or add a comparison such as <same_srcip/>.")
	case !c.Global && t.RemoteSyslog:
		t.report(mixedAgents, e.place(), "Rule %d counts all senders of remote syslog together: they are agent 000, and the rule compares no field.", e.ID).
			advise("If these events arrive by syslog, add <same_location/> to count each sender by itself.")
	}
}

// checkDifferent reports a different_* comparison on a field that the rule's events
// don't have, and notes how the others count.
func (t *tree) checkDifferent(e *entry) {
	for _, s := range e.Counts.Different {
		name := t.loaded.SubjectName(s)
		canHave := func(decoder string) bool {
			f := t.families[decoder]
			return !f.lacks(s, name) && !f.isStaticOnly(s, name)
		}
		switch {
		case e.reached && !slices.ContainsFunc(e.decoders, canHave):
			t.report(noEffect, e.source.place("different_field"), "Rule %d never compares %s: its events lack the field, or have it as a static field, which <different_field> doesn't see.", e.ID, name).
				advise("Correct the name. For a static field, use its own element, such as <different_srcip/> or <different_user/>.")
		case e.Frequency > 2:
			t.report(differsFromLast, e.place(),
				"Rule %d needs only two different values of %s: the earlier events must differ from the last one, not from each other.",
				e.ID, name).
				advise("For %d different values, write a Sigma correlation of the type value_count.", e.Frequency)
		}
	}
}

// isRemembered reports whether the rule can fire and have its events stored for
// counting.
func (e *entry) isRemembered() bool { return e.Level > 0 && !e.NoAlert && e.wins }

// checkCountedRule checks the rule named in if_matched_sid. An event is stored only for
// the rule that finally fires, not for its ancestors.
func (t *tree) checkCountedRule(e *entry) {
	at := e.source.place("if_matched_sid")
	if e.counted == nil {
		t.reportMissingRule(countsNothing, e.source, at, e.Counts.SID)
		return
	}
	const never = "Rule %d never fires: it counts %s, "
	switch counted := e.counted[0]; {
	case counted == e:
		t.reportMissingRule(countsNothing, e.source, at, e.ID)
	case counted.isRemembered():
		t.checkLeaks(e, counted, at)
	case slices.ContainsFunc(counted.children, func(child *entry) bool { return child.Ignore > 0 && child.Counts == nil }):
		// Nothing to report: the counted rule has a child with an "ignore" attribute. While
		// that child is suppressed, its events count for the parent, so e can still fire.
	case counted.Level == 0 || counted.NoAlert:
		t.report(countsLevelZero, at, never+"and events of a rule with level 0 or noalert aren't remembered.", e.ID, counted).
			advise("Give rule %d level 1 or more, without noalert. <options>no_log</options> keeps it out of the alerts.", counted.ID).causedBy(counted.place())
	case counted.taker != nil:
		t.report(countsNothing, at, never+"but %s takes all its events.", e.ID, counted, counted.taker).
			advise("An event counts only for the rule that it ends in. Count rule %d, or narrow it.", counted.taker.ID).causedBy(counted.taker.place())
	default:
		t.report(countsNothing, at, never+"which never matches.", e.ID, counted).
			advise("Correct rule %d or its ancestor first.", counted.ID).causedBy(counted.place())
	}
}

// checkLeaks reports events that the frequency rule e misses because they match a child
// of the counted rule. Two kinds of children are assumed to be intentional: those with
// level 0 or noalert, and those in the same file as e. For a group count, only
// children with no_log are reported, such as the web UI's silences.
func (t *tree) checkLeaks(e, counted *entry, at Place) {
	leaks := slices.DeleteFunc(slices.Clone(counted.children), func(child *entry) bool {
		return child.File == e.File || child.Counts != nil || child.Level == 0 || child.NoAlert ||
			e.Counts.SID == 0 && (!child.NoLog || slices.Contains(e.counted, child))
	})
	if len(leaks) == 0 {
		return
	}
	f := t.report(uncountedEvents, at, "Rule %d doesn't count the events of rule %d that end in a child: %s.", e.ID, counted.ID, ids(leaks)).
		advise("An event counts only for the rule that it ends in. Write a frequency rule for the child too.")
	for _, child := range leaks {
		f.causedBy(child.place())
	}
}

// checkCountedGroup checks the rules that if_matched_group selects.
func (t *tree) checkCountedGroup(e *entry) {
	at := e.source.place("if_matched_group")
	var counted, silent, missed []*entry
	var causes []Place
	for _, member := range t.entries {
		i := slices.IndexFunc(member.CountedBy, func(by rule.Counter) bool { return by.Counts == e.Counts })
		switch {
		case member == e || i < 0 && !e.Counts.Group.Match(member.Groups):
		case member.source == nil && i < 0: // only the whole name of their group selects built-in rules
		case member.Level == 0 || member.NoAlert:
			silent = append(silent, member)
		case !member.wins:
		case i < 0:
			missed, causes = append(missed, member), append(causes, t.countersByID(member)...)
		default:
			counted = append(counted, member)
			t.checkLeaks(e, member, at)
			if times := member.CountedBy[i].Times; times > 1 && e.Frequency > 2 && member.Counts == nil {
				t.report(multipliedCount, at, "Rule %d fires too early: it counts each event of %s %d times, once for each occurrence of that rule in the tree.", e.ID, member, times).
					advise("Count rule %d with <if_matched_sid>, or give it and its ancestors one parent each.", member.ID).causedBy(member.place())
			}
		}
	}
	const remedy = "A group count leaves out rules that load later and rules that any <if_matched_sid> names. Load this rule after them, and count them in one way only."
	switch {
	case counted == nil && missed == nil && silent != nil:
		t.report(countsLevelZero, at, "Rule %d never fires: its group has only %s, and events of a rule with level 0 or noalert aren't remembered.", e.ID, ids(silent)).
			advise("Use level 1 or more, without noalert. <options>no_log</options> keeps a rule out of the alerts.")
	case counted == nil && missed == nil:
		t.report(countsNothing, at, "Rule %d never fires: no event ends in another rule of group %q.", e.ID, e.Counts.Group).
			advise("Give the group to the rules that the events end in.")
	case counted == nil:
		t.report(countsNothing, at, "Rule %d never fires: its group has only %s, which it doesn't count.", e.ID, ids(missed)).advise(remedy).causedBy(causes...)
	case slices.ContainsFunc(missed, func(member *entry) bool { return member.Counts == nil }):
		t.report(uncountedEvents, at, "Rule %d doesn't count %s of its group.", e.ID, ids(missed)).advise(remedy).causedBy(causes...)
	}
}

// countersByID returns the positions of the rules whose <if_matched_sid> names e.
func (t *tree) countersByID(e *entry) (places []Place) {
	for _, by := range e.CountedBy {
		if by.Counts.SID != 0 {
			places = append(places, t.entries[by.Counts.Rule.Index].place())
		}
	}
	return places
}

// checkRivals reports a frequency rule that can't fire because a sibling rule counts
// the same events and always fires first.
func (t *tree) checkRivals(e *entry) {
	if e.parents == nil || e.Level == 0 {
		return
	}
	isEarlier := true
	for _, rival := range e.parents[0].children {
		if rival == e {
			isEarlier = false
			continue
		}
		if !rival.countsAllOf(e) {
			continue
		}
		// The rival can keep e from firing in two ways:
		//   - restarts: it fires first, which resets the counts of all rules of the
		//     same or a lower level.
		//   - takesAll: with frequency 2 it fires on every event after the first, so e
		//     never gets to count those events.
		restarts := rival.Level >= e.Level && (rival.Frequency < e.Frequency || rival.Frequency == e.Frequency && isEarlier)
		takesAll := rival.Frequency == 2 && e.Frequency > 2 && rival.Ignore == 0 && !slices.Contains(e.counted, rival)
		if restarts || takesAll {
			t.report(competingFrequency, e.place(), "Rule %d (%d events) doesn't fire for a series from one source: %s (%d events) counts the same events and always fires first.", e.ID, e.Frequency, rival, rival.Frequency).
				advise("Give rule %d a higher level and frequency than rule %d, which needs a frequency of 3 or more. Or let it count the alerts of rule %[2]d.", e.ID, rival.ID).causedBy(rival.place())
			return
		}
	}
}

// countsAllOf reports whether the frequency rule e counts at least all the events that the
// frequency rule other counts together.
func (e *entry) countsAllOf(other *entry) bool {
	a, b := e.Counts, other.Counts
	if a == nil || a.Of != b.Of || a.DistinctTargets {
		return false
	}
	canFire := e.Level > 0 && !e.NoAlert
	reachesAsFar := a.Timeframe >= b.Timeframe && (a.Global || !b.Global)
	comparesNoMore := isSubset(a.Same, b.Same) && isSubset(a.Different, b.Different)
	return canFire && reachesAsFar && comparesNoMore && isSubset(other.parents, e.parents) && e.follows(other.claims)
}

func isSubset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(item T) bool { return !slices.Contains(whole, item) })
}
