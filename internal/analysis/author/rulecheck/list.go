package rulecheck

import (
	"net/netip"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/textfile"
)

// checkAddressList reports the first key of a list that is in CIDR notation, which
// lists don't support. It only checks lists in which a rule looks up addresses.
func (c *checker) checkAddressList(list ruleset.File) {
	looksUp := func(e *rulexml.Element) bool {
		return strings.TrimSuffix(e.Text, ".cdb") == list.Name && strings.Contains(strings.ToLower(attribute(e, "lookup")), "address")
	}
	user := first(c.rules, func(d *definition) bool { return slices.ContainsFunc(d.all("list"), looksUp) })
	if user == nil {
		return
	}
	text, _, _ := textfile.Decode(list.Text) // ignore the error: checker.load reports it
	for i, line := range strings.Split(textfile.UnixLines(text), "\n") {
		key, _, _ := strings.Cut(line, ":")
		if quoted, ok := strings.CutPrefix(line, `"`); ok {
			key, _, _ = strings.Cut(quoted, `"`)
		}
		if _, err := netip.ParsePrefix(key); err == nil {
			c.report(neverMatches, Place{list.Name, i + 1}, "Rule %d finds no address under the key %s: lists have no CIDR notation.", user.id, key).
				advise("Write the start of the addresses up to a dot, such as 10.1. for 10.1.0.0/16, or use <srcip> in the rule.").causedBy(user.place("list"))
			return
		}
	}
}
