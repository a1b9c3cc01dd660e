package alertsearch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"testudo/internal/installation/agent"
)

// This file decides which alerts belong to an incident (docs/reference/inbox.md#incidents). It gets
// the nodes' traces, and returns cuts.

const (
	// linkTime is how far an alert may be from the high alert with which it shares something.
	linkTime = int64(time.Hour / time.Millisecond)
	// stepTime is how far an alert may be from a linked one on a further host, because an intruder's changes
	// to files name neither an address nor an account. After a login, linkTime applies.
	stepTime = int64(5 * time.Minute / time.Millisecond)
	// rarityTime is how far before and after a high alert its rule and its parties are judged.
	rarityTime = 12 * linkTime

	// A rule or a party on more than fewHosts hosts is widespread.
	fewHosts = 5
	// A party that several hosts each see in more than fewHours different hours is steady, like a proxy.
	fewHours = 3

	maxIncidents = 100
	maxCuts      = 4000
)

// hostKey identifies an agent, or a device without one.
type hostKey struct {
	agent agent.ID
	name  string // see Group.Host
}

func (k groupKey) host() hostKey { return hostKey{k.Agent, k.Host} }

func (h hostKey) allRules() groupKey { return groupKey{Agent: h.agent, Host: h.name} }

// cut gives the alerts of one host in one period to an incident. It is a period because a ticket can
// describe that, and also the rest of a group. Where cuts overlap, the first one counts.
type cut struct {
	Group    groupKey `json:"group"` // its Rule is 0
	When     period   `json:"when"`
	Incident int      `json:"incident"`

	// isTentative is set if only a low alert links the host; see rowBuilder.confirmed. The nodes needn't know it.
	isTentative bool
}

// mayJoinIncident reports whether cuts apply to the alerts of a rule.
func mayJoinIncident(rule int32) bool { return !isHealthRule(int(rule)) && !isFirstScanRule(int(rule)) }

// cutIndex holds the cuts of each host, in their order. Group.Cut has each one's number.
type cutIndex map[hostKey][]cut

func indexCuts(cuts []cut) cutIndex {
	index := cutIndex{}
	for i, c := range cuts {
		c.Group.Cut = int32(i + 1)
		index[c.Group.host()] = append(index[c.Group.host()], c)
	}
	return index
}

// find returns the number of the cut that holds an alert, or 0.
func (x cutIndex) find(key groupKey, ms int64) int32 {
	if len(x) == 0 || !mayJoinIncident(key.Rule) {
		return 0
	}
	cuts := x[key.host()]
	for i := range cuts {
		if c := &cuts[i]; c.When.First <= ms && ms <= c.When.Last {
			return c.Group.Cut
		}
	}
	return 0
}

// exclude removes the periods of earlier cuts from a piece's spans, so that closing the piece leaves their alerts open.
func (x cutIndex) exclude(key groupKey, seen *Seen) {
	for _, c := range x[key.host()] {
		if c.Group.Cut == key.Cut {
			return
		}
		if mayJoinIncident(key.Rule) {
			seen.leaveOutOf(func(string) bool { return true }, c.When)
		}
	}
}

func (p period) widened(by int64) period { return period{p.First - by, p.Last + by} }

// burst holds the high alerts of one host that are at most linkTime apart.
type burst struct {
	host    hostKey
	when    period
	rules   map[int32]bool
	parties map[party]period // when the high alerts name each

	links  []trace // alerts with one of its rare parties, clipped to linkTime
	parent *burst  // another burst of the same incident; nil for the root, which stands for all
}

func (b *burst) root() *burst {
	for b.parent != nil {
		b = b.parent
	}
	return b
}

// burstsOf returns the bursts in the traces of high alerts. Those with the most rules come first, and then the
// newest. It skips an alert if its rule is widespread at that time.
func burstsOf(high []trace) (bursts []*burst) {
	slices.SortFunc(high, compareTraces)
	byRule := map[int32][]trace{}
	for _, t := range high {
		byRule[t.Group.Rule] = append(byRule[t.Group.Rule], t)
	}
	latest := map[hostKey]*burst{}
	for _, t := range high {
		if isWidespread(around(byRule[t.Group.Rule], t.When.widened(rarityTime))) {
			continue
		}
		b := latest[t.Group.host()]
		if b == nil || t.When.First > b.when.Last+linkTime {
			b = &burst{host: t.Group.host(), when: t.When, rules: map[int32]bool{}, parties: map[party]period{}}
			latest[b.host] = b
			bursts = append(bursts, b)
		}
		b.when = b.when.join(t.When)
		b.rules[t.Group.Rule] = true
		if t.Party != (party{}) {
			b.parties[t.Party] = cmp.Or(b.parties[t.Party], t.When).join(t.When)
		}
	}
	slices.SortStableFunc(bursts, func(a, b *burst) int {
		return cmp.Or(len(b.rules)-len(a.rules), cmp.Compare(b.when.Last, a.when.Last))
	})
	return bursts
}

// around returns the sorted traces that begin in a period, or up to one slot before it.
func around(sorted []trace, p period) []trace {
	byStart := func(t trace, ms int64) int { return cmp.Compare(t.When.First, ms) }
	first, _ := slices.BinarySearchFunc(sorted, p.First-traceSlot, byStart)
	end, _ := slices.BinarySearchFunc(sorted, p.Last+1, byStart)
	return sorted[first:end]
}

