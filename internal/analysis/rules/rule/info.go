package rule

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rulexml"
)

// infoTypes lists the valid values of the type attribute of <info>.
var infoTypes = []string{"text", "link", "cve", "osvdb"}

// adviceKeys maps the words with which an <info> begins a part of the rule's advice to event.AdviceKeys.
// Advice has no element of its own, because Wazuh refuses a file with an unknown one.
var adviceKeys = map[string]string{"Means": "means", "Check": "check", "Do": "do"}

// info reads an <info>, which is either a part of the rule's advice or a text for its alerts.
func (f *file) info(d *draft, e *rulexml.Element) {
	if len(e.Attrs) > 0 {
		a := e.Attrs[0]
		if !strings.EqualFold(a.Name, "type") {
			f.Advise("Its only attribute is type.").Fault("rules_op: Element info has invalid attribute \"%s\"", a.Name)
		} else if !slices.Contains(infoTypes, a.Value) {
			f.Advise("%s", rulexml.OneOf(a.Value, infoTypes...)).Fault("rules_op: Element info attribute \"%s\" has invalid value \"%s\"", a.Name, a.Value)
		}
	}
	if !f.takeAdvice(d, e.Text) {
		f.join(&d.info, e, e.Text)
	}
}

// takeAdvice reports whether the text of an <info> has become a part of the rule's advice.
func (f *file) takeAdvice(d *draft, info string) bool {
	word, text, hasColon := strings.Cut(strings.TrimSpace(info), ":")
	key := adviceKeys[word]
	if !hasColon || key == "" {
		return false
	}
	if slices.Contains(d.advised, key) {
		f.Differs("A second <info> of rule %d begins with '%s:', and isn't shown as advice; join the two texts.", d.id, word)
		return false
	}
	if err := d.shown.OwnAdvice.Set(key, text); err != nil {
		f.Differs("The text after '%s:' in rule %d isn't shown as advice, because %v.", word, d.id, err)
		return false
	}
	d.advised = append(d.advised, key)
	return true
}

// inheritAdvice gives an overwriting rule the parts of the advice that it doesn't mention. Most such
// rules only change a level, and may have been copied before the original had advice.
func (d *draft) inheritAdvice(old event.Advice) {
	for _, part := range old.Parts() {
		if !slices.Contains(d.advised, part.Key) {
			_ = d.shown.OwnAdvice.Set(part.Key, part.Text) // Set has accepted the text before
		}
	}
}
