package alertsearch

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"testudo/internal/analysis/alerts/alerttopic"
	"testudo/internal/api/functions/inbox"
)

// This file folds groups into the rows of the inbox (docs/reference/inbox.md#rows).

// piece is a group, or the part of one that is in a row. Its Content isn't nil.
type piece struct {
	Group
	listed int // Count without the settled alerts
	title  string
}

func (p *piece) hostName() string { return cmp.Or(p.Latest.AgentName, p.Host, p.Agent.String()) }

// pieceOf returns a piece with a copy of g, because other requests may share g.
func pieceOf(g *Group) *piece {
	p := &piece{Group: *g, listed: g.Count}
	if p.Content == nil { // it is from the indexer or from Testudo 0.4
		p.Content = new(content)
		if g.Latest.Description != "" {
			p.Content.Texts = map[string]int{g.Latest.Description: 1}
		}
		if g.Latest.Description != "" && g.Caption.Description == g.Latest.Description {
			p.Content.Texts[g.Latest.Description] = g.Count
		}
	}
	return p
}

// joined merges the pieces of the same group.
func joined(pieces []*piece) (out []*piece) {
	byGroup := map[inbox.Key]*piece{}
	for _, p := range pieces {
		sum := byGroup[p.key().inInbox()]
		if sum == nil {
			byGroup[p.key().inInbox()] = p
			out = append(out, p)
			continue
		}
		uncovered := sum.Seen.uncovered + p.Seen.uncovered
		sum.add(&p.Group)
		sum.Seen.uncovered = uncovered
		sum.listed += p.listed
	}
	return out
}

// rowBuilder makes the rows of one list. It knows what all pieces of that list have in common.
type rowBuilder struct {
	hosts  map[int]int            // the number of hosts of each rule
	alerts map[int]int            // the number of alerts of each rule
	texts  map[int]map[string]int // the descriptions of each rule, with the number of pieces that have them
}

func newRowBuilder(pieces []*piece) *rowBuilder {
	rb := &rowBuilder{hosts: map[int]int{}, alerts: map[int]int{}, texts: map[int]map[string]int{}}
	isCounted := map[inbox.Key]bool{}
	for _, p := range pieces {
		if key := p.key().inInbox(); !isCounted[key] {
			isCounted[key] = true
			rb.hosts[p.Rule]++
		}
		rb.alerts[p.Rule] += p.listed
		if rb.texts[p.Rule] == nil {
			rb.texts[p.Rule] = map[string]int{}
		}
		for text := range p.Content.Texts {
			rb.texts[p.Rule][text]++
		}
	}
	return rb
}

// isRoutine reports whether a piece's rule fires on many hosts, or is below High and in a family such as guessing.
func (rb *rowBuilder) isRoutine(p *piece) bool {
	return rb.hosts[p.Rule] > fewHosts || p.Level < High && p.Content.Topic != alerttopic.Other
}

// standsOut reports whether a piece isn't routine, or has a description that no other piece has.
func (rb *rowBuilder) standsOut(p *piece) bool {
	if p.Content.Topic.IsNoise() {
		return false
	}
	for text := range p.Content.Texts {
		if rb.texts[p.Rule][text] == 1 {
			return true
		}
	}
	return !rb.isRoutine(p)
}

// foldRows turns the groups of a search into rows. cuts are those of the search.
func foldRows(groups []Group, cuts []cut, fold Fold, omitsSettled bool) *Folded {
	out := new(Folded)
	pieces := make([]*piece, len(groups))
	for i := range groups {
		pieces[i] = pieceOf(&groups[i])
	}
	slices.SortFunc(pieces, func(a, b *piece) int { return compareKeys(a.key(), b.key()) })
	if omitsSettled {
		pieces, out.Settled = settle(pieces)
	}
	rb := newRowBuilder(pieces)
	incidents, rest := rb.incidentsIn(pieces, cuts)
	rows := make([]InboxRow, 0, len(incidents))
	for _, steps := range incidents {
		rows = append(rows, rb.incidentRow(steps))
	}
	rows = append(rows, rb.ruleRows(rest)...)
	rb.sort(rows)
	markWholeGroups(rows)
	out.Total = len(rows)
	for i := range rows {
		switch row := &rows[i]; {
		case row.Level < fold.Level:
		case row.IsHigh() || len(out.Rows) < fold.Rows:
			out.Rows = append(out.Rows, *row)
		default:
			out.More = true
		}
		out.High += when(rows[i].IsHigh(), 1)
		out.Alerts += rows[i].Count
	}
	return out
}

