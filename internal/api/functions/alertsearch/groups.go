package alertsearch

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
)

const (
	// maxCountedGroups bounds the groups that a node counts. Beyond it, it forgets the half
	// with the lowest ranks.
	maxCountedGroups = 100_000

	// A rule is rare if it has at most rareCount of the matches, and less than one in rareShare.
	rareCount, rareShare = 10, 100

	// groupsOfRareRule is how many groups of a rare rule come before those of the other rules.
	// Any other rule gets one, so that a few rules that fire everywhere can't fill the screen.
	groupsOfRareRule = 3
	// groupsOfNotableRule is how many high, rare or new groups of a rule come before the first
	// group of a rule that is none of these.
	groupsOfNotableRule = 5

	// spareGroups is how many more groups than asked for a node offers to be merged.
	spareGroups = 25
)

type groupKey struct {
	Rule  int32    `json:"rule"`
	Agent agent.ID `json:"agent"`
	Host  string   `json:"host,omitempty"` // see Group.Host
	Cut   int32    `json:"cut,omitempty"`  // see Group.Cut
}

func (k groupKey) inInbox() inbox.Key { return inbox.Key{Rule: k.Rule, Agent: k.Agent, Host: k.Host} }

func (g *Group) key() groupKey { return groupKey{int32(g.Rule), g.Agent, g.Host, g.Cut} }

// hostOf returns the Group.Host of the alerts with this agent and name.
func hostOf(id agent.ID, name []byte) string {
	if id != agent.Manager {
		return ""
	}
	return logging.Shorten(name, maxDescription)
}

// groupKeys returns a function that finds the group of a row in the scanner's current block.
func (s *scanner) groupKeys() func(row int) groupKey {
	b := s.block
	hosts := map[int]string{}
	return func(row int) groupKey {
		rule, _ := b.Rule(b.Kind(row))
		source := b.Source(row)
		key := groupKey{Rule: int32(max(rule, 0)), Agent: b.Agent(source)}
		if key.Agent == agent.Manager {
			if hosts[source] == "" {
				hosts[source] = hostOf(key.Agent, b.Name(source))
			}
			key.Host = hosts[source]
		}
		return key
	}
}

// groupCounter counts the groups on one node.
type groupCounter struct {
	groups       map[groupKey]*countedGroup
	rules        map[int]int // the number of matches of each rule
	spans        int         // number of spans in all groups
	hasForgotten bool
	members      int // number of members in all groups

	isFolding bool     // see Query.Fold
	cuts      cutIndex // likewise

	// ofAgents indexes the groups without a host by a key that is much quicker to hash (BenchmarkInbox).
	ofAgents map[agentRule]*countedGroup
	ofRows   []*countedGroup // the groups of the current block's matches
}

type agentRule struct {
	agent agent.ID
	rule  int32
	cut   int32
}

type countedGroup struct {
	count, level int
	first        int64
	latest       hit
	members      []member // all matches, or too few to be of use
	bars         [GroupBars]uint32
	seen         Seen

	// Only with Query.Fold.
	name        string // of the latest match's agent
	latestBlock *memberBlock
}

// groupOf returns the group with a key, which it adds if necessary.
func (c *groupCounter) groupOf(key groupKey) *countedGroup {
	short := agentRule{key.Agent, key.Rule, key.Cut}
	if g := c.ofAgents[short]; g != nil {
		return g
	}
	g := c.groups[key]
	if g == nil {
		g = &countedGroup{first: math.MaxInt64}
		c.groups[key] = g
	}
	if key.Agent != agent.Manager {
		c.ofAgents[short] = g
	}
	return g
}

