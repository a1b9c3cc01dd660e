package rulecheck

import (
	"cmp"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
)

var sigmaNames = map[sigma.Cause]Name{
	sigma.BrokenFile: brokenSigmaFile, sigma.Unmapped: unmappedSource, sigma.Placeholder: unknownPlaceholder,
	sigma.Retired: retiredRule, sigma.Replaced: replacedRule,
}

// checkSigma reports the Sigma rules that are left out, and the warnings about the others. It
// returns source without its Sigma files, because load may compile it many times.
func (c *checker) checkSigma(source ruleset.Source) ruleset.Source {
	set := source.CompileSigma()
	places := map[string]Place{} // by UUID
	for _, r := range set.Rules {
		places[r.Sigma.UUID] = Place{r.File, r.Line}
	}
	for _, o := range set.LeftOut {
		var causes []Place
		if o.Cause == sigma.Replaced {
			if causes = []Place{places[strings.ToLower(o.UUID)]}; c.Overrides != nil && c.Overrides(causes[0].File, o.File) {
				continue
			}
		}
		f := c.reportSigma(cmp.Or(sigmaNames[o.Cause], sigmaMistake), o.Problem(), "; ")
		f.Sigma, f.Causes = o.UUID, causes
	}
	for _, p := range set.Warnings {
		c.reportSigma(loadWarning, p, ". ")
	}
	for _, f := range set.Filters {
		c.noteFilter(f)
	}
	source.Sigma = nil
	return source
}

// noteFilter says in which of the two forms a filter is read.
func (c *checker) noteFilter(f sigma.Filter) {
	form := "drop, as in the Sigma specification"
	if f.Keeps {
		form = "keep, as in pySigma"
	}
	c.report(filterForm, Place{f.File, f.Line}, "The filter's condition names the events to %s.", form).
		advise("Its rules still fire for events that match none of its selections.")
}

// reportSigma adds a finding for a message whose remedy follows the last separator.
func (c *checker) reportSigma(name Name, p *ruleset.Problem, separator string) *Finding {
	text, advice := p.Text, "correct this; the other rules work meanwhile."
	if at := strings.LastIndex(text, separator); at >= 0 && strings.Count(text[at:], `"`)%2 == 0 { // not within a quoted title or value
		text, advice = text[:at]+".", text[at+len(separator):]
	}
	return c.report(name, Place{p.File, p.Line}, "%s", text).advise("%s%s", strings.ToUpper(advice[:1]), advice[1:])
}
