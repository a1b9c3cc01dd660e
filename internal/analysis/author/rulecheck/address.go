package rulecheck

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/geoip"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/lazyregexp"
)

// bareCountry matches a pattern with an alternative of only two letters.
var bareCountry = lazyregexp.New(`(?:^|\|)([A-Za-z]{2})(?:$|\|)`)

// checkAddresses reports a rule that compares an address with a list's networks as text, and a
// country's code that also matches the names of regions.
func (c *checker) checkAddresses(loaded *ruleset.Ruleset, r *rule.Rule) {
	at := Place{r.File, r.Line}
	for i := range r.Conditions {
		test := &r.Conditions[i]
		isAddress := test.Subject == rule.Subject(event.SrcIP) || test.Subject == rule.Subject(event.DstIP)
		hasRegion := (test.Subject == rule.SrcGeoIP || test.Subject == rule.DstGeoIP) && loaded.GeoIP.Has(geoip.Cities)
		switch {
		case isAddress && test.Test == rule.InList && test.Lookup < rule.AddressMatchKey && test.List.HasRanges():
			c.report(neverMatches, at, "Rule %d finds no address in the networks of %s: its lookup compares texts.",
				r.ID, test.Text).
				advise(`Write lookup="address_match_key" or lookup="not_address_match_key".`)
		case hasRegion && test.Test == rule.Matches && test.Pattern.Language() != match.PCRE2:
			if code := bareCountry.FindStringSubmatch(test.Pattern.String()); code != nil {
				c.report(alwaysMatches, at, "Rule %d also matches each region whose name contains %s, in any country.",
					r.ID, code[1]).
					advise("Write ^%s.", code[1])
			}
		}
	}
}
