package alertsearch

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"testudo/internal/analysis/alerts/alerttopic"
	"testudo/internal/analysis/event"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/platform/logging"
)

// This file is a node's part of a search with Query.Fold. The index has no texts, so the node reads a
// bounded number of lines, and remembers what they said. So each search gets further than the one before.

const (
	maxFoldedGroups = 5000

	// A search notes the places of this many matches of a rule, and of all rules.
	maxFoldedOfRule  = 20_000
	maxFoldedMembers = 100_000

	// A search reads this many lines, and inflates or fetches this many blocks, plus one for each rule.
	maxBriefLines  = 6000
	maxBriefBlocks = 48

	maxCachedBriefs = 150_000
	maxGroupTexts   = 500
	maxGroupParties = 8

	// maxFoldedSpans bounds the spans of all groups, unless there are more groups.
	maxFoldedSpans = 4000
)

// content holds what the lines of a group's alerts say.
type content struct {
	Topic    alerttopic.Topic `json:"topic,omitempty"`
	IsAttack bool             `json:"attack,omitempty"` // the rule names a technique
	IsLogin  bool             `json:"login,omitempty"`  // that is validAccounts
	IsFixed  bool             `json:"fixed,omitempty"`  // the rule's description has no variables

	Texts   map[string]int `json:"texts,omitempty"` // the descriptions that were read, with their numbers of alerts
	Parties []party        `json:"parties,omitempty"`
	Health  []healthEvent  `json:"health,omitempty"`
}

// plus returns the content of both. Either may be nil, and neither changes.
func (c *content) plus(other *content) *content {
	if c == nil || other == nil {
		return cmp.Or(c, other)
	}
	sum := *c
	sum.Texts = map[string]int{}
	maps.Copy(sum.Texts, c.Texts)
	for text, n := range other.Texts {
		sum.Texts[text] += n
	}
	sum.Parties = slices.Clone(c.Parties)
	sum.addParties(other.Parties)
	sum.Health = slices.Concat(c.Health, other.Health)
	return &sum
}

func (c *content) addParties(parties []party) {
	for _, p := range parties {
		if len(c.Parties) < maxGroupParties && !slices.Contains(c.Parties, p) {
			c.Parties = append(c.Parties, p)
		}
	}
}

// brief holds what the inbox needs of one line. Every user who may read the alert may see all of it.
type brief struct {
	description, hint, author string
	ownAddress                string // the agent's; only in a high alert

	topic             alerttopic.Topic
	isAttack, isLogin bool
	parties           []party
	health            *healthEvent
}

// briefOf returns the brief of a row that has its JSON.
func briefOf(row *Row) *brief {
	values := valuesIn([]byte(row.JSON))
	tags := tagsOf(values)
	b := &brief{
		description: row.Description,
		author:      row.Author,
		topic:       tags.topic(),
		isAttack:    len(tags.techniques) > 0,
		isLogin:     tags.hasTechnique(validAccounts),
	}
	if !strings.Contains(row.JSON, echoWord) { // its data can be that of another agent
		b.hint = row.Hint
		b.parties = appendParties(nil, values)
		if b.isLogin && row.Level >= High { // root links no alerts, but the row must say which account was entered
			b.parties = appendBuiltInAccounts(b.parties, values)
		}
		b.parties = b.parties[:min(len(b.parties), maxGroupParties)]
	}
	if row.Level >= High {
		b.ownAddress = ownAddressIn(row.JSON)
	}
	if b.topic != alerttopic.Health {
		return b
	}
	var alert struct {
		Data struct {
			Health event.Health `json:"cluster_health"`
		}
	}
	if json.Unmarshal([]byte(row.JSON), &alert) == nil {
		h := &alert.Data.Health
		b.health = &healthEvent{h.State, h.Condition, h.Node, h.Since, row.Time, row.Description}
	}
	return b
}

// briefKey identifies an alert. Its time tells it from one that a lost disk had at the same place.
type briefKey struct {
	node         string
	day, number  int32
	offset, time int64
	agent        uint32
}

func briefKeyOf(row *Row) briefKey {
	at := row.Position
	return briefKey{at.node(), int32(at.Day), int32(at.Number), at.Offset, row.Time.UnixMilli(), uint32(row.Agent)}
}

