// Package rulemap finds out which rules need which types of events
// (docs/reference/coverage.md#which-rules-count).
//
// It decodes a sample of each type with the ruleset's own decoders and Sigma mappings. A rule can match
// the type unless a condition fails on a field that names the type, or needs a field that the type lacks.
package rulemap

import (
	"slices"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/analysis/rules/sigmawindow"
)

// Rule is a rule that raises alerts, as it applies to one kind of events on one platform.
type Rule struct {
	Index       int // identifies the rule in its Map
	ID, Level   int
	Description string
	File        string
	Needs       []eventtype.Set // it can fire on a host that sends a type of each set
}

// CanFire reports whether the rule can fire on a host that sends these types.
func (r *Rule) CanFire(sent eventtype.Set) bool {
	return !slices.ContainsFunc(r.Needs, func(need eventtype.Set) bool { return need&sent == 0 })
}

// Types returns all types that the rule reads.
func (r *Rule) Types() (all eventtype.Set) {
	for _, need := range r.Needs {
		all |= need
	}
	return all
}

type subject struct {
	kind     eventtype.Kind
	platform eventtype.Platform
}

// Map holds the rules for each kind of events. It never changes, and doesn't keep its ruleset alive. A nil
// Map has no rules, and ignores no type.
type Map struct {
	rules   map[subject][]Rule
	ignored eventtype.Set
}

// Rules returns the rules that need a kind of events on a platform, by Index. Don't modify them.
func (m *Map) Rules(k eventtype.Kind, p eventtype.Platform) []Rule {
	if m == nil {
		return nil
	}
	return m.rules[subject{k, p}]
}

// Ignored returns the types that are meant for rules, but that no rule can alert on.
func (m *Map) Ignored() eventtype.Set {
	if m == nil {
		return 0
	}
	return m.ignored
}

// Ignores reports whether a type is in Ignored.
func (m *Map) Ignores(t eventtype.Type) bool { return m.Ignored().Has(t) }

// JudgesBasics reports whether any rule alerts on the logins, file changes or policy scans of Linux.
func (m *Map) JudgesBasics() bool {
	basics := eventtype.SetOf(eventtype.UnixLogin, eventtype.FileIntegrity, eventtype.PolicyScan)
	return m.Ignored()&basics != basics
}

// byproducts holds the types that arrive beside the wanted ones, or that have a use without rules.
var byproducts = eventtype.SetOf(eventtype.AuditSyscall, eventtype.AuditLogin, eventtype.PowerShellLog, eventtype.Inventory)

// trial is what the ruleset makes of a sample.
type trial struct {
	sample
	possible map[*event.Rule]bool
	general  map[*event.Rule]bool // these can match the control too
}

// builder holds the state of one call of New.
type builder struct {
	rules      *ruleset.Ruleset
	alertLevel int
	trials     []trial
	judged     eventtype.Set
}

// New maps a ruleset. alertLevel is the lowest level that raises an alert.
func New(rules *ruleset.Ruleset, alertLevel int) *Map {
	b := &builder{rules: rules, alertLevel: alertLevel}
	p := newProber(rules)
	var sampled eventtype.Set
	for _, s := range allSamples() {
		t := trial{sample: s}
		t.possible, t.general = p.try(s)
		p.addScenarios(t.possible, t.general)
		b.trials = append(b.trials, t)
		sampled |= eventtype.SetOf(s.of)
	}
	m := &Map{rules: map[subject][]Rule{}}
	for _, kind := range eventtype.Kinds {
		for _, platform := range eventtype.Platforms {
			m.rules[subject{kind, platform}] = b.list(b.matches(kind, platform))
		}
	}
	m.ignored = sampled &^ b.judged &^ byproducts
	return m
}

// match holds the types of one kind that a rule can match.
type match struct {
	possible eventtype.Set
	meant    eventtype.Set // the rule depends on what makes these types
}

func (b *builder) matches(k eventtype.Kind, p eventtype.Platform) map[*event.Rule]match {
	found := map[*event.Rule]match{}
	for _, t := range b.trials {
		if !k.On(p).All().Has(t.of) || t.isWindowsOnly && p != eventtype.Windows {
			continue
		}
		for r := range t.possible {
			m := found[r]
			m.possible |= eventtype.SetOf(t.of)
			if !t.general[r] {
				m.meant |= eventtype.SetOf(t.of)
			}
			found[r] = m
		}
	}
	return found
}

// list returns those rules among matches that are meant for the kind and raise alerts, and the
// correlations that count them.
func (b *builder) list(matches map[*event.Rule]match) (rules []Rule) {
	add := func(index int, r *event.Rule, file string, needs []eventtype.Set) {
		raisesAlerts := r.Level > 0 && !r.NoLog && (r.AlwaysLog || r.Level >= b.alertLevel)
		if meant := matches[r].meant; meant != 0 && raisesAlerts {
			b.judged |= meant
			rules = append(rules, Rule{Index: index, ID: r.ID, Level: r.Level, Description: r.Description, File: file, Needs: needs})
		}
	}
	for _, r := range b.rules.Rules.All {
		if m, ok := matches[&r.Rule]; ok && !r.NoAlert {
			add(r.Index, &r.Rule, r.File, []eventtype.Set{m.possible})
		}
	}
	for _, r := range b.rules.Sigma.Rules { // a correlation follows its inputs
		var needs []eventtype.Set
		if r.Correlation != nil {
			matches[&r.Rule], needs = correlate(r.Correlation, matches)
		} else if m, ok := matches[&r.Rule]; ok {
			needs = []eventtype.Set{m.possible}
		}
		add(len(b.rules.Rules.All)+r.Index, &r.Rule, r.File, needs)
	}
	return rules
}

// correlate returns the types that a correlation's inputs can match, and which of them it needs.
func correlate(c *sigma.Correlation, matches map[*event.Rule]match) (all match, needs []eventtype.Set) {
	for _, input := range c.Inputs {
		if m := matches[&input.Rule]; m.meant != 0 {
			all.possible |= m.possible
			all.meant |= m.meant
			needs = append(needs, m.possible)
		}
	}
	needsEach := (c.Kind == sigmawindow.Inputs || c.Kind == sigmawindow.Sequence) && c.Extended == ""
	if !needsEach {
		needs = []eventtype.Set{all.possible}
	}
	return all, needs
}
