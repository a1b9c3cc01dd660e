package rulemap

import (
	"context"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
)

// prober finds the rules that can match events like a sample.
type prober struct {
	tree     *rule.Tree
	decoders *decoder.Worker
	matcher  *sigma.Matcher // nil without Sigma rules

	event  *event.Event
	isOpen bool
	found  map[*event.Rule]bool
}

func newProber(rules *ruleset.Ruleset) *prober {
	p := &prober{tree: rules.Rules, decoders: rules.Decoders.Worker()}
	if len(rules.Sigma.Rules) > 0 {
		p.matcher = rules.Sigma.Matcher()
	}
	return p
}

// try returns the rules that can match a sample, and those that can match its control.
func (p *prober) try(s sample) (possible, general map[*event.Rule]bool) {
	p.isOpen = s.isOpen
	if s.decoder != "" {
		return p.tryModule(s.decoder), p.tryModule("sample")
	}
	return p.tryMessage(s.message), p.tryMessage(s.control)
}

func (p *prober) tryModule(name string) map[*event.Rule]bool {
	p.walkTree(&event.Event{Decoder: &event.Decoder{Name: name, Type: module.Type}})
	return p.found
}

func (p *prober) tryMessage(message string) map[*event.Rule]bool {
	e := p.decode(message)
	p.walkTree(e)
	if p.matcher != nil {
		for _, r := range p.matcher.Possible(sigma.Sample{Event: e, IsOpen: p.isOpen}) {
			p.found[&r.Rule] = true
		}
	}
	return p.found
}

// decode uses the ruleset's own decoders, because they decide which fields its rules get.
func (p *prober) decode(message string) *event.Event {
	e := new(event.Event)
	_ = e.Parse(message, time.Time{}, "sample") // a test checks all samples
	if e.IsLogLine() {
		p.decoders.Decode(e, nil)
		return e
	}
	_, _ = winevent.New().Decode(context.Background(), e)
	p.decoders.Refine(e)
	return e
}

func (p *prober) walkTree(e *event.Event) {
	p.event = e
	p.found = map[*event.Rule]bool{}
	category := "syslog"
	if e.Decoder != nil {
		category = e.Decoder.Type
	}
	for _, root := range p.tree.Roots {
		if root.Rule.Category == category {
			p.walk(root)
		}
	}
}

func (p *prober) walk(n *rule.Node) {
	for i := range n.Rule.Conditions {
		if !p.canHold(&n.Rule.Conditions[i]) {
			return
		}
	}
	p.found[&n.Rule.Rule] = true
	for _, child := range n.Children {
		p.walk(child)
	}
}

// addScenarios adds the scenarios that count the logins of the found rules.
func (p *prober) addScenarios(found, general map[*event.Rule]bool) {
	var add func(n *rule.Node)
	add = func(n *rule.Node) {
		found[&n.Rule.Rule] = true
		for _, child := range n.Children {
			add(child)
		}
	}
	for _, root := range p.tree.Roots {
		isCounted := func(r *rule.Rule) bool {
			return root.Rule.Scenario.Takes(r.Login) && found[&r.Rule] && !general[&r.Rule]
		}
		if root.Rule.Scenario != "" && slices.ContainsFunc(p.tree.All, isCounted) {
			add(root)
		}
	}
}

// typeFields lists the fields that say what an event's type is. All others may have any value.
var typeFields = []string{
	"win.system.channel", "win.system.providername", "win.system.eventid", "win.system.severityvalue", "win.system.level", "audit.type",
}

// canHold reports whether a condition can hold for an event like the current one.
func (p *prober) canHold(c *rule.Condition) bool {
	e := p.event
	switch c.Test {
	case rule.DecodedAs:
		return e.Decoder != nil && e.Decoder.Name == c.Text || e.Refinement == c.Text
	case rule.Matches, rule.Equals, rule.InNetworks, rule.InList:
	default:
		return true
	}
	switch {
	case c.Subject == rule.Program:
		return e.HasProgram && holdsFor(c, e.Program)
	case c.Subject < rule.Subject(event.FieldCount):
		return p.isOpen || e.Static.Has(event.Field(c.Subject))
	case c.Subject < rule.FirstDynamic:
		return true
	}
	name := p.tree.SubjectName(c.Subject)
	i := slices.IndexFunc(e.Dynamic, func(f event.DynamicField) bool { return strings.EqualFold(f.Name, name) })
	if slices.Contains(typeFields, name) {
		return i >= 0 && holdsFor(c, e.Dynamic[i].Value)
	}
	return i >= 0 || p.isOpen || e.Windows != nil && strings.HasPrefix(name, "win.system.")
}

func holdsFor(c *rule.Condition, value string) bool {
	switch c.Test {
	case rule.Matches:
		return c.Pattern.Match(value) != c.Negate
	case rule.Equals:
		return (value == c.Text) != c.Negate
	case rule.InList:
		return c.InList(value)
	}
	return true
}