// briefCache remembers briefs. Its zero value is ready, and it is safe for concurrent use.
type briefCache struct {
	mu     sync.Mutex
	briefs map[briefKey]*brief
}

func (c *briefCache) get(row *Row) *brief {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.briefs[briefKeyOf(row)]
}

func (c *briefCache) put(row *Row, b *brief) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.briefs == nil || len(c.briefs) == maxCachedBriefs {
		c.briefs = map[briefKey]*brief{}
	}
	c.briefs[briefKeyOf(row)] = b
}

func (g *countedGroup) noteLatest(name []byte, block *memberBlock) {
	g.latestBlock = block
	if g.name != string(name) {
		g.name = logging.Shorten(name, maxDescription)
	}
}

// putUrgentFirst moves the high groups to the front, and then the other parts of incidents, so that a
// limit drops them last.
func putUrgentFirst(list []rank) {
	urgency := func(r rank) int { return when(r.level >= High, 2) + when(r.key.Cut != 0, 1) }
	slices.SortStableFunc(list, func(a, b rank) int { return urgency(b) - urgency(a) })
}

// foldGroups returns the node's groups with their content. The scan must have ended.
func (j *job) foldGroups(ctx context.Context) nodeGroups {
	t := j.tally
	t.mu.Lock()
	out := t.groups.report(t.request, nil, nil)
	counted := t.groups.groups
	t.groups.groups, t.groups.ofAgents, t.groups.ofRows = nil, nil, nil
	t.groups.spans = 4 * len(out.List) // for tally.weight
	t.mu.Unlock()

	r := briefReader{job: j, counted: counted, blocks: map[*memberBlock]bool{}, found: map[briefKey]*brief{}}
	r.readGroups(ctx, out.List)
	// A wider span would also cover a lost file that returns.
	hasAllFiles := len(t.Lost) == 0 && len(j.scan.all()) == 0 && len(j.deleted.all()) == 0
	mayWiden := hasAllFiles && len(j.misdated) == 0 && j.bucket == nil
	latest := make([]*Row, 0, len(out.List))
	for i := range out.List {
		g := &out.List[i].Group
		g.Bars = [GroupBars]int{}
		r.fill(g)
		if !r.mayBeListed(g) { // it only counts, so it needs no ticket
			g.Seen.Spans = nil
		}
		if mayWiden {
			g.Seen.Spans = widen(g.Seen.Spans, max(maxFoldedSpans/len(out.List), 1))
		}
		t.groups.cuts.exclude(g.key(), &g.Seen)
		latest = append(latest, &g.Latest)
	}
	if len(j.scan.filter.members) > 0 { // a ticket needs the groups that its query names
		j.store.addGroups(ctx, &j.scan.problems, latest)
	}
	return out
}

// widen merges the oldest of one node's spans, until at most limit are left. The newest come first.
func widen(spans []inbox.Span, limit int) []inbox.Span {
	if len(spans) <= limit {
		return spans
	}
	last := &spans[limit-1]
	for _, s := range spans[limit:] {
		last.Extend(&inbox.Alert{File: s.From, Time: s.First})
		last.Extend(&inbox.Alert{File: s.To, Offset: s.End, Time: s.Last})
	}
	return spans[:limit]
}

// briefReader gets the briefs for one search, within its limits.
type briefReader struct {
	*job
	counted map[groupKey]*countedGroup

	pending []*Row
	lines   int
	blocks  map[*memberBlock]bool // the packed ones
	found   map[briefKey]*brief
	ofRule  map[int]*brief
	levels  map[int]int // the highest of each rule
}

