package rulecheck

import (
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/lazyregexp"
)

// This file reports the options of rules that work as in Wazuh, against their plain meaning.

// checkHours reports a <time> that covers other hours than it seems to.
func (c *checker) checkHours(d *definition) {
	for _, e := range d.all("time") {
		text, isNegated := strings.CutPrefix(strings.TrimSpace(e.Text), "!")
		hours, ok := rule.ParseHours(text)
		from, to, _ := strings.Cut(text, "-")
		switch {
		case !ok:
		case isNegated && hours.Outside:
			c.report(misreadValue, d.at(e), "%s is read as %s: the ! is ignored before a range that crosses midnight.",
				e.Text, text).
				advise("Write <time>%s-%s</time>.", strings.TrimSpace(to), strings.TrimSpace(from))
		case hours.From == hours.To:
			c.report(misreadValue, d.at(e), "The range %s lasts one minute, not a whole hour or day.", text).
				advise("Write its last minute as the end, as in 9:00-9:59.")
		}
	}
}

// checkLookups reports a <list> whose lookup and check_value don't go together.
func (c *checker) checkLookups(d *definition) {
	for _, e := range d.all("list") {
		lookup := strings.ToLower(attribute(e, "lookup"))
		hasValue := slices.ContainsFunc(e.Attrs, func(a rulexml.Attr) bool { return strings.EqualFold(a.Name, "check_value") })
		switch {
		case lookup == "address_match_key_value":
			c.report(misreadValue, d.at(e),
				"address_match_key_value is inverted: it holds if the address is missing or its value doesn't match.").
				advise("Use match_key_value, or address_match_key with a list of just these addresses.")
		case lookup == "match_key_value" && !hasValue:
			c.report(neverMatches, d.at(e), "match_key_value never holds without check_value.").
				advise(`Add check_value="PATTERN", or write lookup="match_key".`)
		case lookup != "match_key_value" && hasValue:
			c.report(noEffect, d.at(e), "check_value is ignored: this lookup tests only the key.").
				advise(`Write lookup="match_key_value".`)
		}
	}
}

// isComparison reports whether e says which earlier events a frequency rule counts.
func isComparison(e *rulexml.Element) bool {
	name := strings.TrimPrefix(strings.ToLower(e.Name), "not_")
	return strings.HasPrefix(name, "same_") || strings.HasPrefix(name, "different_") || name == "global_frequency"
}

// checkSwitches reports text in an element that takes effect by its mere presence, and several
// names in an element that takes one.
func (c *checker) checkSwitches(d *definition) {
	for _, e := range d.Children {
		text := strings.ToLower(strings.TrimSpace(e.Text))
		isSwitch := isComparison(e) || e.Is("check_diff") || e.Is("if_fts") || e.Is("accumulate")
		takesField := strings.HasSuffix(strings.ToLower(e.Name), "_field")
		switch {
		case !isSwitch:
		case takesField && strings.ContainsAny(text, ",|"):
			c.report(misreadValue, d.at(e), "%.60q is read as the name of one field.", e.Text).
				advise("Write one <%s> for each field.", e.Name)
		case !takesField && !slices.Contains([]string{"", "yes", "true", "1"}, text):
			c.report(noEffect, d.at(e), "The text %.60q is ignored: <%s> applies whatever it contains.", e.Text, e.Name).
				advise("Write <%s/>, or remove the element to turn it off.", e.Name)
		}
	}
}

// checkRepeated reports repeated elements that form one condition, but differ in their attributes.
func (c *checker) checkRepeated(d *definition) {
	last := map[string]*rulexml.Element{}
	for _, e := range slices.Backward(d.Children) {
		name := strings.ToLower(e.Name)
		language, isPattern := defaultLanguage(name)
		isJoined := isPattern && name != "field" || name == "srcip" || name == "dstip"
		switch {
		case !isJoined:
		case last[name] == nil:
			last[name] = e
		case isNegated(e) != isNegated(last[name]):
			c.report(joinedElements, d.at(e),
				"The <%s> elements form one condition, and only the last one says whether it is negated.", name).
				advise("Move the negated condition into a child rule.")
		case attribute(e, "type") != "" && languageOf(e, language) != languageOf(last[name], language):
			c.report(joinedElements, d.at(e),
				"The <%s> elements form one pattern, and only the type of the last one counts.", name).
				advise("Give them all the same type.")
		}
	}
}

