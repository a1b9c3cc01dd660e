package coverage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/coverage/rulemap"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sorted"
)

// Agent holds what the master knows about one agent.
type Agent struct {
	ID       agent.ID
	Name     string
	Groups   []string
	Platform eventtype.Platform
	System   string // the argument of "testudo agents setup" for it

	Unknown string          // a clause that says why nothing is known, or ""
	Since   int64           // Unix time from which its events have been watched
	Times   eventtype.Times // without expired ones
}

// Facts is the input of Assess.
type Facts struct {
	Now         time.Time
	Agents      []Agent // the selected agents that the user may read, sorted by id
	Rules       *rulemap.Map
	Acceptances []Acceptance            // all
	SeesGroup   func(group string) bool // the user may know the group's name and acceptances
	Gaps        []Gap
}

// assessed is an agent with the verdict and state of each of eventtype.Kinds.
type assessed struct {
	*Agent
	groups   []string // those that the user sees
	verdicts []*verdict
	states   []State
	blind    int
}

type acceptanceKey struct {
	group string
	kind  eventtype.Kind
}

// assessor holds the state of one call of Assess.
type assessor struct {
	Facts
	query    Query
	accepted map[acceptanceKey]Acceptance
	verdicts map[situation]*verdict
	hosts    []assessed
}

// Assess returns the coverage of some agents.
func Assess(f Facts, q Query) *Report {
	x := &assessor{Facts: f, query: q, accepted: map[acceptanceKey]Acceptance{}, verdicts: map[situation]*verdict{}}
	for _, a := range f.Acceptances {
		x.accepted[acceptanceKey{a.Group, a.Kind}] = a
	}
	r := &Report{Gaps: append([]Gap{}, f.Gaps...), Complete: len(f.Gaps) == 0}
	for i := range f.Agents {
		h := x.assess(&f.Agents[i])
		x.hosts = append(x.hosts, h)
		r.add(&h)
	}
	for i := range eventtype.Kinds {
		r.Kinds = append(r.Kinds, x.summarise(i))
	}
	r.Groups = x.groups()
	r.Unjudged = x.unjudged()
	r.Notes = x.notes()
	r.Acceptances = x.acceptances()
	r.Hosts, r.Total = x.page()
	return r
}

func (x *assessor) assess(a *Agent) assessed {
	h := assessed{Agent: a, verdicts: make([]*verdict, len(eventtype.Kinds)), states: make([]State, len(eventtype.Kinds))}
	h.groups = slices.DeleteFunc(slices.Clone(a.Groups), func(group string) bool { return !x.SeesGroup(group) })
	sent := a.Times.Set()
	for i, kind := range eventtype.Kinds {
		s := situationOf(kind, a, sent)
		if x.verdicts[s] == nil {
			x.verdicts[s] = judge(s, x.Rules)
		}
		h.verdicts[i] = x.verdicts[s]
		h.states[i] = x.stateOf(a, h.verdicts[i])
		if h.states[i].IsBlind() {
			h.blind++
		}
	}
	return h
}

func (x *assessor) stateOf(a *Agent, v *verdict) State {
	isLacking := v.state == Missing || v.state == Partial
	switch {
	case v.state == NotApplicable && a.Platform != "":
		return NotApplicable
	case a.Unknown != "":
		return Unknown
	case isLacking && len(x.acceptancesOf(a.Groups, v.kind)) > 0:
		return Accepted
	case v.state == Missing && x.Now.Unix()-a.Since < eventtype.Week:
		return NotSeenYet
	}
	return v.state
}

func (x *assessor) acceptancesOf(groups []string, kind eventtype.Kind) (found []Acceptance) {
	for _, group := range groups {
		if a, ok := x.accepted[acceptanceKey{group, kind}]; ok {
			found = append(found, a)
		}
	}
	return found
}

func (t *Tally) add(h *assessed) {
	t.Agents++
	switch {
	case h.Unknown != "":
		t.Unknown++
	case h.blind > 0:
		t.Blind++
	case !slices.Contains(h.states, Accepted):
		t.Covered++
	}
}

func (x *assessor) groups() []Group {
	byName := map[string]*Group{}
	for i := range x.hosts {
		h := &x.hosts[i]
		for _, name := range h.groups {
			if byName[name] == nil {
				byName[name] = newGroup(name)
			}
			g := byName[name]
			g.add(h)
			for k, kind := range eventtype.Kinds {
				g.Kinds[kind][h.states[k]]++
			}
		}
	}
	groups := []Group{}
	for _, name := range sorted.Keys(byName) {
		hasAllMembers := x.query.Agent == "" && (x.query.Group == "" || name == x.query.Group)
		if hasAllMembers {
			groups = append(groups, *byName[name])
		}
	}
	return groups
}