func isWidespread(traces []trace) bool {
	hosts := make([]hostKey, 0, fewHosts)
	for i := range traces {
		host := traces[i].Group.host()
		if slices.Contains(hosts, host) {
			continue
		}
		if len(hosts) == fewHosts {
			return true
		}
		hosts = append(hosts, host)
	}
	return false
}

// steadyHosts counts the hosts that have traces in more than fewHours different hours.
func steadyHosts(sorted []trace) (n int) {
	lastHour, hours := map[hostKey]int64{}, map[hostKey]int{}
	for i := range sorted {
		host, hour := sorted[i].Group.host(), sorted[i].When.First/linkTime
		if lastHour[host] == hour {
			continue
		}
		lastHour[host] = hour
		hours[host]++
		if hours[host] == fewHours+1 {
			n++
		}
	}
	return n
}

// partyRequest asks for the alerts that name the parties of some bursts.
func partyRequest(bursts []*burst) *traceRequest {
	r := new(traceRequest)
	for _, b := range bursts {
		for _, p := range slices.SortedFunc(maps.Keys(b.parties), compareParties) {
			if len(r.Parties) < maxTracedParties && !slices.Contains(r.Parties, p) {
				r.Parties = append(r.Parties, p)
			}
		}
		if len(b.parties) > 0 {
			r.Windows = append(r.Windows, b.when.widened(rarityTime))
		}
	}
	return r
}

// appearances holds the sorted traces of one party.
type appearances struct {
	all, notable, logins []trace // notable ones are from Medium on

	// A node has left out some traces of these sorts.
	lacksAny, lacksNotable, lacksLogins bool
}

func appearancesIn(named traces) map[party]appearances {
	slices.SortFunc(named.List, compareTraces)
	byParty := map[party]appearances{}
	for _, t := range named.List {
		a := byParty[t.Party]
		a.all = append(a.all, t)
		if !t.IsLow {
			a.notable = append(a.notable, t)
		}
		if t.IsLogin {
			a.logins = append(a.logins, t)
		}
		byParty[t.Party] = a
	}
	for _, s := range named.Crowded {
		a := byParty[s.Party]
		a.lacksAny = true
		a.lacksNotable = a.lacksNotable || !s.IsLow
		a.lacksLogins = a.lacksLogins || !s.IsLow || s.IsLogin // a node stops tracing a party with too many notable alerts
		byParty[s.Party] = a
	}
	return byParty
}

// rare returns the traces of the sorts in which the party is rare during a period. An administrator logs in
// everywhere, but has few notable alerts. A bot guesses passwords everywhere, but gets into few hosts.
func (a *appearances) rare(judged period) (rare []trace) {
	isRare := func(sorted []trace) bool {
		return !isWidespread(around(sorted, judged)) && steadyHosts(around(sorted, judged)) < 2
	}
	if !a.lacksAny && isRare(a.all) {
		return a.all
	}
	if !a.lacksNotable && isRare(a.notable) {
		rare = append(rare, a.notable...)
	}
	if !a.lacksLogins && isRare(a.logins) {
		rare = append(rare, a.logins...)
	}
	slices.SortFunc(rare, compareTraces)
	return slices.Compact(rare)
}

// link gives each burst the alerts with its rare parties, and joins the bursts that these connect.
func link(bursts []*burst, named traces) {
	byParty := appearancesIn(named)
	for _, b := range bursts {
		for _, p := range slices.SortedFunc(maps.Keys(b.parties), compareParties) {
			a := byParty[p]
			b.addLinks(a.rare(b.parties[p].widened(rarityTime)), b.parties[p])
		}
	}
	for _, b := range bursts {
		for _, other := range bursts {
			reaches := func(t trace) bool {
				return t.Group.host() == other.host && t.When.overlaps(other.when.widened(linkTime))
			}
			if b.root() != other.root() && slices.ContainsFunc(b.links, reaches) {
				other.root().parent = b.root()
			}
		}
	}
}

func (b *burst) addLinks(sorted []trace, named period) {
	window := named.widened(linkTime)
	for _, t := range around(sorted, window) {
		if t.When.overlaps(window) {
			t.When = period{max(t.When.First, window.First), min(t.When.Last, window.Last)}
			b.links = append(b.links, t)
		}
	}
}

// cutsOf returns the cuts of linked bursts. Those around the high alerts come first, so that a link can't take
// an alert from the incident on its own host. Tentative ones come last.
func cutsOf(bursts []*burst) (cuts []cut) {
	incidents := map[*burst]int{}
	for _, b := range bursts {
		if incidents[b.root()] == 0 {
			incidents[b.root()] = len(incidents) + 1
		}
		cuts = append(cuts, cut{Group: b.host.allRules(), When: b.when.widened(linkTime), Incident: incidents[b.root()]})
	}
	var tentative []cut
	for _, b := range bursts {
		for _, t := range b.links {
			if t.Group.host() == b.host {
				continue
			}
			c := cut{Group: t.Group.host().allRules(), When: t.When.widened(stepTime), Incident: incidents[b.root()], isTentative: t.IsLow}
			if t.IsLogin {
				c.When.Last = t.When.Last + linkTime
			}
			if c.isTentative {
				tentative = append(tentative, c)
			} else {
				cuts = append(cuts, c)
			}
		}
	}
	cuts = append(cuts, tentative...)
	return cuts[:min(len(cuts), maxCuts)]
}