func (c *groupCounter) add(s *scanner, a axis) {
	if c.groups == nil {
		c.groups = map[groupKey]*countedGroup{}
		c.ofAgents = map[agentRule]*countedGroup{}
		c.rules = map[int]int{}
	}
	b := s.block
	keyOf := s.groupKeys()
	perKind := make([]int, b.Kinds())
	c.ofRows = c.ofRows[:0]
	block := &memberBlock{start: s.position(0), isPacked: s.fetched != nil || s.file.Compressed}
	for _, row := range s.rows {
		kind := b.Kind(row)
		ms := b.Time(row)
		_, level := b.Rule(kind)
		key := keyOf(row)
		key.Cut = c.cuts.find(key, ms)
		g := c.groupOf(key)
		c.ofRows = append(c.ofRows, g)
		isLatest := g.count == 0 || ms > g.latest.time || ms == g.latest.time && s.position(row).compare(g.latest.at) > 0
		if isLatest {
			g.latest = s.hit(row)
		}
		if isLatest && c.isFolding {
			g.noteLatest(b.Name(b.Source(row)), block)
		}
		g.count++
		g.level = max(g.level, level)
		g.first = min(g.first, ms)
		g.bars[a.index(ms)]++
		perKind[kind]++
		if s.groupStates != nil {
			c.see(&g.seen, s.inboxAlert(row, ms, level), s.states.isClosed[row])
		}
	}
	for kind, n := range perKind {
		rule, _ := b.Rule(kind)
		if n > 0 {
			c.rules[max(rule, 0)] += n
		}
	}
	c.noteMembers(s, block)
	if len(c.groups) > maxCountedGroups {
		for _, g := range c.ranked(rareRules(c.rules), time.Time{}, nil)[maxCountedGroups/2:] {
			delete(c.groups, g.key)
		}
		clear(c.ofAgents)
		c.hasForgotten = true
	}
}

// rank holds the sort keys of a group.
type rank struct {
	key           groupKey
	level         int
	last          int64
	isRare, isNew bool
	score         int // higher comes first
}

func (c *groupCounter) ranked(isRare func(rule int) bool, weekStart time.Time, past *history) []rank {
	list := make([]rank, 0, len(c.groups))
	for key, g := range c.groups {
		isNew := past != nil && g.first >= weekStart.UnixMilli() && !past.has(key)
		list = append(list, rank{key: key, level: g.level, last: g.latest.time, isRare: isRare(int(key.Rule)), isNew: isNew})
	}
	sortRanks(list)
	if c.isFolding {
		putUrgentFirst(list)
	}
	return list
}

func rareRules(counts map[int]int) func(rule int) bool {
	total := 0
	for _, n := range counts {
		total += n
	}
	return func(rule int) bool { return counts[rule] <= rareCount && counts[rule]*rareShare < total }
}

// sortRanks puts the groups that are high, rare or new first (docs/reference/search.md#groups).
func sortRanks(list []rank) {
	const isNew, isRare, isHigh, part = 1 << 8, 1 << 9, 1 << 10, 1 << 11 // above any level
	compare := func(a, b rank) int {
		if a.score != b.score {
			return b.score - a.score
		}
		return cmp.Or(cmp.Compare(b.last, a.last),
			cmp.Compare(a.key.Rule, b.key.Rule), cmp.Compare(a.key.Agent, b.key.Agent), cmp.Compare(a.key.Host, b.key.Host))
	}
	for i, r := range list {
		list[i].score = min(r.level, isNew-1) | when(r.level >= High, isHigh) | when(r.isRare, isRare) | when(r.isNew, isNew)
	}
	slices.SortFunc(list, compare)
	seen := map[int32]int{}
	for i, r := range list {
		seen[r.key.Rule]++
		switch n, isNotable := seen[r.key.Rule], r.score >= isNew; {
		case isNotable && (n == 1 || r.isRare && n <= groupsOfRareRule):
			list[i].score += 3 * part
		case isNotable && n <= groupsOfNotableRule:
			list[i].score += 2 * part
		case n == 1:
			list[i].score += part
		}
	}
	slices.SortFunc(list, compare)
}

func when(holds bool, bits int) int {
	if holds {
		return bits
	}
	return 0
}

// nodeGroups is a node's part of Result.Groups.
type nodeGroups struct {
	List      []nodeGroup `json:"list"` // the top groups, and those of request.Wanted even if their count is 0
	More      bool        `json:"more"`
	Forgotten bool        `json:"forgotten"` // there were too many, so counts may be too low
	Rules     map[int]int `json:"rules"`     // the number of matches of each rule

	KnowsPast bool `json:"knows_past"` // nodeGroup.InPast is valid
	HasPast   bool `json:"has_past"`   // the node has any alerts from the time before the week
}

type nodeGroup struct {
	Group
	InPast bool `json:"in_past"` // the rule fired on the agent in the time before the week
}

