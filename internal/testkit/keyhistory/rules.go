package keyhistory

import (
	"slices"
	"strings"
)

// checkAnswer checks the answer to one registration.
func (c *checker) checkAnswer(r *Registration) {
	switch r.Outcome {
	case Done:
		if r.Entry.Name != r.Name || !isNumber(r.Entry.ID) || plainAddress(r.Entry.Address) != r.Address {
			c.report(Wrong, "%s (%s) got %s %s %s", r.Name, r.Address, r.Entry.ID, r.Entry.Name, r.Entry.Address)
		}
		c.checkKeyKept(r)
	case Refused:
		c.checkRefusal(r)
	case Unknown:
	}
}

// checkKeyKept checks that an agent that received a key still has it, unless a removal
// or a replacement explains the loss.
func (c *checker) checkKeyKept(r *Registration) {
	if e, ok := c.liveByID[r.Entry.ID]; ok && e.Name == r.Entry.Name && e.Key == r.Entry.Key {
		return
	}
	removal := c.removal(r)
	replacement := c.replacement(r)
	if removal == nil && replacement == nil {
		c.report(Lost, "%s (%s), answered by %q at %d; %d others asked for the name", r.Entry.ID, r.Name, r.Node, r.End, len(c.byName[r.Name])-1)
		return
	}
	if _, ok := c.removedByID[r.Entry.ID]; c.KeepsRemoved && !ok && !c.mayBePurged(r, removal) {
		c.report(LineGone, "%s (%s)", r.Entry.ID, r.Name)
	}
}

func (c *checker) mayBePurged(r *Registration, removal *Removal) bool {
	return removal != nil && slices.ContainsFunc(c.removalsByID[r.Entry.ID], func(o *Removal) bool { return o.Purge })
}

// removal returns a removal that may have removed r's agent, or nil.
func (c *checker) removal(r *Registration) *Removal {
	for _, o := range c.removalsByID[r.Entry.ID] {
		if o.Outcome != Refused {
			return o
		}
	}
	return nil
}

// rivals returns the other registrations that asked for the same name or address as r.
func (c *checker) rivals(r *Registration) (rivals []*Registration) {
	for _, o := range c.byName[r.Name] {
		if o != r {
			rivals = append(rivals, o)
		}
	}
	for _, o := range c.byAddress[r.Address] {
		if o.Name != r.Name {
			rivals = append(rivals, o)
		}
	}
	return rivals
}

// mayHaveRegistered reports whether the master may have created a key for r. That is
// possible even if a worker refused r as a duplicate: the worker may have retried after
// a lost or late answer, and the refusal covers only its last attempt.
func (c *checker) mayHaveRegistered(r *Registration) bool {
	if r.Outcome != Refused {
		return true
	}
	return r.isDuplicate() && r.Node != c.Master && (c.disturbed(r.Node, r.Span) || r.Over.Sub(r.Began) > c.Grace)
}

func (r *Registration) isDuplicate() bool { return strings.HasPrefix(r.Text, "Duplicate ") }

// disturbed reports whether the given node or the master was down during s. An empty
// node name matches any node.
func (c *checker) disturbed(node string, s Span) bool {
	return slices.ContainsFunc(c.disturbances, func(d *Disturbance) bool {
		return (d.Node == node || d.Node == c.Master || node == "") && d.overlaps(s)
	})
}

// replacement returns a registration that may have replaced r's agent, or nil.
func (c *checker) replacement(r *Registration) *Registration {
	for _, o := range c.rivals(r) {
		if o.Entry == r.Entry && o.Outcome == Done || !c.mayHaveRegistered(o) || c.effect(o).before(r.Span) {
			continue
		}
		if o.Forced || c.unconfirmed(r, o) {
			return o
		}
	}
	return nil
}

// effect returns the span in which a registration may have taken effect.
func (c *checker) effect(r *Registration) Span {
	s := r.Span
	if r.Outcome == Unknown {
		s.End = never
	}
	return s
}

// unconfirmed reports whether registration r may still have been unconfirmed when the
// master handled the request "later". A registration is unconfirmed until the master
// learns that the agent has received its key. Until then, the master may replace the
// agent (docs/internals/extensions.md).
func (c *checker) unconfirmed(r, later *Registration) bool {
	if r.Start == 0 {
		return false // a pre-existing agent
	}
	if !r.before(later.Span) {
		return true
	}
	if r.Node != c.Master && later.Began.Sub(r.Over) < c.Grace {
		return true
	}
	return c.disturbed(r.Node, Span{Start: r.Start, End: c.effect(later).End})
}

