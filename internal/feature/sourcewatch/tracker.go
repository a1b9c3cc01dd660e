package sourcewatch

import (
	"encoding/json"
	"slices"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
)

const (
	// maxAlerts and maxSaves bound the work of one round. The rest follows in later rounds.
	maxAlerts = 100
	maxSaves  = 5000
	// Saving many records rewrites the whole table. So the time between two saves of their progress
	// grows with each saveStep records.
	saveStep = 5000
	// maxKeepAliveAge is the age of a keep-alive beyond which an agent itself counts as silent.
	maxKeepAliveAge = 3 * time.Minute
	// orphanTime is how long a record outlasts its agent. A restored database may lack agents at first.
	orphanTime = 10 * time.Minute
	// successorLead is how long before a source's last line its successor may have begun.
	successorLead = 5 * time.Minute
)

// tracker holds the records of the sources, and decides which alerts are due. It does no I/O and reads no clock.
type tracker struct {
	set     config.SourceSettings
	records map[string]*record // by key
	saved   map[string]record  // the records as they are stored
	quota   source.Quota
	full    map[source.Sender]bool // the senders whose quota was exhausted in the last round
}

// openTracker returns a tracker with the stored records.
func openTracker(set config.SourceSettings, stored ledger.Records) *tracker {
	t := &tracker{
		set:     set,
		records: map[string]*record{},
		saved:   map[string]record{},
		quota:   source.Quota{},
		full:    map[source.Sender]bool{},
	}
	for id, r := range ledger.DecodeJSON[record](stored) {
		t.saved[id] = r
		t.records[id] = &r
		t.quota.Add(r.Sender()) // the limit may be too low until a restore has brought the keys back
	}
	return t
}

func (t *tracker) insert(id string, r *record, agents int) {
	if full, ok := t.quota.Take(r.Sender(), agents); ok {
		t.records[id] = r
	} else {
		t.full[full] = true
	}
}

// admit gives the new sources a record, and judges how well all sources are understood. agents is
// the number of enrolled agents.
func (t *tracker) admit(c *snapshot, agents int, now time.Time) {
	clear(t.full)
	totals := c.poolTotals()
	accepted := t.acceptedFolds()
	for id, s := range c.sources {
		fold, isFolded := s.Fold()
		isExempt := s.HasAgent() && s.IsContainer() // no verdict applies to an agent's containers
		if t.records[id] == nil && !isExempt {
			r := &record{Source: s.Source, Wider: s.Wider, Node: s.latest, First: now, Last: s.Last}
			r.IsFoldAccepted = isFolded && accepted[fold]
			wider := t.records[s.Wider]
			r.IsAccepted = r.IsFoldAccepted || wider != nil && wider.IsAccepted
			t.insert(id, r, agents)
		}
		if r := t.records[id]; r != nil && s.idle < day {
			r.judge(s.Row, totals[poolOf(s.Source)])
		}
	}
}

// round is the input of tracker.update.
type round struct {
	*snapshot
	now    time.Time
	clock  *trustedtime.Clock             // may be nil
	step   time.Duration                  // since the previous round
	agents map[agent.ID]agentapi.Presence // the existing agents that have records; nil if they are unknown
	submit func(event.Health) error
}

// update submits the events that are due. A record's silence begins or ends only if its event was submitted.
func (t *tracker) update(in round) error {
	var overdue []string
	for id, r := range t.records {
		r.orphaned += in.step
		if !in.isRemoved(r) && !in.hasLostItsNode(r) {
			r.orphaned = 0
		}
		s := in.sources[id]
		hasSent := s != nil && (s.Last.After(r.Last) || s.idle < in.step)
		switch {
		case hasSent:
			if r.IsSilent {
				ended := r.event(event.HealthEnded, "The source sends again: "+r.Title())
				if err := in.submit(ended); err != nil {
					return err
				}
			}
			r.Node = s.latest
			r.Last = s.Last
			r.hear(in.now, in.step)
			if r.IsContainer() {
				r.Age = 0
			}
		case s == nil && (r.orphaned > orphanTime || in.isExpired(r, t.set)):
			t.quota.Release(r.Sender())
			delete(t.records, id)
		case in.wouldHear(id, r):
			r.quiet += in.step
			if t.isOverdue(in, id, r) {
				overdue = append(overdue, id)
			}
		}
		r.IsUnknown = r.IsUnknown && in.now.Sub(r.Last) < day
	}
	return t.announce(in, overdue[:min(len(overdue), maxAlerts)])
}

