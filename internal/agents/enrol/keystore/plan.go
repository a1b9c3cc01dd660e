package keystore

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"testudo/internal/installation/keytable"
)

// plan collects the changes that a batch makes to the keys, before they are written.
type plan struct {
	s       *Store
	fresh   []*line            // the added lines
	index   map[lookup][]*line // finds the added lines
	gone    map[int]*line      // the removed lines of the file, by offset
	removed []*line            // the removed lines, added ones too, in order of removal
	highest int                // highest agent id assigned so far
	now     time.Time
}

type lookup struct {
	field keytable.Field
	value string
}

// line is an agent's line in the file or in a plan.
type line struct {
	Entry
	inFile       keytable.Line // zero for an added line
	undelivered  bool
	gone, purged bool
}

// Format prints a placeholder, because the line contains a key.
func (*line) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

func (s *Store) newPlan() *plan {
	highest := max(s.highest, int(s.reserved.Load()))
	return &plan{
		s:       s,
		index:   map[lookup][]*line{},
		gone:    map[int]*line{},
		highest: highest,
		now:     s.o.Now().Truncate(time.Second),
	}
}

// find returns the line of an agent that the plan hasn't removed, or nil.
func (p *plan) find(f keytable.Field, value string) *line {
	if l, ok := find(p.s.text(), f, value, func(at int) bool { return p.gone[at] != nil }); ok {
		return &line{Entry: p.s.entry(l), inFile: l}
	}
	for _, l := range p.index[lookup{f, value}] {
		if !l.gone {
			return l
		}
	}
	return nil
}

// drop marks a line as removed.
func (p *plan) drop(l *line, purge bool) {
	l.gone, l.purged, p.removed = true, purge, append(p.removed, l)
	if l.inFile.Text != "" {
		p.gone[l.inFile.At] = l
	}
}

// keepAfter undoes every removal after the first n.
func (p *plan) keepAfter(n int) {
	for _, l := range p.removed[n:] {
		l.gone = false
		if l.inFile.Text != "" {
			delete(p.gone, l.inFile.At)
		}
	}
	p.removed = p.removed[:n]
}

func (p *plan) isEmpty() bool { return len(p.fresh)+len(p.removed) == 0 }

// contains reports whether the plan has exactly this entry.
func (p *plan) contains(e Entry) bool {
	l := p.find(keytable.ID, e.ID)
	return l != nil && l.Same(e)
}

// remove removes the entry with the given id and returns it.
func (p *plan) remove(id string, purge bool) (Entry, error) {
	l := p.find(keytable.ID, id)
	if l == nil {
		return Entry{}, ErrUnknown
	}
	p.drop(l, purge)
	return l.Entry, nil
}

// add adds the agent described by a to the plan, removing the entries that it replaces. On
// error the plan is unchanged.
func (p *plan) add(a *Addition, purge bool) (Entry, error) {
	before := len(p.removed)
	for _, old := range a.Replace {
		if l := p.find(keytable.ID, old.ID); l != nil && l.Same(old) {
			p.drop(l, purge)
		}
	}
	err := p.conflict(a)
	if err == nil && a.ID == "" && p.highest >= maxID {
		err = ErrNoID
	}
	if err != nil {
		p.keepAfter(before)
		return Entry{}, err
	}
	l := &line{Entry: a.Entry, undelivered: a.Undelivered}
	if l.ID == "" {
		l.ID = fmt.Sprintf("%03d", p.highest+1)
	}
	l.Added = time.Unix(cmp.Or(l.Added, p.now).Unix(), 0)
	p.fresh, p.highest = append(p.fresh, l), max(p.highest, numericID(l.ID))
	for _, k := range []lookup{{keytable.ID, l.ID}, {keytable.Name, l.Name}, {keytable.Address, keytable.BareAddress(l.Address)}} {
		if k != (lookup{keytable.Address, anyAddress}) {
			p.index[k] = append(p.index[k], l)
		}
	}
	return l.Entry, nil
}

// conflict returns a *ConflictError if the addition's id, address or name is taken.
func (p *plan) conflict(a *Addition) error {
	for _, c := range []struct {
		lookup
		err error
	}{
		{lookup{keytable.ID, a.ID}, ErrDuplicateID},
		{lookup{keytable.Address, cmp.Or(a.Requested, a.Address)}, ErrDuplicateAddress},
		{lookup{keytable.Name, a.Name}, ErrDuplicateName},
	} {
		if l := p.find(c.field, c.value); l != nil {
			return &ConflictError{Err: c.err, Present: l.Entry}
		}
	}
	return nil
}

// change is the effect of a plan on client.keys.
type change struct {
	keytable.Edit
	added   []*line         // the agents whose lines come last in Edit.Append
	deleted []keytable.Line // the lines in Edit.Wipe
	live    int             // number of agents afterwards
}

// change returns the plan's effect. A removed agent that isn't purged gets a new line with '!' at
// the end. With purge, a removal also wipes such lines of earlier removals.
func (p *plan) change(purge bool) (c change) {
	text := p.s.text()
	for _, l := range p.removed {
		if l.inFile.Text != "" {
			c.deleted = append(c.deleted, l.inFile)
		}
		if !l.purged {
			c.Append = append(append(c.Append, l.line("!")...), '\n')
		}
	}
	for _, l := range p.fresh {
		if !l.gone {
			c.added, c.Append = append(c.added, l), append(append(c.Append, l.line("")...), '\n')
		}
	}
	summary := text.Summary()
	c.live = summary.Live + len(c.added) - len(c.deleted)
	if purge && len(p.removed) > 0 && summary.Removed > 0 {
		for l := range text.Lines() {
			if l.Kind == keytable.Removed {
				c.deleted = append(c.deleted, l)
			}
		}
	}
	slices.SortFunc(c.deleted, func(a, b keytable.Line) int { return a.At - b.At })
	c.Wipe = spans(c.deleted)
	return c
}

func spans(lines []keytable.Line) (list []keytable.Span) {
	for _, l := range lines {
		list = append(list, l.Span())
	}
	return list
}