// checkRefusal checks that a "Duplicate" refusal was justified: another agent must have
// registered the same name or address. Other kinds of refusal aren't checked here.
func (c *checker) checkRefusal(r *Registration) {
	if !r.isDuplicate() {
		return
	}
	own := c.mayHaveRegistered(r)
	for _, o := range c.rivals(r) {
		switch {
		case !c.mayHaveRegistered(o) || o.Start > r.End || c.goneBefore(o, r):
		case o.Outcome != Done && o.Agent == r.Agent && !o.Broken:
			own = true
		default:
			return
		}
	}
	switch {
	case !own:
		c.report(NoReason, "%s (agent %s) at %q: %s", r.Name, r.Agent, r.Node, r.Text)
	case !c.crowded(r):
		c.report(ShutOut, "%s (agent %s) at %q: %s", r.Name, r.Agent, r.Node, r.Text)
	}
}

// maxWaiters is how many requests for the same name or address may wait at the master until
// an earlier request's key is confirmed as delivered. The master refuses further requests
// (docs/internals/extensions.md).
const maxWaiters = 2

// crowded reports whether at least maxWaiters rival requests from other agents
// overlapped with r. The master may then have refused r instead of letting it wait.
func (c *checker) crowded(r *Registration) bool {
	waiters := 0
	for _, o := range c.rivals(r) {
		if o.Agent != r.Agent && o.overlaps(r.Span) {
			waiters++
		}
	}
	return waiters >= maxWaiters
}

// goneBefore reports whether o's agent was certainly removed before r began.
func (c *checker) goneBefore(o, r *Registration) bool {
	return o.Outcome == Done && slices.ContainsFunc(c.removalsByID[o.Entry.ID], func(m *Removal) bool {
		return m.Outcome == Done && m.before(r.Span)
	})
}

// checkLines checks that every line of client.keys stems from a recorded request. One
// request can leave several lines, because a worker may send it to the master several
// times. If the last attempt got a key, the lines from earlier attempts must be marked
// as removed.
func (c *checker) checkLines() {
	asked := func(e Entry, live bool) bool {
		return slices.ContainsFunc(c.byName[e.Name], func(r *Registration) bool {
			switch {
			case r.Outcome == Done && r.Entry.ID == e.ID:
				return true
			case r.Outcome != Done && c.mayHaveRegistered(r) || !live && r.Node != c.Master:
				return r.Address == plainAddress(e.Address)
			}
			return false
		})
	}
	for _, e := range c.live {
		if !asked(e, true) {
			c.report(NotAsked, "%s %s %s", e.ID, e.Name, e.Address)
		}
	}
	for _, e := range c.removed {
		if !asked(e, false) {
			c.report(NotAsked, "%s %s %s, removed", e.ID, e.Name, e.Address)
		}
	}
}

// checkRemovals checks that removed agents are gone and that each was removed only
// once.
func (c *checker) checkRemovals() {
	for id, all := range c.removalsByID {
		done := 0
		for _, r := range all {
			if r.Outcome == Done {
				done++
			}
		}
		if _, ok := c.liveByID[id]; ok && done > 0 {
			c.report(NotRemoved, "%s", id)
		}
		if done > 1 {
			c.report(RemovedTwice, "%s", id)
		}
	}
}

// checkRows compares a node's database with the master's client.keys.
func (c *checker) checkRows(n Final) {
	if n.Rows == nil {
		return
	}
	rows := map[int]Entry{}
	for _, e := range n.Rows {
		rows[number(e.ID)] = e
	}
	for _, e := range c.live {
		row, ok := rows[number(e.ID)]
		delete(rows, number(e.ID))
		switch {
		case !ok:
			c.report(Row, "%s has no row of %s (%s)", n.Node, e.ID, e.Name)
		case row.Name != e.Name || row.Key != e.Key || plainAddress(row.Address) != plainAddress(e.Address):
			c.report(Row, "%s has %s as %s %s (same key: %t), client.keys as %s %s",
				n.Node, e.ID, row.Name, row.Address, row.Key == e.Key, e.Name, e.Address)
		}
	}
	for id, row := range rows {
		c.report(Row, "%s has a row of %03d (%s), which has no key", n.Node, id, row.Name)
	}
}
