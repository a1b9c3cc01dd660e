package rule

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
)

// maxShown is the maximum length in bytes of a text that each alert of the rule repeats.
const maxShown = 64 << 10

// complete checks a rule whose elements have been read and compiles its patterns.
func (f *file) complete(d *draft) error {
	if d.description == nil {
		return f.Advise("Add <description>TEXT</description> to the rule.").Refuse(fmt.Sprintf("No such description at rule '%d'.", d.id))
	}
	for i, text := range [...]*string{d.description, &d.groups, d.info, d.cve} {
		if text != nil && len(*text) > maxShown {
			name := [...]string{"description", "group", "info", "cve"}[i]
			return f.At(f.current, name).RefuseWithOwnText("<%s> of rule %d is longer than %d KiB; shorten it.",
				name, d.id, maxShown>>10)
		}
	}
	if d.scenario != "" {
		if err := f.checkScenario(d); err != nil {
			return err
		}
	} else if !d.context && (d.frequency > 0 || d.global || len(d.same)+len(d.different) > 0) {
		return f.Advise("A rule that counts events needs <if_matched_sid> or <if_matched_group>; <if_sid> alone counts nothing.").
			Refuse(fmt.Sprintf("Invalid use of frequency/context options. Missing if_matched on rule '%d'.", d.id))
	}
	if d.category == "" {
		d.category = "syslog"
	}
	if !d.overwrite {
		d.inferParents()
	}
	return f.patternConditions(d)
}

// inferParents gives parents to a frequency rule that has neither <if_sid> nor
// <if_group>: the rules whose events it counts become its parents.
func (d *draft) inferParents() {
	if d.matchedGroup != nil && d.ifSID == nil && d.ifGroup == nil {
		d.ifGroup = d.matchedGroup
	}
	if d.matchedSID != 0 && d.ifSID == nil && d.ifGroup == nil {
		id := strconv.Itoa(d.matchedSID)
		d.ifSID = &id
	}
}

// patternConditions compiles the elements that hold patterns.
func (f *file) patternConditions(d *draft) error {
	for i, t := range d.texts {
		if t.text == nil {
			continue
		}
		element := textElements[i]
		c := Condition{Test: Matches, Subject: element.subject, Negate: t.negate}
		if t.plain {
			c.Test, c.Text = Equals, *t.text
		} else {
			var err error
			if c.Pattern, err = f.compile(t.language, *t.text); err != nil {
				tag := element.name
				if tag == "protocol" {
					tag = *t.text // for <protocol>, Wazuh's message names the pattern instead of the tag
				}
				return f.badJoinedPattern(element.name, t.language, *t.text, err, syntaxError(tag, d.id))
			}
		}
		d.conditions = append(d.conditions, c)
	}
	var err error
	if d.matchedGroup != nil {
		if d.group, err = f.compile(match.OSMatch, *d.matchedGroup); err != nil {
			return f.badJoinedPattern("if_matched_group", match.OSMatch, *d.matchedGroup, err, compileError(*d.matchedGroup))
		}
	}
	if d.matchedRegex != nil {
		if d.regex, err = f.compile(match.OSRegex, *d.matchedRegex); err != nil {
			return f.badJoinedPattern("if_matched_regex", match.OSRegex, *d.matchedRegex, err, compileError(*d.matchedRegex))
		}
	}
	return nil
}

// badJoinedPattern reports the pattern of an element that doesn't compile, with Wazuh's message.
// Wazuh drops a long pattern unread and loads the file, so such a pattern only skips its rule.
func (f *file) badJoinedPattern(element string, language match.Language, pattern string, err error, message string) error {
	r := f.badPattern(language, pattern, err).At(f.current, element)
	if len(pattern) > wazuhText {
		return r.Skip("rule", message)
	}
	return r.Refuse(message)
}

// compileError returns Wazuh's message for an invalid pattern in if_matched_* or
// check_value. The message ends with code 6 for a bad escape and 7 for bad parentheses.
func compileError(pattern string) string {
	code := 7
	for rest := pattern; ; {
		_, behind, found := strings.Cut(rest, `\`)
		if !found {
			break
		}
		if behind == "" || strings.IndexByte(`dDwWsStp.\()$|<`, behind[0]) < 0 {
			code = 6
			break
		}
		rest = behind[1:]
	}
	return fmt.Sprintf("(1450): Syntax error on regex: '%s': %d.", pattern, code)
}

// finished returns the rule's conditions in the order in which they are tested.
// Conditions without side effects come first, cheapest first. They are followed by
// check_diff, if_fts and the list lookups.
func (d *draft) finished() []Condition {
	all := slices.Clone(d.conditions)
	for _, a := range []struct {
		addresses
		subject Subject
	}{{d.srcIP, Subject(event.SrcIP)}, {d.dstIP, Subject(event.DstIP)}} {
		if len(a.texts) > 0 {
			networks, _ := match.ParseNetworks(a.texts...) // already validated by file.address
			all = append(all, Condition{Test: InNetworks, Subject: a.subject, Networks: networks, Negate: a.negate, Text: strings.Join(a.texts, ", ")})
		}
	}
	if d.maxSize > 0 {
		all = append(all, Condition{Test: LongerThan, Size: d.maxSize})
	}
	slices.SortStableFunc(all, func(a, b Condition) int { return a.cost() - b.cost() })
	if d.diff {
		all = append(all, Condition{Test: Diff})
	}
	if d.firstSeen {
		all = append(all, Condition{Test: FirstSeen})
	}
	return append(all, d.lists...)
}

// cost returns the relative cost of testing a condition.
func (c *Condition) cost() int {
	switch {
	case c.Test == DecodedAs || c.Test == LongerThan:
		return 0
	case c.Test != Matches:
		return 1
	case c.Pattern.Language() == match.OSMatch && c.Subject != Log:
		return 1
	case c.Subject != Log:
		return 2
	case c.Pattern.Language() == match.OSMatch:
		return 3
	}
	return 4
}
