package rule

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rulexml"
)

const (
	ruleForm  = `Write <rule id="100001" level="5">, with your own id and a level from 0 to 16.`
	listForm  = `Write <list field="NAME" lookup="match_key">PATH</list>; the only other attribute is check_value.`
	mitreForm = "Write <mitre><id>T1110</id></mitre>, with one <id> for each technique."
	levelForm = "Write one level from 1 to 16 that an earlier rule reaches."
	loadOrder = "It must stand above this rule, or in a file whose name sorts earlier."
)

var attributeNames = []string{"id", "level", "frequency", "timeframe", "ignore", "maxsize", "accuracy", "noalert", "overwrite"}

// attributeAdvice returns advice on an invalid attribute of a rule, or "" if Wazuh's message
// says it all.
func attributeAdvice(a rulexml.Attr) string {
	switch name := strings.ToLower(a.Name); {
	case name == "id":
		return "Own rules usually have ids from 100000 to 999999."
	case name == "timeframe" || name == "ignore":
		return "Write a number of seconds, without a unit."
	case name == "frequency":
		return "For a rule that fires on each event, remove the attribute and use <if_sid>."
	case !slices.Contains(attributeNames, name):
		return rulexml.Suggest(name, attributeNames, "Remove it; conditions and the description are elements inside the rule.")
	}
	return ""
}

// misplaced returns advice on an element that isn't allowed where it stands, or fallback.
func misplaced(e *rulexml.Element, fallback string) string {
	switch strings.ToLower(e.Name) {
	case "rule":
		return `Put each rule directly inside <group name="NAME,"> and </group>.`
	case "group":
		return "Groups can't be nested. Close the outer one with </group> first, or move this element into a rule."
	case "decoder", "prematch", "order", "parent":
		return fmt.Sprintf("<%s> belongs in a decoder file, such as one in etc/decoders.", e.Name)
	}
	return fallback
}

// unknownElement returns advice on an element that rules don't have.
func unknownElement(e *rulexml.Element) string {
	if name := strings.ToLower(e.Name); slices.Contains(attributeNames, name) {
		return fmt.Sprintf("It is an attribute: write <rule ... %s=%.20q>.", name, e.Text)
	}
	known := slices.Concat(conditionElements, relationElements, descriptionElements, slices.Collect(maps.Keys(comparisons)))
	for _, t := range textElements {
		known = append(known, t.name)
	}
	return misplaced(e, rulexml.Suggest(e.Name, known, fmt.Sprintf("Rules have no such element. To test a decoded field, write <field name=%.60q>.", e.Name)))
}

// badPattern returns a reporter that adds the reason why a pattern doesn't compile.
func (f *file) badPattern(language match.Language, pattern string, err error) *rulexml.Reporter {
	return f.Advise("%s", rulexml.PatternAdvice(language, pattern, err))
}

// missingRule returns a reporter for a reference to a rule that isn't loaded.
func (f *file) missingRule(id int) *rulexml.Reporter {
	return f.At(f.current, "if_sid", "if_matched_sid").Advise("Correct the id, or add rule %d. %s", id, loadOrder)
}