// isExpired reports whether a source that no node lists any more can be forgotten.
func (in round) isExpired(r *record, set config.SourceSettings) bool {
	keep := r.keepTime(set)
	return in.now.Sub(r.Last) > keep && (in.clock == nil || in.clock.Age(r.Last) > keep)
}

// isRemoved reports whether the source's agent no longer exists.
func (in round) isRemoved(r *record) bool {
	return r.HasAgent() && in.agents != nil && in.agents[r.Agent()].Name != r.AgentName
}

// hasLostItsNode reports whether the source is a log of a node that has left the cluster.
func (in round) hasLostItsNode(r *record) bool { return r.LocalTo != "" && in.nodes[r.LocalTo] == nil }

// wouldHear reports whether a line of the source would have been noticed in this round. It is false
// for an ephemeral agent, whose sources may end at any time.
func (in round) wouldHear(id string, r *record) bool {
	switch {
	case r.HasAgent():
		a := in.agents[r.Agent()]
		isAlive := a.IsActive && in.now.Sub(a.KeepAlive) < maxKeepAliveAge
		return a.Name == r.AgentName && isAlive && !a.IsEphemeral && in.wouldShow(a.Node, id, r.Source)
	case r.LocalTo == "" && in.nodes[r.Node] == nil: // its node has left the cluster
		return true
	}
	return in.wouldShow(r.Node, id, r.Source)
}

func (t *tracker) isOverdue(in round, id string, r *record) bool {
	limit := max(t.set.SilenceTime, silenceFactor*r.pause())
	if r.IsSilent || !r.isSteady(t.set) || r.quiet < limit {
		return false
	}
	return r.quiet >= doubtFactor*limit || len(in.blindNodes(id, r.Source)) == 0
}

// announce raises the alerts about overdue sources, unless other sources have replaced them.
func (t *tracker) announce(in round, overdue []string) error {
	if len(overdue) == 0 {
		return nil
	}
	families := map[source.Source][]*record{}
	narrower := map[string][]*record{} // they have taken over if a source's lines have begun to name their hosts
	for _, r := range t.records {
		family := r.family()
		families[family] = append(families[family], r)
		narrower[r.Wider] = append(narrower[r.Wider], r)
	}
	for _, id := range overdue {
		r := t.records[id]
		if next := r.successor(slices.Concat(families[r.family()], narrower[id])); next != nil {
			r.handOver(next)
			continue
		}
		blind := in.blindNodes(id, r.Source)
		if err := in.submit(r.silence(blind)); err != nil {
			return err
		}
		r.IsSilent = true
	}
	return nil
}

// unsaved returns the records that should be stored; nil stands for a deleted one.
func (t *tracker) unsaved() map[string]*record {
	changed := map[string]*record{}
	for id := range t.saved {
		if t.records[id] == nil {
			changed[id] = nil
		}
	}
	dueProgress := t.dueProgress()
	for id, r := range t.records {
		saved := t.saved[id]
		isDue := r.differs(&saved, t.set) || r.progressSince(&saved, t.set) >= dueProgress
		if r.IsSilent != saved.IsSilent || isDue && len(changed) < maxSaves {
			changed[id] = r
		}
	}
	return changed
}

// dueProgress returns the value of record.progressSince from which a record is saved. Once any record is
// due, the value is halved. Records are then saved together, and most rounds save no progress.
func (t *tracker) dueProgress() float64 {
	due := float64(1 + len(t.records)/saveStep)
	for id, r := range t.records {
		if saved := t.saved[id]; r.progressSince(&saved, t.set) >= due {
			return due / 2
		}
	}
	return due
}

// save passes changed records to commit, and puts them into the tracker if that succeeds.
func (t *tracker) save(changed map[string]*record, commit func(ledger.Records) error) error {
	if len(changed) == 0 {
		return nil
	}
	values := ledger.Records{}
	for id, r := range changed {
		values[id] = nil
		if r != nil {
			values[id], _ = json.Marshal(r) // can't fail
		}
	}
	if err := commit(values); err != nil {
		return err
	}
	for id, r := range changed {
		delete(t.saved, id)
		if r != nil {
			t.records[id] = r
			t.saved[id] = *r
		}
	}
	return nil
}

// items returns the sources of a snapshot and the remembered ones, with their states.
func (t *tracker) items(c *snapshot) map[string]source.Item {
	items := c.items()
	for id, item := range items {
		item.State = source.Unwatched
		items[id] = item
	}
	for id, r := range t.records {
		item, isCounted := items[id]
		if !isCounted {
			item = source.Item{ID: id, Source: r.Source, Node: r.Node, Last: r.Last}
		}
		item.State = r.state(t.set)
		items[id] = item
	}
	return items
}
