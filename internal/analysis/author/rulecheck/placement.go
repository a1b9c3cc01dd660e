package rulecheck

import (
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rule"
)

// checkParents reports a rule whose <if_sid>, <if_level> or <if_group> selects more
// parent rules than its author probably intended.
func (t *tree) checkParents(e *entry) {
	d := e.source
	switch sid := d.text("if_sid"); {
	case attribute(d.Element, "overwrite") == "yes":
	case strings.HasSuffix(sid, ",") || strings.HasSuffix(sid, " "):
		t.report(extraParents, d.place("if_sid"), "<if_sid> ends with a comma or blank, which makes rule %d also apply to events of none of these rules.", e.ID).
			advise("End the text with the last id.")
	case sid != "":
	case d.has("if_level"):
		t.report(extraParents, d.place("if_level"), "<if_level> counts level 0 as 99, so rule %d also applies to events of level 0 and to those without a rule.", e.ID).
			advise("Name the parents with <if_sid> or <if_group>.")
	case d.has("if_group"):
		t.checkGroupParents(e, "if_group")
	case d.has("if_matched_group"):
		t.checkGroupParents(e, "if_matched_group")
	}
}

// checkGroupParents reports an element that selects unintended parents: besides the
// group that it names, it matches part of another group's name.
func (t *tree) checkGroupParents(e *entry, element string) {
	pattern := e.source.text(element)
	isNamed := func(group string) bool { return slices.Contains(strings.Split(pattern, "|"), group) }
	isMeant := func(p *entry) bool { return slices.ContainsFunc(rule.SplitGroups(p.Groups), isNamed) }
	others := slices.DeleteFunc(slices.Clone(e.parents), isMeant)
	if len(others) == 0 || len(others) == len(e.parents) {
		return
	}
	groups := rule.SplitGroups(others[0].Groups)
	if i := slices.IndexFunc(groups, match.CompileWords(pattern).Match); i >= 0 {
		t.report(extraParents, e.source.place(element), "<%s> matches parts of names: %q also selects group %q (%s).",
			element, pattern, groups[i], ids(others)).
			advise("End the name with a comma, or name the parents with <if_sid>.")
	}
}

// checkCost reports a regular expression that has to search nearly every log.
func (t *tree) checkCost(e *entry) {
	isRoot := func(p *entry) bool { return p.parents == nil && p.Category == "syslog" }
	if len(e.claims) != 1 || !slices.ContainsFunc(e.parents, isRoot) {
		return
	}
	isSearch := func(outline string) bool { return prefix(outline) == "" && strings.Contains(outline, gap) }
	k := e.claims[0]
	if k.Test == rule.Matches && k.Subject == rule.Log && k.Literals == nil && !k.shape.anyText &&
		!strings.HasPrefix(k.Pattern.String(), "^") && k.Pattern.Language() != match.OSMatch && slices.ContainsFunc(k.shape.outlines, isSearch) {
		t.report(costlyPattern, e.source.place("regex", "match"), "Rule %d searches every log that no earlier rule takes: it has no parent, and its pattern has no fixed text.", e.ID).
			advise("Add <if_sid>, <decoded_as> or a fixed word that these logs have.")
	}
}

// checkDescription reports a $(field) in a rule's description that is always empty,
// because the decoder of the rule's events doesn't extract that field.
func (t *tree) checkDescription(e *entry) {
	for _, part := range e.Parts {
		if part.Text != "" || !e.reached {
			continue
		}
		name := t.loaded.SubjectName(part.Subject)
		if !slices.ContainsFunc(e.decoders, func(decoder string) bool { return !t.families[decoder].lacks(part.Subject, name) }) {
			t.report(noEffect, e.source.place("description"), "$(%s) in the description is always empty: decoder %s has no such field.", name, e.decoders[0]).
				advise("Correct the name. The decoder's fields: %s.", t.families[e.decoders[0]].fields(name))
		}
	}
}
