package coverage

import (
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// This file words what many hosts have in common.

// batch collects the hosts of one Finding.
type batch struct {
	hosts    int
	verdicts map[*verdict]bool
	causes   []*cause
}

// cause collects the hosts of one Cause.
type cause struct {
	reason
	kind     eventtype.Kind
	platform eventtype.Platform
	system   string

	hosts        int
	groups       []string // that all of them are in
	fewest, most int      // rules that can't fire on one of them
	shared       int      // the most of them that also read the kind's sibling
	recent       int      // the hosts that have been watched for less than a week
	since        int64    // the latest start among those
}

func (b *batch) add(h *assessed, v *verdict, state State) {
	if b.verdicts == nil {
		b.verdicts = map[*verdict]bool{}
	}
	b.hosts++
	b.verdicts[v] = true
	i := slices.IndexFunc(b.causes, func(c *cause) bool { return c.reason == v.reason && c.platform == h.Platform && c.system == h.System })
	if i < 0 {
		i = len(b.causes)
		b.causes = append(b.causes, &cause{
			reason: v.reason, kind: v.kind, platform: h.Platform, system: h.System, groups: slices.Clone(h.groups), fewest: v.lost(),
		})
	}
	c := b.causes[i]
	c.hosts++
	c.groups = slices.DeleteFunc(c.groups, func(group string) bool { return !slices.Contains(h.groups, group) })
	c.fewest = min(c.fewest, v.lost())
	c.most = max(c.most, v.lost())
	c.shared = max(c.shared, v.shared)
	if state == NotSeenYet {
		c.recent++
		c.since = max(c.since, h.Since)
	}
}

// lostRules returns the number of rules that can't fire on at least one of the hosts.
func (b *batch) lostRules() int {
	lost := map[int]bool{}
	for v := range b.verdicts {
		for i := range v.rules {
			if r := &v.rules[i]; !r.CanFire(v.usable) {
				lost[r.Index] = true
			}
		}
	}
	return len(lost)
}

// summarise returns the Summary of the kind with an index in eventtype.Kinds.
func (x *assessor) summarise(index int) Summary {
	kind := eventtype.Kinds[index]
	s := Summary{Kind: kind, Hosts: Counts{}, Rules: map[eventtype.Platform]int{}, Findings: []Finding{}}
	var absent, partial, withoutSysmon, narrow batch
	for i := range x.hosts {
		h := &x.hosts[i]
		v, state := h.verdicts[index], h.states[index]
		s.Hosts[state]++
		if h.Platform != "" && state != NotApplicable && x.Rules != nil {
			s.Rules[h.Platform] = len(v.rules)
		}
		switch {
		case state.isAbsent():
			absent.add(h, v, state)
		case state == Partial:
			partial.add(h, v, state)
		case state == Reported && v.reason == noSysmon:
			withoutSysmon.add(h, v, state)
		case state == Reported && v.reason == narrowSysmon:
			narrow.add(h, v, state)
		}
	}
	add := func(b *batch, object string) {
		if b.hosts > 0 {
			s.Findings = append(s.Findings, x.finding(b, s.Hosts.Applicable(), object))
		}
	}
	add(&absent, "no "+kind.Noun())
	add(&partial, kind.Noun()+" only in part")
	add(&withoutSysmon, kind.Noun()+" without Sysmon")
	add(&narrow, kind.Noun()+" without Sysmon's other events")
	return s
}

func (x *assessor) finding(b *batch, total int, object string) Finding {
	text := fmt.Sprintf("%d of %s %s %s", b.hosts, terminal.Plural(total, "host"), agree(b.hosts, "reports", "report"), object)
	if lost := b.lostRules(); lost > 0 {
		text += ", so " + terminal.Plural(lost, "rule") + " can't fire there"
	}
	f := Finding{Text: text + "."}
	slices.SortStableFunc(b.causes, func(a, b *cause) int { return b.hosts - a.hosts })
	for _, c := range b.causes {
		f.Causes = append(f.Causes, Cause{Text: c.text(), Step: c.stepFor(x.groupFor(c.groups), c.system)})
	}
	return f
}

func (c *cause) text() string {
	text := terminal.Plural(c.hosts, c.platform.Title()+" host")
	switch {
	case c.fewest < c.most:
		text += fmt.Sprintf(", %d to %d rules", c.fewest, c.most)
	case c.most > 0:
		text += ", " + terminal.Plural(c.most, "rule")
	}
	text += ": " + c.detail + sharedNote(c.shared, c.kind)
	since := timeOf(c.since).Format(time.DateTime) + " UTC"
	switch {
	case c.recent == 0:
		return text
	case c.hosts == 1:
		return text + " It has been watched only since " + since + "."
	case c.recent == c.hosts:
		return text + " They have been watched for less than a week, the newest since " + since + "."
	}
	return fmt.Sprintf("%s %d of them %s been watched for less than a week, the newest since %s.",
		text, c.recent, agree(c.recent, "has", "have"), since)
}

// unjudged returns a Finding for each kind with types that arrive, but that no rule can alert on.
func (x *assessor) unjudged() []Finding {
	findings := []Finding{}
	for _, kind := range eventtype.Kinds {
		var ofKind, types eventtype.Set
		for _, p := range eventtype.Platforms {
			ofKind |= kind.On(p).All()
		}
		hosts := 0
		for i := range x.Agents {
			if ignored := x.Agents[i].Times.Set() & ofKind & x.Rules.Ignored(); ignored != 0 {
				types |= ignored
				hosts++
			}
		}
		if hosts == 0 {
			continue
		}
		findings = append(findings, Finding{
			Text: fmt.Sprintf("%d of %s %s events about %s that no rule can judge.",
				hosts, terminal.Plural(len(x.Agents), "host"), agree(hosts, "sends", "send"), kind.Noun()),
			Causes: []Cause{{Text: "No rule can alert on " + NameTypes(types) + ".", Step: RulesStep}},
		})
	}
	return findings
}

// NameTypes returns the names of types for a sentence.
func NameTypes(types eventtype.Set) string { return enumerate(types.Names(), int(eventtype.Count)) }

// notes says why hosts are unknown.
func (x *assessor) notes() []string {
	names := map[string][]string{}
	for i := range x.Agents {
		if a := &x.Agents[i]; a.Unknown != "" {
			names[a.Unknown] = append(names[a.Unknown], a.Name)
		}
	}
	notes := make([]string, 0, len(names))
	for _, why := range sorted.Keys(names) {
		notes = append(notes, fmt.Sprintf("Unknown, because %s: %s.", why, enumerate(names[why], maxNamed)))
	}
	return notes
}

func agree(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}