func markWholeGroups(rows []InboxRow) {
	places := map[inbox.Key]int{}
	for i := range rows {
		for _, p := range rows[i].pieces {
			places[p.key().inInbox()]++
		}
	}
	for i := range rows {
		p := rows[i].pieces[0]
		rows[i].IsGroup = len(rows[i].pieces) == 1 && places[p.key().inInbox()] == 1 && p.listed == p.Count
	}
}

func rulesOf(pieces []*piece) (rules []int) {
	for _, p := range pieces {
		rules = append(rules, p.Rule)
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}

// newRow sums up some pieces, each of which becomes a step. The caller sets Key and Title.
func (rb *rowBuilder) newRow(kind RowKind, pieces []*piece) InboxRow {
	r := InboxRow{Kind: kind, pieces: pieces, Rules: rulesOf(pieces), First: pieces[0].First, Lead: pieces[0].Latest}
	alerts := map[string]int{}
	for _, p := range pieces {
		p.title = rb.titleOf(p)
		r.Steps = append(r.Steps, Step{p.Rule, p.Agent, p.hostName(), p.Level, p.title, p.listed, p.First, p.Last, p.Latest})
		r.Level = max(r.Level, p.Level)
		r.Count += p.listed
		if p.First.Before(r.First) {
			r.First = p.First
		}
		if p.Last.After(r.Last) {
			r.Last = p.Last
		}
		if alerts[p.hostName()] == 0 {
			r.Hosts = append(r.Hosts, p.hostName())
		}
		alerts[p.hostName()] += p.listed
	}
	if kind != IncidentRow {
		slices.SortStableFunc(r.Hosts, func(a, b string) int { return alerts[b] - alerts[a] })
	}
	r.setParties()
	return r
}

// setParties sets the addresses and accounts of the high alerts. An incident also gets the accounts of its other
// steps, except those that bots have tried.
func (r *InboxRow) setParties() {
	var all content
	for _, p := range r.pieces {
		if p.Level >= High {
			all.addParties(p.Content.Parties)
		}
	}
	isAddress := func(p party) bool { return !p.IsAccount }
	for _, p := range r.pieces {
		if r.Kind == IncidentRow && !p.Content.Topic.IsNoise() {
			all.addParties(slices.DeleteFunc(slices.Clone(p.Content.Parties), isAddress))
		}
	}
	for _, p := range all.Parties {
		if p.IsAccount {
			r.Accounts = append(r.Accounts, p.Name)
		} else {
			r.Addresses = append(r.Addresses, p.Name)
		}
	}
}

// ruleRows returns a row for each rule, or for each topic that has several rules.
func (rb *rowBuilder) ruleRows(pieces []*piece) (rows []InboxRow) {
	byRule := map[int][]*piece{}
	for _, p := range pieces {
		byRule[p.Rule] = append(byRule[p.Rule], p)
	}
	byKey := map[string][]*piece{}
	for _, rule := range slices.Sorted(maps.Keys(byRule)) {
		own := byRule[rule]
		key := "rule-" + strconv.Itoa(rule)
		topic := topicIn(own)
		if topicTitles[topic] != "" && !slices.ContainsFunc(own, func(p *piece) bool { return p.Level >= High }) {
			key = "topic-" + string(topic)
		}
		byKey[key] = append(byKey[key], own...)
	}
	for key, own := range byKey {
		slices.SortStableFunc(own, func(a, b *piece) int { return b.Last.Compare(a.Last) })
		r := rb.newRow(RuleRow, own)
		r.Key = key
		if len(r.Rules) > 1 {
			r.Kind = TopicRow
			r.Title = topicTitles[topicIn(own)]
		} else {
			r.Key = "rule-" + strconv.Itoa(r.Rules[0])
			r.Title = rb.titleOf(own...)
		}
		r.Outlier, r.Unread = outliersIn(own)
		rows = append(rows, r)
	}
	return rows
}

// topicIn returns the topic of pieces that share one. A piece without content doesn't know it.
func topicIn(pieces []*piece) alerttopic.Topic {
	for _, p := range pieces {
		if p.Content.Topic != alerttopic.Other {
			return p.Content.Topic
		}
	}
	return alerttopic.Other
}
