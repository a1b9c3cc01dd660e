package keystore

import (
	"fmt"
	"time"
)

// plan collects the changes that a batch makes to a table, before they are written.
type plan struct {
	base    *table
	fresh   *table       // the added lines
	gone    map[int]bool // indices of the lines to remove from base; true to delete, false to mark with "!"
	dropped map[int]bool // like gone, but for the lines in fresh
	highest int          // highest agent id assigned so far
	now     time.Time
}

func newPlan(base *table, highest int, now time.Time) *plan {
	return &plan{
		base: base, fresh: newTable(0), gone: map[int]bool{}, dropped: map[int]bool{},
		highest: highest, now: now.Truncate(time.Second),
	}
}

// position identifies the line of an existing agent in plan.base or plan.fresh.
type position struct {
	fresh bool
	at    int
}

func (p *plan) line(at position) *line {
	if at.fresh {
		return &p.fresh.lines[at.at]
	}
	return &p.base.lines[at.at]
}

// find looks up key in both of the plan's tables, ignoring removed lines. The function
// "of" selects the index to use: byID, byName or byAddress.
func (p *plan) find(of func(*table) *index, key string) (position, bool) {
	if at := of(p.base).find(p.base.lines, key, p.gone); at >= 0 {
		return position{false, at}, true
	}
	at := of(p.fresh).find(p.fresh.lines, key, p.dropped)
	return position{true, at}, at >= 0
}

func byID(t *table) *index      { return &t.ids }
func byName(t *table) *index    { return &t.names }
func byAddress(t *table) *index { return &t.addresses }

// drop marks a line as removed and returns a function that undoes this.
func (p *plan) drop(at position, purge bool) (undo func()) {
	list := p.gone
	if at.fresh {
		list = p.dropped
	}
	list[at.at] = purge
	return func() { delete(list, at.at) }
}

// needsRewrite reports whether the file must be rewritten instead of appended to.
func (p *plan) needsRewrite() bool { return len(p.gone) > 0 || len(p.dropped) > 0 }

// contains reports whether the plan has exactly this entry.
func (p *plan) contains(e Entry) bool {
	at, ok := p.find(byID, e.ID)
	return ok && p.line(at).entry().Same(e)
}

// remove removes the entry with the given id and returns it.
func (p *plan) remove(id string, purge bool) (Entry, error) {
	at, ok := p.find(byID, id)
	if !ok {
		return Entry{}, ErrUnknown
	}
	e := p.line(at).entry()
	p.drop(at, purge)
	return e, nil
}

// add adds the agent described by a to the plan, removing the entries that it replaces. On
// error the plan is unchanged.
func (p *plan) add(a *Addition, purge bool) (e Entry, err error) {
	var undo []func()
	defer func() {
		if err != nil {
			for _, f := range undo {
				f()
			}
		}
	}()
	for _, old := range a.Replace {
		if at, ok := p.find(byID, old.ID); ok && p.line(at).entry().Same(old) {
			undo = append(undo, p.drop(at, purge))
		}
	}
	if err := p.conflict(a); err != nil {
		return Entry{}, err
	}
	e = a.Entry
	if e.ID == "" {
		if p.highest >= maxID {
			return Entry{}, ErrNoID
		}
		e.ID = fmt.Sprintf("%03d", p.highest+1)
	}
	if e.Added.IsZero() {
		e.Added = p.now
	}
	l := newLine(e, live)
	l.undelivered = a.Undelivered
	p.fresh.add(l)
	p.highest = max(p.highest, p.fresh.highest)
	return l.entry(), nil
}

// conflict returns a *ConflictError if the addition's id, address or name is taken.
func (p *plan) conflict(a *Addition) error {
	asked := a.Requested
	if asked == "" {
		asked = a.Address
	}
	for _, c := range []struct {
		of  func(*table) *index
		key string
		err error
	}{{byID, a.ID, ErrDuplicateID}, {byAddress, asked, ErrDuplicateAddress}, {byName, a.Name, ErrDuplicateName}} {
		if at, ok := p.find(c.of, c.key); ok {
			return &ConflictError{Err: c.err, Present: p.line(at).entry()}
		}
	}
	return nil
}

// rewritten returns the table that results from the plan. The lines of removed agents
// come last, in order of removal, or are omitted if purge is true.
func (p *plan) rewritten(purge bool) *table {
	t := newTable(len(p.base.lines) + len(p.fresh.lines))
	var before, now []line // lines of removed agents: removed before this plan, and removed by it
	take := func(lines []line, gone map[int]bool) {
		for at := range lines {
			l := &lines[at]
			purged, goes := gone[at]
			switch {
			case !goes && l.kind != removed:
				t.add(*l)
			case purge || purged:
			case goes:
				now = append(now, newLine(l.entry(), removed))
			default:
				before = append(before, *l)
			}
		}
	}
	take(p.base.lines, p.gone)
	take(p.fresh.lines, p.dropped)
	for _, l := range append(before, now...) {
		t.add(l)
	}
	return t
}
