package alertsearch

import (
	"context"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// An id may have passed from one agent to another. Permissions and groups are those of its present
// holder, so they don't cover the alerts of a former one.

// maxFormerHolders keeps a query below the indexer's limit of 1,024 clauses.
const maxFormerHolders = 100

// formersNote tells users that a search has left out such alerts. They need to know,
// because a node can't tell a former holder from a rename that it hasn't seen.
const formersNote = "Some alerts of this period have an agent’s id but another name: " +
	"the agent was renamed, or another agent had its id. " +
	"They match no group, and only users who may read all agents see them."

// bucketFormersNote replaces formersNote for the bucket. It is unconditional, because
// finding such alerts would fetch the index of the whole period.
const bucketFormersNote = "If alerts in the bucket have an agent’s id but another name, they match no group, " +
	"and only users who may read all agents see them."

// isFormer reports whether an alert is from a former holder of its agent's id.
func (s *Store) isFormer(id agent.ID, name string) bool {
	return s.cfg.IsFormer(id, agent.HashName(name))
}

// isFromFormer is like Store.isFormer, for a row of the current block.
func (s *scanner) isFromFormer(row int) bool {
	source := s.block.Source(row)
	for source >= len(s.formers) {
		s.formers = append(s.formers, alertquery.Maybe)
	}
	if s.formers[source] == alertquery.Maybe {
		isFormer := s.isFormer(s.block.Agent(source), string(s.block.Name(source)))
		s.formers[source] = alertquery.Known(isFormer)
	}
	return s.formers[source] == alertquery.Yes
}

// seeksFormers reports whether f can leave out alerts of former holders, and hasn't met one yet.
func (f *filter) seeksFormers() bool {
	return (f.visible != nil || len(f.members) > 0) && !f.isForBucket && !f.hasFormers.Load()
}

// isSelected reports whether a limited user may read an id. For other users, it reports whether
// the id is in a group that the query names.
func (s *scanner) isSelected(id agent.ID) bool {
	if s.visible != nil {
		return s.isVisible.has(id)
	}
	return s.isMember.has(id)
}

// isInNamedGroup reports whether an id is in a group that the query names.
func (f *filter) isInNamedGroup(id agent.ID) bool {
	for _, isMember := range f.members {
		if isMember == nil || isMember(id) {
			return true
		}
	}
	return false
}

// noteFormers sets hasFormers from the current block. It ignores the query's conditions, because
// the note would otherwise reveal the content of hidden alerts.
func (s *scanner) noteFormers() {
	if !s.seeksFormers() {
		return
	}
	b := s.block
	first, last := s.period()
	for row := range b.Rows() {
		isInPeriod := b.Kind(row) != alertindex.Damaged && first <= b.Time(row) && b.Time(row) <= last
		if isInPeriod && s.isSelected(b.Agent(b.Source(row))) && s.isFromFormer(row) {
			s.hasFormers.Store(true)
			return
		}
	}
}

// findOlderFormers sets hasFormers from the blocks that the scan has skipped once its page was
// full. Only the first page does so, or an export would read the index once for each page.
func (j *job) findOlderFormers(ctx context.Context) {
	f := j.scan.filter
	first, _ := f.period()
	floor := j.scan.floor.Load()
	isFirstPage := j.tally.cursor == nil
	if floor == first || !isFirstPage || !f.seeksFormers() {
		return
	}
	older := &filter{
		dir:      f.dir,
		query:    &alertquery.Expr{Op: alertquery.Or},
		since:    f.since,
		until:    time.UnixMilli(floor),
		visible:  f.visible,
		members:  f.members,
		isFormer: f.isFormer,
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	rest := j.store.newScan(older, func(*scanner) error { return nil })
	rest.files = j.scan.files // a new file may hold a late alert
	rest.wait = func(ctx context.Context) {
		if older.hasFormers.Load() {
			cancel()
		}
		j.waitWhilePaused(ctx)
	}
	rest.run(ctx)
	f.hasFormers.Store(older.hasFormers.Load())
}

// withoutFormers returns a clause for the documents of some ids, except those of their former holders.
func (s *indexerSearch) withoutFormers(ids []string) object {
	selected := oneOf(alertquery.AgentID, ids, agent.Manager.String())
	var clauses []object
	var surplus []string
	for _, id := range ids {
		switch names := s.formers[id]; {
		case len(names) == 0:
		case len(clauses) < maxFormerHolders:
			clauses = append(clauses, allOf(term(alertquery.AgentID, id), oneOf(alertquery.AgentName, names, "")))
		default:
			surplus = append(surplus, id)
		}
	}
	if len(surplus) > 0 {
		s.report("The indexer’s alerts of %d agents are left out, because other agents had their ids in this period. "+
			"Choose a shorter one.", len(surplus))
		clauses = append(clauses, oneOf(alertquery.AgentID, surplus, ""))
	}
	if len(clauses) == 0 {
		return selected
	}
	s.hasFormers = true
	return allOf(selected, not(anyOf(clauses...)))
}

// noteHolder adds the agent of some documents to s.formers, unless it still has its id.
func (s *indexerSearch) noteHolder(idText, name string) {
	if id, err := agent.ParseID(idText); err == nil && s.Store.isFormer(id, name) {
		s.formers[idText] = append(s.formers[idText], name)
	}
}