func isNegated(e *rulexml.Element) bool { return strings.EqualFold(attribute(e, "negate"), "yes") }

func languageOf(e *rulexml.Element, normal match.Language) match.Language {
	if language, ok := match.ParseLanguage(attribute(e, "type")); ok {
		return language
	}
	return normal
}

// checkLastCounts reports elements of the given names that a later one replaces.
func (c *checker) checkLastCounts(d *definition, names ...string) {
	for _, name := range names {
		all := d.all(name)
		differsFromLastOne := func(e *rulexml.Element) bool { return e.Text != all[len(all)-1].Text }
		if e := first(all, differsFromLastOne); e != nil {
			kind := strings.ToLower(d.Name)
			c.report(noEffect, d.at(e), "Only the last <%s> of a %s counts.", name, kind).advise("Write one %s for each.", kind)
		}
	}
}

var (
	leadingNot  = lazyregexp.New(`^![\w^]`)
	laterNot    = lazyregexp.New(`\|![\w^]`)
	exclamation = lazyregexp.New(`^![!=]`)
	barePorts   = lazyregexp.New(`^!?\d{1,4}(?:\|\d+)*$`)
	portRange   = lazyregexp.New(`^[\d|^$]*\d *[-,:] *\d[-,:\d |^$]*$`)
)

// checkNegation reports a ! that doesn't negate, or that negates by accident.
func (c *checker) checkNegation(p *pattern) {
	canNegate := p.language == match.OSMatch && !p.plain
	switch {
	case !canNegate && leadingNot.MatchString(p.text):
		c.report(misreadValue, p.at, "<%s> looks for the character !, which negates only an osmatch pattern.", p.element).
			advise(`In a rule, remove it and add negate="yes". In a decoder, write ^(?!TEXT) with type="pcre2".`)
	case canNegate && laterNot.MatchString(p.text):
		c.report(misreadValue, p.at,
			"<%s> looks for the character ! after the |. Only a ! at the start negates, and it covers all alternatives.",
			p.element).
			advise("For neither a nor b, write !a|b.")
	case canNegate && exclamation.MatchString(p.text):
		c.report(misreadValue, p.at, "The first ! negates <%s>, so it holds for every text without %.60q.", p.element, p.text[1:]).
			advise(`To look for the character, add type="osregex".`)
	}
}

// checkPorts reports a port that is written as a number, although it is matched as a text.
func (c *checker) checkPorts(p *pattern) {
	switch {
	case p.element != "srcport" && p.element != "dstport":
	case barePorts.MatchString(p.text):
		c.report(misreadValue, p.at, "<%s> matches parts of a number, as 22 does in 2222.", p.element).
			advise("Anchor each port, as in ^22$|^443$.")
	case portRange.MatchString(p.text):
		c.report(misreadValue, p.at, "<%s> looks for the text %.60q: it has no ranges or lists.", p.element, p.text).
			advise(`Write ^22$|^443$, or a pattern such as ^60[0-9]{2}$ with type="pcre2".`)
	}
}

