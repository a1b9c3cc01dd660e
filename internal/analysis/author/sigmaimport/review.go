package sigmaimport

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sorted"
)

// Review extends Report with the counts that decide whether an automatic update is installed.
type Review struct {
	*Report
	Withheld []Withheld
	Doubles  map[string]int // how many of the chosen rules each other import has too, by its name
	Chosen   int            // the rules that the release offers, with those of withheld files
	Broken   int            // the release's Sigma files that can't be used
	// Before and After count the chosen rules of the directory that load, or that a copy replaces.
	Before, After int
	// Displaced names a file outside the directory whose rule or filter would no longer load, or is "".
	Displaced string
}

// Withheld is a file of a release that isn't installed, because it could change what other rules report.
type Withheld struct {
	File   string `json:"file"` // in the release
	Reason string `json:"reason"`
}

// Review adapts the update to the home's other rules, and compiles the result. It withholds the files that
// could mute those rules, and keeps excluded rules excluded.
func (u *Update) Review(settings ruleset.Settings) (*Review, error) {
	home := u.home.Name()
	source, err := ruleset.Read(home, settings)
	if err != nil {
		return nil, err
	}
	before := source.CompileSigma()
	r := &Review{Doubles: map[string]int{}, Broken: len(u.broken), Before: u.countLoading(before)}
	u.withhold(r, u.otherRules(before))
	u.keepExcluded(settings.Kinds(home))
	u.compare()

	var after *sigma.Set
	r.Report, after = u.report(home, settings, *source)
	r.After = u.countLoading(after)
	r.Displaced = u.displaced(before, after)
	return r, nil
}

// rulesOf returns the rules of a set that are active, or would be without another of the same id.
func rulesOf(set *sigma.Set) []*sigma.Rule {
	rules := slices.Clone(set.Rules)
	for _, o := range set.LeftOut {
		if o.Cause == sigma.Replaced {
			rules = append(rules, o.Rule)
		}
	}
	return rules
}

// countLoading counts only the chosen rules, so that a narrower choice doesn't look like a loss.
func (u *Update) countLoading(set *sigma.Set) (count int) {
	for _, rule := range rulesOf(set) {
		if u.owns(rule.File) && u.choice.counter(rule, new(NotChosen)) == nil {
			count++
		}
	}
	return count
}

// references returns the id and the name of a rule, in lower case. Both share one namespace.
func references(rule *sigma.Rule) []string {
	return slices.DeleteFunc([]string{rule.Sigma.UUID, strings.ToLower(rule.Name)}, func(text string) bool { return text == "" })
}

// otherRules returns the rules outside the directory, by their references.
func (u *Update) otherRules(set *sigma.Set) map[string]*sigma.Rule {
	others := map[string]*sigma.Rule{}
	for _, rule := range slices.Backward(rulesOf(set)) { // the active one of two comes last
		if u.owns(rule.File) {
			continue
		}
		for _, reference := range references(rule) {
			others[reference] = rule
		}
	}
	return others
}

// withhold takes the files out of the update that concern other rules.
func (u *Update) withhold(r *Review, others map[string]*sigma.Rule) {
	for _, name := range sorted.Keys(u.outlines) {
		outline := u.outlines[name]
		r.Chosen += len(outline.Rules)
		for _, rule := range outline.Rules {
			if importName := u.importOf(others[rule.Sigma.UUID]); importName != "" {
				r.Doubles[importName]++
			}
		}
		if reason := u.whyWithheld(outline, others); reason != "" {
			r.Withheld = append(r.Withheld, Withheld{name, reason})
			delete(u.files, name)
			delete(u.outlines, name)
		}
	}
}

func (u *Update) whyWithheld(outline sigma.Outline, others map[string]*sigma.Rule) string {
	if outline.HasSupport {
		return "it has a filter or a mapping"
	}
	for _, rule := range outline.Rules {
		for _, reference := range references(rule) {
			if other := others[reference]; other != nil && !u.isOwnCopy(other, rule) {
				return "it has the id or name of the rule in " + other.File
			}
		}
		for _, reference := range rule.Counted {
			if other := others[strings.ToLower(reference)]; other != nil {
				return fmt.Sprintf("its correlation counts the rule in %s, which could then stop alerting", other.File)
			}
		}
	}
	return ""
}

// importOf returns the name of the import that a rule belongs to, or "". rule may be nil.
func (u *Update) importOf(rule *sigma.Rule) string {
	if rule == nil {
		return ""
	}
	below, isImported := strings.CutPrefix(ruleset.HomePath(u.home.Name(), rule.File), layout.SigmaDir+"/")
	name, _, isInDir := strings.Cut(below, "/")
	if !isImported || !isInDir {
		return ""
	}
	return name
}

// isOwnCopy reports whether other is the operator's version of a rule of the release, and takes its
// place. The original is installed then, so that it returns as soon as the copy is deleted.
func (u *Update) isOwnCopy(other, original *sigma.Rule) bool {
	isShipped := strings.HasPrefix(ruleset.HomePath(u.home.Name(), other.File), layout.ShippedRulesDir+"/")
	hasSameID := original.Sigma.UUID != "" && other.Sigma.UUID == original.Sigma.UUID
	isFirst := strings.Count(other.File, "/") < strings.Count(path.Join(u.Dir, original.File), "/")
	return hasSameID && isFirst && !isShipped && u.importOf(other) == ""
}

// keepExcluded keeps the paths of the installed files that <ruleset> excludes. A rule that the release has
// moved goes to its earlier path. One that it has dropped stays, so that it is recognised if it returns.
func (u *Update) keepExcluded(kindOf func(file string) ruleset.Kind) {
	isExcluded := func(name string) bool { return ruleset.IsSigma(name) && kindOf(u.Dir+"/"+name) != ruleset.Sigma }
	pathOf := map[uint64]string{} // by Rule.Key
	for _, name := range sorted.Keys(u.installed) {
		if _, stays := u.files[name]; stays || !isExcluded(name) {
			continue
		}
		u.files[name] = u.installed[name]
		for _, rule := range sigma.Describe(sigma.File{Name: name, Text: u.installed[name]}).Rules {
			pathOf[rule.Key] = name
		}
	}
	for _, name := range sorted.Keys(u.outlines) {
		rules := u.outlines[name].Rules
		earlier := pathOf[rules[0].Key]
		hasOtherRules := slices.ContainsFunc(rules, func(rule *sigma.Rule) bool { return pathOf[rule.Key] != earlier })
		if earlier != "" && !hasOtherRules {
			u.files[earlier] = u.files[name]
			delete(u.files, name)
		}
	}
}

// displaced returns the value of Review.Displaced. A release can displace other rules by taking all memory.
func (u *Update) displaced(before, after *sigma.Set) string {
	loads := map[string]int{} // by file
	for _, rule := range after.Rules {
		loads[rule.File]++
	}
	for _, filter := range after.Filters {
		loads[filter.File]++
	}
	for _, rule := range before.Rules {
		if !u.dependsOnDir(rule) {
			loads[rule.File]--
		}
	}
	for _, filter := range before.Filters {
		if !u.owns(filter.File) {
			loads[filter.File]--
		}
	}
	for _, file := range sorted.Keys(loads) {
		if loads[file] < 0 {
			return file
		}
	}
	return ""
}

// dependsOnDir reports whether a rule belongs to the directory, or counts a rule of it.
func (u *Update) dependsOnDir(rule *sigma.Rule) bool {
	return u.owns(rule.File) || rule.Correlation != nil && slices.ContainsFunc(rule.Correlation.Inputs, u.dependsOnDir)
}
