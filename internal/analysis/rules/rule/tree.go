package rule

import "slices"

// Tree returns the tree of all rules that have been read. The loader must not be used afterwards.
func (l *Loader) Tree() *Tree {
	l.preferScenarios()
	drafts := slices.Concat(l.drafts, l.builtIn)
	t := &Tree{All: make([]*Rule, len(drafts))}
	finished := make(map[*draft]*Rule, len(drafts))
	counts := counters{rules: make(map[*draft][]Counter), groups: make(map[*draft]*Counts)}
	for i, d := range drafts {
		r := l.finish(d)
		r.Index = i
		if d.builtInSet == recordRules && l.byID[d.id] != d {
			r.NoAR = true // a response to this id is meant for the user's rule, and would block operators
		}
		t.All[i] = r
		finished[d] = r
		if r.Counts = d.counts(); r.Counts != nil {
			r.Counts.Rule = r
			counts.add(d, r.Counts)
		}
	}
	for i, d := range drafts {
		t.All[i].CountedBy = counts.of(d)
	}
	l.chooseLiterals(t.All)
	t.Roots = t.nodes(l.roots, finished)
	setLogins(t.Roots, nil)
	t.Rules = slices.Clip(t.All[:len(l.drafts)])
	t.Nodes -= len(l.builtIn)
	t.Subjects, t.Lists = l.subjects.names, l.lists
	return t
}

// finish converts a draft to a Rule, without its links to other rules.
func (l *Loader) finish(d *draft) *Rule {
	r := &Rule{
		written: d.written(), Rule: d.shown, File: d.file, Line: d.line, Category: d.category,
		Conditions: d.finished(), NoAlert: d.noAlert, Ignore: int64(d.ignore),
		Parts: l.subjects.parts(*d.description), Scenario: d.scenario,
	}
	r.ID, r.Level, r.Groups = d.id, d.level, d.groups
	if set := d.ownSet(); set != nil {
		r.IsOwn = true
		r.Groups = set.withGroup(r.Groups)
	}
	if d.rank == 99 {
		// Reproduce a Wazuh quirk. Wazuh temporarily changes level 0 to 99 in order to
		// sort such rules first. If the rule has accuracy="0", Wazuh never changes the
		// level back, so the rule reports level 99. Logging and mail still behave as
		// for level 0.
		r.Level = d.rank
		r.NoLog, r.NoMail = !r.AlwaysLog, !r.Mail
	}
	r.Description = *d.description
	r.CVE, r.Info = d.cve, d.info
	r.Context = d.search != searchNone || d.scenario != ""
	r.Frequency = d.frequency + 2
	r.Timeframe = d.timeframe
	return r
}

// counters indexes the frequency rules by the events that they count.
type counters struct {
	rules  map[*draft][]Counter // rules with if_matched_sid, keyed by the rule that they count
	groups map[*draft]*Counts   // rules with if_matched_group, keyed by the frequency rule itself
	all    []Counter            // rules with if_matched_regex
}

func (c *counters) add(d *draft, counts *Counts) {
	switch d.search {
	case searchSID:
		c.rules[d.counted] = append(c.rules[d.counted], Counter{counts, 1})
	case searchGroup:
		c.groups[d] = counts
	case searchAll:
		c.all = append(c.all, Counter{counts, 1})
	}
}

// of returns the frequency rules that count the events matched by rule d. If any rule
// refers to d with if_matched_sid, the rules with if_matched_group are left out.
func (c *counters) of(d *draft) []Counter {
	by := slices.Concat(c.all, c.rules[d])
	if d.countedBySID && !d.isShipped {
		return by
	}
	for _, g := range d.countedInGroup {
		if counts := c.groups[g.by]; counts != nil {
			by = append(by, Counter{counts, g.times})
		}
	}
	return by
}

func (t *Tree) nodes(places []*place, finished map[*draft]*Rule) []*Node {
	nodes := make([]*Node, len(places))
	for i, p := range places {
		nodes[i] = &Node{Rule: finished[p.draft], Children: t.nodes(p.children, finished)}
	}
	t.Nodes += len(nodes)
	return nodes
}