// readGroups reads one line of each rule, then the urgent groups, and then the rules with the fewest alerts.
func (r *briefReader) readGroups(ctx context.Context, list []nodeGroup) {
	r.ofRule = map[int]*brief{}
	r.levels = map[int]int{}
	examples := map[int]*Row{}
	for i := range list {
		r.levels[list[i].Rule] = max(r.levels[list[i].Rule], list[i].Level)
		if g := &list[i]; examples[g.Rule] == nil {
			examples[g.Rule] = &g.Latest
			r.want(&g.Latest, nil)
		}
	}
	r.read(ctx)
	for rule, row := range examples {
		r.ofRule[rule] = cmp.Or(r.found[briefKeyOf(row)], new(brief))
	}

	var urgent, others []*Group
	for i := range list {
		switch g := &list[i].Group; {
		case g.Cut != 0 || g.Level >= High || r.ofRule[g.Rule].topic == alerttopic.Health:
			urgent = append(urgent, g)
			r.want(&g.Latest, r.counted[g.key()].latestBlock)
		case r.mayBeListed(g) && !isFirstScanRule(g.Rule):
			others = append(others, g)
		}
	}
	isNoise := func(g *Group) int { return when(r.ofRule[g.Rule].topic.IsNoise(), 1) }
	alerts := r.tally.groups.rules
	rarestFirst := func(a, b *Group) int {
		return cmp.Or(isNoise(a)-isNoise(b), alerts[a.Rule]-alerts[b.Rule], a.Rule-b.Rule)
	}
	slices.SortStableFunc(urgent, rarestFirst)
	slices.SortStableFunc(others, rarestFirst)
	for _, g := range slices.Concat(urgent, others) {
		for _, m := range r.counted[g.key()].members {
			if r.ofRule[g.Rule].topic == alerttopic.Health { // an unread end would leave its problem open
				m.block = &memberBlock{start: m.block.start}
			}
			r.want(new(m.row(g.Agent)), m.block)
		}
	}
	r.read(ctx)
}

// mayBeListed reports whether a group can be in a row of Fold.Level or above.
func (r *briefReader) mayBeListed(g *Group) bool {
	sharesRow := r.tally.Fold.Level < High && r.ofRule[g.Rule].topic != alerttopic.Other
	return g.Cut != 0 || r.levels[g.Rule] >= r.tally.Fold.Level || sharesRow
}

// want notes that a line is needed, if the limits allow that. A line without a block is exempt from them.
func (r *briefReader) want(row *Row, block *memberBlock) {
	key := briefKeyOf(row)
	if _, isWanted := r.found[key]; isWanted {
		return
	}
	if b := r.store.briefs.get(row); b != nil {
		r.found[key] = b
		return
	}
	needsBlock := block != nil && block.isPacked && !r.blocks[block]
	exceedsLines := block != nil && r.lines >= maxBriefLines
	exceedsBlocks := needsBlock && len(r.blocks) >= maxBriefBlocks
	if exceedsLines || exceedsBlocks {
		return
	}
	if needsBlock {
		r.blocks[block] = true
	}
	r.lines++
	r.found[key] = nil
	r.pending = append(r.pending, new(*row))
}

func (r *briefReader) read(ctx context.Context) {
	if len(r.pending) == 0 {
		return
	}
	isPatient := r.bucket != nil || len(r.ofRule) == 0 // a file without an index is inflated again only for the examples
	for _, row := range r.readRows(ctx, r.pending, isPatient) {
		b := briefOf(row)
		r.found[briefKeyOf(row)] = b
		r.store.briefs.put(row, b)
	}
	r.pending = nil
}

// fill gives a group its content, and completes its latest row.
func (r *briefReader) fill(g *Group) {
	example := r.ofRule[g.Rule]
	c := &content{Topic: example.topic, IsAttack: example.isAttack, IsLogin: example.isLogin, Texts: map[string]int{}}
	g.Content = c
	g.Latest.Author = example.author
	c.IsFixed = example.description != "" && r.store.cfg.Description(g.Rule) == example.description
	add := func(b *brief) {
		if b == nil {
			return
		}
		if b.description != "" && (len(c.Texts) < maxGroupTexts || c.Texts[b.description] > 0) {
			c.Texts[b.description]++
		}
		if g.Cut != 0 || g.Level >= High {
			c.addParties(b.parties)
		}
		if b.health != nil {
			c.Health = append(c.Health, *b.health)
		}
	}
	latest := r.found[briefKeyOf(&g.Latest)]
	add(latest)
	if latest != nil {
		g.Latest.Description = latest.description
		g.Latest.Hint = latest.hint
	}
	if !r.mayBeListed(g) && c.Topic != alerttopic.Health {
		return
	}
	for _, m := range r.counted[g.key()].members {
		if row := m.row(g.Agent); row.Position != g.Latest.Position {
			add(r.found[briefKeyOf(&row)])
		}
	}
}
