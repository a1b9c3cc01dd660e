package rulecheck

import (
	"slices"
	"strings"
)

// countingElements lists the elements that make a rule a frequency rule.
var countingElements = []string{"if_matched_sid", "if_matched_group", "if_matched_regex"}

// checkElements runs the checks that need only the rule itself.
func (c *checker) checkElements(d *definition) {
	c.checkValues(d)
	c.checkIgnored(d)
	c.checkHours(d)
	c.checkLookups(d)
	c.checkOverruled(d)
	c.checkOptions(d)
	c.checkGroups(d)
	c.checkAgents(d)
	c.checkTexts(d)
}

// checkTexts runs the checks that apply to the elements of both rules and decoders.
func (c *checker) checkTexts(d *definition) {
	c.checkJoined(d)
	c.checkRepeated(d)
	c.checkSwitches(d)
	c.checkNested(d)
}

// checkNested reports tags inside a text, as in <match>a<b>c</b></match>.
func (c *checker) checkNested(d *definition) {
	for _, e := range d.Children {
		if len(e.Children) > 0 && !e.Is("mitre") {
			c.report(misreadValue, d.at(e.Children[0]), "<%s> inside <%s> is read as an element, so only the text after it counts: %.60q.", e.Children[len(e.Children)-1].Name, e.Name, e.Text).
				advise(`Move the element out of <%s>; in a regex, write \< for <.`, e.Name)
		}
	}
}

// checkValues reports values that the rule loader interprets differently from what the
// author probably meant, such as a timeframe with too many digits.
func (c *checker) checkValues(d *definition) {
	for name, digits := range map[string]int{"timeframe": 5, "ignore": 6, "maxsize": 4} {
		if value := attribute(d.Element, name); len(value) > digits && strings.Trim(value, "0123456789") == "" {
			c.report(misreadValue, d.place(), "%s=%q is read as %s: only the first %d digits count.", name, value, value[:digits], digits).
				advise("Use at most %s.", strings.Repeat("9", digits))
		}
	}
	if attribute(d.Element, "level") == "0" && attribute(d.Element, "accuracy") == "0" && attribute(d.Element, "noalert") != "1" {
		c.report(misreadValue, d.place(), `With accuracy="0", level 0 is read as level 99.`).advise("Use level 1, or remove accuracy.")
	}
	for _, e := range d.all("srcip", "dstip") {
		if address, ok := strings.CutPrefix(e.Text, "!"); ok {
			c.report(misreadValue, d.at(e), "%s is read as %s: the ! is ignored.", e.Text, address).
				advise(`Write <%s negate="yes">%s</%[1]s>.`, e.Name, address)
		}
	}
	if size := attribute(d.Element, "maxsize"); strings.Trim(size, "0") != "" {
		c.report(misreadValue, d.place(), "maxsize is a minimum: rule %d matches only logs of at least %s bytes.", d.id, size).
			advise(`For a maximum, write <regex type="pcre2">(?s)^.{0,%s}$</regex>. If you mean the minimum, add <!-- testudo:ignore misread-value -->.`, size)
	}
}

// checkIgnored reports elements that are accepted but have no effect.
func (c *checker) checkIgnored(d *definition) {
	for _, e := range d.all("ignore", "check_if_ignored") {
		c.report(noEffect, d.at(e), "<%s> never suppresses an alert.", e.Name).
			advise(`Use <if_fts/>, or the attribute ignore="SECONDS", which pauses the rule for all agents.`)
	}
	c.checkLastCounts(d, "decoded_as", "if_matched_sid", "time", "weekday", "compiled_rule", "category")
	for _, byPrecedence := range [][]string{{"if_sid", "if_level", "if_group"}, append([]string{"check_diff"}, countingElements...)} {
		present := slices.DeleteFunc(byPrecedence, func(name string) bool { return !d.has(name) })
		if len(present) > 1 {
			c.report(noEffect, d.place(present[1]), "<%s> is ignored in a rule that has <%s>.", present[1], present[0]).
				advise("Remove one of them, or write two rules.")
		}
	}
	for _, name := range []string{"frequency", "timeframe"} {
		if attribute(d.Element, name) != "" && !d.has(countingElements...) && !d.has("scenario") && !d.file.refused {
			c.report(noEffect, d.place(), "Rule %d has a %s but counts nothing, so it fires for a single event.", d.id, name).
				advise("Add <if_matched_sid> or <if_matched_group>, or remove the attribute.")
			break
		}
	}
}

// checkJoined reports an element that is repeated within a definition. Authors expect "and"
// or "or", but the loader concatenates the texts. Splitting a long pattern at a space
// or at punctuation is common and isn't reported.
func (c *checker) checkJoined(d *definition) {
	kind := strings.ToLower(d.Name)
	before := make(map[string]string)
	for _, e := range d.Children {
		name := strings.ToLower(e.Name)
		_, isPattern := defaultLanguage(name)
		selectsRules := slices.Contains([]string{"if_sid", "if_group", "if_level", "if_matched_group"}, name)
		isJoined := isPattern && name != "field" || selectsRules
		if !isJoined || e.Text == "" {
			continue
		}
		if left := before[name]; left != "" {
			end, start := left[len(left)-1], e.Text[0]
			if (isWord(end) || end == '$') && (isWord(start) || start == '^') {
				f := c.report(joinedElements, d.at(e), "The <%s> elements of a %s are joined into one text: '%s'.",
					name, kind, left+e.Text).
					advise("For either of them, put | between the texts. For both, move one into a child %s.", kind)
				if name == "if_sid" {
					f.advise("Write one element with commas between the ids.")
				}
			}
		}
		before[name] = e.Text
	}
}

func isWord(c byte) bool { return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' }

// checkGroups reports group names that run together for lack of a comma.
func (c *checker) checkGroups(d *definition) {
	text := d.groups
	for _, e := range d.all("group") {
		last := text[strings.LastIndexByte(text, ',')+1:]
		next, _, _ := strings.Cut(e.Text, ",")
		if strings.TrimSpace(last) != "" && strings.TrimSpace(next) != "" {
			c.report(joinedElements, d.at(e), "The groups %q and %q are joined into %q.", last, next, last+next).advise("Put a comma after %q.", last)
		}
		text += e.Text
	}
}

// checkAgents reports <same_agent/> and <not_same_agent/>, which the engine ignores.
func (c *checker) checkAgents(d *definition) {
	switch global := d.has("global_frequency"); {
	case d.has("same_agent") && global:
		c.report(mixedAgents, d.place("same_agent"), "Rule %d counts the events of all agents together: <same_agent/> is ignored and <global_frequency/> applies.", d.id).
			advise("Remove both. A rule counts each agent by itself.")
	case d.has("same_agent"):
		c.report(noEffect, d.place("same_agent"), "<same_agent/> is ignored. A rule counts each agent by itself anyway, but all senders of remote syslog are agent 000.").
			advise("Remove it. To tell syslog senders apart, use <same_location/>.")
	case d.has("not_same_agent"):
		c.report(noEffect, d.place("not_same_agent"), "<not_same_agent/> is ignored, so the events of one agent are enough.").
			advise("Use <global_frequency/> with <different_location/>.")
	}
}