func (c *groupCounter) report(r *request, wanted []groupKey, past *history) nodeGroups {
	out := nodeGroups{
		Forgotten: c.hasForgotten,
		Rules:     maps.Clone(c.rules),
		KnowsPast: past != nil,
		HasPast:   past != nil && len(past.pairs) > 0,
	}
	listed := map[groupKey]bool{}
	list := func(key groupKey) {
		g := nodeGroup{Group{Rule: int(key.Rule), Agent: key.Agent, Host: key.Host, Cut: key.Cut}, past.has(key)}
		if own := c.groups[key]; own != nil {
			g.Level = own.level
			g.Count = own.count
			g.Seen.add(own.seen)
			g.Latest = own.latest.row()
			g.Latest.AgentName = own.name
			g.First = time.UnixMilli(own.first).UTC()
			g.Last = g.Latest.Time
			for i, n := range own.bars {
				g.Bars[i] = int(n)
			}
		}
		if !listed[key] {
			listed[key] = true
			out.List = append(out.List, g)
		}
	}
	offer := func(limit int, isRare func(int) bool, past *history) {
		for _, g := range c.ranked(isRare, r.weekStart(), past)[:min(len(c.groups), limit)] {
			list(g.key)
		}
	}
	limit := r.Groups
	switch {
	case c.isFolding:
		limit = maxFoldedGroups
		offer(limit, rareRules(c.rules), nil)
	case r.IsShared: // only the sums over all nodes say what is rare or new, so offer the first groups for each outcome
		offer(r.Groups+spareGroups, rareRules(c.rules), past)
		offer(r.Groups+spareGroups, func(rule int) bool { return c.rules[rule] <= rareCount }, nil)
		offer(r.Groups+spareGroups, func(int) bool { return false }, nil)
	case out.HasPast:
		offer(r.Groups, rareRules(c.rules), past)
	default:
		offer(r.Groups, rareRules(c.rules), nil)
	}
	for _, key := range wanted {
		list(key)
	}
	out.More = len(c.groups) > limit
	return out
}

// mergeGroups adds up the nodes' groups, and returns the first ones. It also returns the groups
// that the nodes should be asked about, because one of them hasn't listed them. isWhole says
// that no node is missing.
func mergeGroups(r *request, parts []nodeGroups, isWhole bool) (groups []Group, more bool, wanted []groupKey) {
	type sum struct {
		nodeGroup
		nodes int
	}
	sums := map[groupKey]*sum{}
	rules := map[int]int{}
	knowsPast := isWhole
	hasPast := false
	for _, p := range parts {
		knowsPast = knowsPast && p.KnowsPast
		hasPast = hasPast || p.HasPast
		more = more || p.More
		for rule, n := range p.Rules {
			rules[rule] += n
		}
		for _, g := range p.List {
			s := sums[g.key()]
			if s == nil {
				s = &sum{}
				sums[g.key()] = s
			}
			s.add(&g.Group)
			s.nodes++
			s.InPast = s.InPast || g.InPast
		}
	}
	isRare := rareRules(rules)
	var ranks []rank
	for key, s := range sums {
		s.Rare = isRare(s.Rule)
		s.New = knowsPast && hasPast && !s.InPast && !s.First.Before(r.weekStart())
		if s.Count > 0 {
			ranks = append(ranks, rank{key: key, level: s.Level, last: s.Last.UnixMilli(), isRare: s.Rare, isNew: s.New})
		}
	}
	sortRanks(ranks)
	limit := r.Groups
	if r.Fold != nil {
		limit = maxFoldedGroups
		putUrgentFirst(ranks)
	}
	for i, place := range ranks {
		s := sums[place.key]
		if i < limit {
			groups = append(groups, s.Group)
		}
		if r.Fold == nil && s.nodes < len(parts) && (more || hasPast) && len(wanted) < maxWanted {
			wanted = append(wanted, place.key)
		}
	}
	return groups, more || len(ranks) > limit, wanted
}

func (g *Group) add(other *Group) {
	if other.Count == 0 {
		return
	}
	g.addCaption(other)
	g.Content = g.Content.plus(other.Content)
	g.Cut = other.Cut
	if g.Count == 0 || other.First.Before(g.First) {
		g.First = other.First
	}
	if g.Count == 0 || other.Last.After(g.Last) {
		g.Last, g.Latest = other.Last, other.Latest
	}
	g.Rule = other.Rule
	g.Agent = other.Agent
	g.Host = other.Host
	g.Level = max(g.Level, other.Level)
	g.Count += other.Count
	g.Seen.add(other.Seen)
	if len(other.Seen.Spans) == 0 {
		g.Seen.uncovered += other.Count - other.Seen.Closed
	}
	for i, n := range other.Bars {
		g.Bars[i] += n
	}
}
