package alertsearch

import (
	"context"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// This file finds the alerts that a search leaves out because the node doesn't know their agent's groups.

// formersNote is about alerts that may be from a former holder of an id. Users need to know,
// because a node can't tell a former holder from a rename that it hasn't seen.
const formersNote = "Some alerts of this period have an agent’s id but another name: " +
	"the agent was renamed, or another agent had its id. " +
	"They match no group, and only users who may read all agents see them."

const forgottenNote = "Some alerts of this period are from removed agents whose groups aren’t known, " +
	"as after a removal by Testudo 0.4. They match no group. A user who may read all agents finds them by the agent’s name."

// bucketFormersNote replaces both notes for the bucket. It is unconditional, because
// finding such alerts would fetch the index of the whole period.
const bucketFormersNote = "If alerts in the bucket have an agent’s id but another name, or are from a removed agent " +
	"whose groups aren’t known, they match no group, and only users who may read all agents see them."

// doubts is a set of reasons why a period has alerts with unknown groups.
type doubts uint32

const (
	formerHolder doubts = 1 << iota
	forgottenAgent
)

// doubtFlags is the wire format of doubts. The flags don't depend on whether the alerts match the query.
type doubtFlags struct {
	HasFormers   bool `json:"has_formers,omitempty"`
	HasForgotten bool `json:"has_forgotten,omitempty"`
}

func (d doubts) flags() doubtFlags {
	return doubtFlags{HasFormers: d&formerHolder != 0, HasForgotten: d&forgottenAgent != 0}
}

func (f doubtFlags) notes() (notes []string) {
	if f.HasFormers {
		notes = append(notes, formersNote)
	}
	if f.HasForgotten {
		notes = append(notes, forgottenNote)
	}
	return notes
}

func (f *filter) foundDoubts() doubts { return doubts(f.doubts.Load()) }

// seeksDoubts reports whether the scan must still look for alerts with unknown groups.
func (f *filter) seeksDoubts() bool {
	usesGroups := f.visible != nil || len(f.members) > 0
	hasFoundAll := f.foundDoubts() == formerHolder|forgottenAgent
	return usesGroups && !f.isForBucket && !hasFoundAll
}

// doubtsAbout returns why f may be wrong about the alerts with an id and a name.
func (f *filter) doubtsAbout(id agent.ID, name agent.NameHash) doubts {
	cfg := &f.store.cfg
	_, isRemoved := cfg.Removed.LastGroups(id, name)
	switch {
	case isRemoved: // its groups are known
	case cfg.IsFormer(id, name) && f.selectsHolder(id):
		return formerHolder
	case cfg.Removed.IsForgotten(id) && f.needsGroupsOf(id, name):
		return forgottenAgent
	}
	return 0
}

// needsGroupsOf reports whether an agent's groups could change the answer: the query names a group, or
// the user may not read the agent without them.
func (f *filter) needsGroupsOf(id agent.ID, name agent.NameHash) bool {
	return len(f.members) > 0 || f.visible != nil && !f.visible(id, name)
}

// selectsHolder reports whether a limited user may read the latest holder of an id. For other users,
// it reports whether that agent is in a group that the query names.
func (f *filter) selectsHolder(id agent.ID) bool {
	if f.visible != nil {
		return f.visible(id, 0)
	}
	for _, isMember := range f.members {
		if isMember == nil || isMember(id, 0) {
			return true
		}
	}
	return false
}

// noteDoubts adds the doubts about the current block to the filter. It ignores the query's conditions,
// because a note would otherwise reveal the content of hidden alerts.
func (s *scanner) noteDoubts() {
	if !s.seeksDoubts() {
		return
	}
	b := s.block
	for source := range b.Sources() {
		news := s.knownDoubts.get(b, source, s.doubtsAbout) &^ s.foundDoubts()
		if news != 0 && s.hasRowOf(source) {
			s.doubts.Or(uint32(news))
		}
	}
}

// hasRowOf reports whether a source of the current block has an alert in the period.
func (s *scanner) hasRowOf(source int) bool {
	b := s.block
	first, last := s.period()
	for row := range b.Rows() {
		if b.Source(row) != source || b.Kind(row) == alertindex.Damaged {
			continue
		}
		if t := b.Time(row); first <= t && t <= last {
			return true
		}
	}
	return false
}

// findOlderDoubts adds the doubts about the blocks that the scan has skipped once its page was
// full. Only the first page does so, or an export would read the index once for each page.
func (j *job) findOlderDoubts(ctx context.Context) {
	f := j.scan.filter
	first, _ := f.period()
	floor := j.scan.floor.Load()
	isFirstPage := j.tally.cursor == nil
	if floor == first || !isFirstPage || !f.seeksDoubts() {
		return
	}
	older := &filter{
		dir:     f.dir,
		query:   &alertquery.Expr{Op: alertquery.Or},
		since:   f.since,
		until:   time.UnixMilli(floor),
		visible: f.visible,
		members: f.members,
		store:   f.store,
	}
	rest := j.store.newScan(older, func(*scanner) error { return nil })
	rest.files = j.scan.files // a new file may hold a late alert
	rest.wait = j.waitWhilePaused
	rest.run(ctx)
	f.doubts.Or(older.doubts.Load())
}
