package alertsearch

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"testudo/internal/installation/agent"
)

// The index has no texts, so a node reads the lines of its first small groups to find what their
// alerts share. These limits apply to one search.
const (
	maxMembersOfRule  = 2000 // beyond this many matches, it notes no further places of a rule
	maxMembers        = 50_000
	maxComparedGroup  = 300 // alerts of one group
	maxCompared       = 500
	maxComparedBlocks = 8 // that must be inflated or fetched
)

// Caption holds the texts that are true of every alert of a group.
type Caption struct {
	Description string `json:"description"` // with "…" for the words that may differ
	Hint        string `json:"hint"`        // empty if it may differ
}

// Caption returns the caption of a group that has only this alert.
func (r *Row) Caption() Caption { return Caption{r.Description, r.Hint} }

// Common returns the caption of the alerts of both c and other.
func (c Caption) Common(other Caption) Caption {
	c.Description = commonText(c.Description, other.Description)
	if c.Hint != other.Hint {
		c.Hint = ""
	}
	return c
}

// Title names the group for people. If its descriptions may differ, it gives the latest, and says so.
func (g *Group) Title() string {
	switch latest := g.Latest.Description; {
	case latest == "" && g.Rule == 0:
		return "Event without a rule"
	case latest == "":
		return "Rule " + strconv.Itoa(g.Rule)
	case g.Count == 1 || g.Caption.Description == latest:
		return latest
	default:
		return OneOfSeveral(latest)
	}
}

// SharedText returns the words that all descriptions of the group share. If they are too few, it
// gives the latest description as an example.
func (g *Group) SharedText() string {
	switch {
	case isReadable(g.Caption.Description, g.Latest.Description):
		return g.Caption.Description
	case g.Latest.Description != "":
		return asExample(g.Latest.Description, g.Count)
	}
	return g.Title()
}

// addCaption narrows the caption to another node's part of the group, before that is counted.
func (g *Group) addCaption(other *Group) {
	caption := other.Caption
	if other.Count == 1 {
		caption = other.Latest.Caption()
	}
	if g.Count > 0 {
		caption = caption.Common(g.Caption)
	}
	g.Caption = caption
}

// member is the place of one of a group's alerts.
type member struct {
	block        *memberBlock
	offset, time int64
}

// row returns the place of the member, which is an alert of the given agent.
func (m member) row(id agent.ID) Row {
	at := m.block.start
	at.Offset = m.offset
	return Row{Node: at.node(), Position: at, Time: time.UnixMilli(m.time), Agent: id}
}

type memberBlock struct {
	start    Position
	isPacked bool // reading one line costs the whole block
}

// noteMembers notes the places of a block's matches, after add has counted them.
func (c *groupCounter) noteMembers(s *scanner, block *memberBlock) {
	ofRule, ofGroup, inAll := maxMembersOfRule, maxComparedGroup, maxMembers
	if c.isFolding {
		ofRule, ofGroup, inAll = maxFoldedOfRule, maxFoldedOfRule, maxFoldedMembers
	}
	b := s.block
	isNoted := make([]bool, b.Kinds())
	for kind := range isNoted {
		rule, _ := b.Rule(kind)
		n := c.rules[max(rule, 0)]
		isNoted[kind] = n > 0 && n <= ofRule
	}
	if c.members >= inAll || !slices.Contains(isNoted, true) {
		return
	}
	for i, row := range s.rows {
		if g := c.ofRows[i]; g.count <= ofGroup && isNoted[b.Kind(row)] {
			g.members = append(g.members, member{block, s.offset(row), b.Time(row)})
			c.members++
		}
	}
}

// takeMembers returns all alerts of the first listed groups that fit the limits. It forgets all places.
func (t *tally) takeMembers(listed []nodeGroup) map[groupKey][]*Row {
	t.mu.Lock()
	defer t.mu.Unlock()
	rows := map[groupKey][]*Row{}
	room := maxCompared
	packed := map[*memberBlock]bool{}
	for i := range listed {
		key := listed[i].key()
		g := t.groups.groups[key]
		if g == nil || g.count == 1 || g.count > room || len(g.members) != g.count {
			continue
		}
		needed := maps.Clone(packed)
		for _, m := range g.members {
			if m.block.isPacked {
				needed[m.block] = true
			}
		}
		if len(needed) > maxComparedBlocks {
			continue
		}
		packed = needed
		room -= g.count
		for _, m := range g.members {
			rows[key] = append(rows[key], new(m.row(key.Agent)))
		}
	}
	for _, g := range t.groups.groups {
		g.members = nil
	}
	return rows
}

// compareMembers returns the exact captions of some listed groups. The scan must have ended.
func (j *job) compareMembers(ctx context.Context, listed []nodeGroup) map[groupKey]Caption {
	members := j.tally.takeMembers(listed)
	if len(members) == 0 {
		return nil
	}
	isPatient := j.bucket != nil // a file without an index isn't worth inflating again
	all := slices.Concat(slices.Collect(maps.Values(members))...)
	read := j.readRows(ctx, all, isPatient)
	captions := map[groupKey]Caption{}
	for key, rows := range members {
		if slices.ContainsFunc(rows, func(row *Row) bool { return read[row.Position] == nil }) {
			continue
		}
		caption := read[rows[0].Position].Caption()
		for _, row := range rows[1:] {
			caption = caption.Common(read[row.Position].Caption())
		}
		captions[key] = caption
	}
	return captions
}

// addCaptions gives a reply's groups their captions, and its rules their labels.
func (j *job) addCaptions(r *reply) {
	var exact map[groupKey]Caption
	if r.Done {
		exact = j.captions
	}
	for i := range r.Groups.List {
		g := &r.Groups.List[i]
		if caption, ok := exact[g.key()]; ok {
			g.Caption = caption
		} else if g.Count > 1 {
			g.Caption.Description = j.store.generalise(&g.Latest)
		}
	}
	for _, top := range r.Top {
		for i := range top.Values {
			v := &top.Values[i]
			if v.example == nil {
				continue
			}
			v.Label = v.example.Description
			v.IsCommon = true
			if v.Count > 1 {
				v.setLabel(j.store.generalise(v.example), v.example.Description)
			}
		}
	}
}

// setLabel labels a rule with the words that all its alerts share, or with an example if they are too few.
func (v *nodeValue) setLabel(shared, example string) {
	v.Label = example
	v.IsCommon = isReadable(shared, example)
	if v.IsCommon {
		v.Label = shared
	}
}

// ruleLabel merges the labels that the nodes have for a rule.
type ruleLabel struct {
	text      string
	isPartial bool // a node has alerts of the rule, but has sent no label
}

func (l *ruleLabel) add(v nodeValue) {
	text := v.Label
	if !v.IsCommon {
		text = asExample(text, v.Count)
	}
	switch {
	case text == "":
		l.isPartial = l.isPartial || v.Count > 0
	case l.text == "":
		l.text = text
	default:
		l.text = commonLabel(l.text, text)
	}
}

// String returns the label, or "" if a node has sent none.
func (l *ruleLabel) String() string {
	if l.isPartial {
		return ""
	}
	return l.text
}