func newGroup(name string) *Group {
	g := &Group{Name: name, Kinds: map[eventtype.Kind]Counts{}}
	for _, kind := range eventtype.Kinds {
		g.Kinds[kind] = Counts{}
	}
	return g
}

// acceptances returns the visible acceptances that can apply to the selected hosts.
func (x *assessor) acceptances() []Acceptance {
	isNarrow := x.query.Group != "" || x.query.Agent != ""
	groups := map[string]bool{x.query.Group: true}
	for i := range x.hosts {
		for _, group := range x.hosts[i].groups {
			groups[group] = true
		}
	}
	return slices.DeleteFunc(append([]Acceptance{}, x.Acceptances...), func(a Acceptance) bool {
		return !x.SeesGroup(a.Group) || isNarrow && !groups[a.Group]
	})
}

// lacks reports whether the kind with an index in eventtype.Kinds applies to the host, but isn't covered.
func (h *assessed) lacks(index int) bool {
	return !h.states[index].IsCovered() && h.states[index] != NotApplicable
}

// page returns the hosts that the query selects, those with the most blind kinds first.
func (x *assessor) page() (_ []Host, total int) {
	lacked := slices.Index(eventtype.Kinds, x.query.Lacks)
	var selected []*assessed
	for i := range x.hosts {
		h := &x.hosts[i]
		if lacked < 0 || h.lacks(lacked) {
			selected = append(selected, h)
		}
	}
	slices.SortFunc(selected, func(a, b *assessed) int {
		return cmp.Or(b.blind-a.blind, cmp.Compare(b.Unknown, a.Unknown), cmp.Compare(a.ID, b.ID))
	})
	total = len(selected)
	selected = selected[min(x.query.Offset, total):]
	hosts := make([]Host, min(cmp.Or(x.query.Limit, total), len(selected)))
	for i := range hosts {
		hosts[i] = x.describe(selected[i])
	}
	return hosts, total
}

func timeOf(seconds int64) time.Time {
	if seconds == 0 {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

func (x *assessor) describe(h *assessed) Host {
	host := Host{ID: h.ID.String(), Name: h.Name, Platform: h.Platform, Groups: h.groups, Since: timeOf(h.Since), Unknown: h.Unknown}
	for i, v := range h.verdicts {
		s := Sight{Kind: v.kind, State: h.states[i], Rules: len(v.rules)}
		if s.State != Unknown {
			s.CanFire = v.canFire
			s.Last = timeOf(h.Times.Last(v.kind.On(v.platform).All()))
		}
		if x.query.Agent != "" && s.State != Unknown {
			s.Detail = x.detail(h, v, s.State)
			s.Step = v.reason.stepFor(x.groupFor(h.groups), h.System)
		}
		host.Kinds = append(host.Kinds, s)
	}
	return host
}

// maxNamed bounds the types that one sentence names.
const maxNamed = 8

func (x *assessor) detail(h *assessed, v *verdict, state State) string {
	text := v.reason.detail
	if v.reason == fewTypes {
		text += " They are " + enumerate(v.lacking.Names(), maxNamed) + "."
	}
	text += sharedNote(v.shared, v.kind)
	if state != Accepted {
		return text
	}
	for _, a := range x.acceptancesOf(h.groups, v.kind) {
		text += fmt.Sprintf(" %s has accepted this for the group %s: %q.", a.Author, a.Group, a.Reason)
	}
	return text
}

// groupFor returns the group that a step names, among those that its hosts share.
func (x *assessor) groupFor(shared []string) string {
	own := slices.IndexFunc(shared, func(group string) bool { return group != "default" })
	switch {
	case x.query.Group != "":
		return x.query.Group
	case own >= 0:
		return shared[own]
	case len(shared) > 0:
		return shared[0]
	}
	return "GROUP"
}

// enumerate returns a text such as "a, b and c", with at most limit items.
func enumerate(items []string, limit int) string {
	if len(items) > limit {
		items = append(items[:limit-1:limit-1], fmt.Sprintf("%d more", len(items)-limit+1))
	}
	if len(items) < 2 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:len(items)-1], ", ") + " and " + items[len(items)-1]
}