// checkOverruled reports elements that have no effect beside another part of the rule.
func (c *checker) checkOverruled(d *definition) {
	const firstChildID = 10
	parents := []string{"if_sid", "if_group", "if_level"}
	if d.id < firstChildID && d.has(parents...) {
		c.report(noEffect, d.place(parents...), "A rule with an id below 10 is a root, so its parents are ignored.").
			advise("Give it an id from 100000 on.")
	}
	if d.has("if_level") && d.has("if_matched_sid") && !d.has("if_sid", "if_group") {
		c.report(noEffect, d.place("if_level"), "<if_level> is ignored in a rule that has <if_matched_sid>.").
			advise("Name the parents with <if_sid> or <if_group>.")
	}
	if e := first(d.Children, isComparison); e != nil && d.has("check_diff") {
		c.report(noEffect, d.at(e), "<%s> is ignored: <check_diff> always compares with the rule's last log of the same host.",
			e.Name).
			advise("Remove it, and write one rule for each kind of log.")
	}
}

// checkOptions reports options that ask for an alert which the rule never raises.
func (c *checker) checkOptions(d *definition) {
	option := func(text string) *rulexml.Element {
		return first(d.all("options"), func(e *rulexml.Element) bool { return e.Text == text })
	}
	isSilent := attribute(d.Element, "level") == "0" || attribute(d.Element, "noalert") == "1"
	for name, opposite := range map[string]string{"alert_by_email": "no_email_alert", "log_alert": "no_log"} {
		switch e := option(name); {
		case e == nil:
		case option(opposite) != nil:
			c.report(noEffect, d.at(e), "Of %s and %s, only the later one counts.", name, opposite).advise("Remove one of them.")
		case isSilent || option("no_log") != nil:
			c.report(noEffect, d.at(e),
				"%s is ignored: a rule with level 0, noalert or no_log raises no alert, and children don't inherit options.", name).
				advise("Give the option to a rule that raises alerts.")
		}
	}
	pauses := strings.Trim(attribute(d.Element, "ignore"), "0") != ""
	if pauses && isSilent {
		c.report(noEffect, d.place(), "The attribute ignore has no effect with level 0 or noalert, and children don't inherit it.").
			advise("Give it to the rule whose alerts should pause.")
	}
}

// checkInTree reports options that have no effect at the rule's place in the tree.
func (t *tree) checkInTree(e *entry) {
	d := e.source
	alerting := first(e.parents, func(p *entry) bool { return p.Level > 0 && !p.NoAlert && !p.NoLog })
	isSilentLeaf := e.NoAlert && e.children == nil && e.Counts == nil
	if isSilentLeaf && alerting != nil && attribute(d.Element, "overwrite") != "yes" {
		t.report(noEffect, e.place(), "Rule %d silences nothing: with noalert and no children, it leaves its events to %s.",
			e.ID, alerting).
			advise(`Write level="0" without noalert.`)
	}

	category := d.text("category")
	if len(d.all("category")) == 1 && e.hasRootBesides(category, map[*entry]bool{}) {
		t.report(noEffect, d.place("category"),
			"<category> is ignored in a rule that names its parents, so rule %d gets events of another category than %s.",
			e.ID, category).
			advise("Remove it, and narrow the rule with <decoded_as> or other parents.")
	}
	if d.has("if_matched_regex") && !d.has("check_diff") && e.Counts == nil {
		t.report(noEffect, d.place("if_matched_regex"),
			"Rule %d counts nothing, because the rule that it overwrites doesn't count.", e.ID).
			advise("Write a rule with a new id.")
	}

	mayBeNew := func(decoder string) bool { return t.families[decoder] == nil || t.families[decoder].hasFTS }
	if d.has("if_fts") && e.reached && !slices.ContainsFunc(e.decoders, mayBeNew) {
		t.report(missingField, d.place("if_fts"), "Rule %d never fires: <if_fts> needs an <fts> in decoder %s.",
			e.ID, e.decoders[0]).
			advise("Name the fields to watch in the decoder, as in <fts>user, srcip</fts>.")
	}
}

// hasRootBesides reports whether the rule stands below a root of another category.
func (e *entry) hasRootBesides(category string, seen map[*entry]bool) bool {
	if e.parents == nil {
		return e.Category != category
	}
	seen[e] = true
	return slices.ContainsFunc(e.parents, func(p *entry) bool { return !seen[p] && p.hasRootBesides(category, seen) })
}
