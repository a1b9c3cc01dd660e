package engine

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/fold"
	"testudo/internal/analysis/match"
	"testudo/internal/analysis/rule"
)

// texts has the texts of an event that rules can ask for, by rule.Subject.
type texts struct {
	round    uint32 // number of the event
	dynamic  []found
	literals []scanned
	byHash   []int32 // by the hash of a name: 1 + its place in dynamic, 0 for none
}

// nameBits is the length of the hash of a field's name.
const nameBits = 12

// found is a dynamic field that rules name.
type found struct {
	round uint32 // last event that had the field
	next  int32  // as in texts.byHash: another field with the same hash
	at    int32  // in that event's Dynamic
}

// scanned are the literals in a text other than the log.
type scanned struct {
	round    uint32 // event that the answer belongs to
	ok       bool
	literals match.Set
}

// reset begins with an event. Names are the dynamic fields that rules name, in lower
// case. The event can have them in any; its first field of a name counts.
func (t *texts) reset(e *event.Event, names []string) {
	if t.round++; t.round == 0 || t.literals == nil {
		*t = newTexts(names)
	}
	for i, field := range e.Dynamic {
		for at := t.byHash[nameHash(field.Name)]; at != 0; at = t.dynamic[at-1].next {
			if f := &t.dynamic[at-1]; f.round != t.round && fold.Equal(field.Name, names[at-1]) {
				f.round, f.at = t.round, int32(i)
				break
			}
		}
	}
}

func newTexts(names []string) texts {
	t := texts{
		round:    1,
		dynamic:  make([]found, len(names)),
		literals: make([]scanned, int(rule.FirstDynamic)+len(names)),
		byHash:   make([]int32, 1<<nameBits),
	}
	for i, name := range names {
		first := &t.byHash[nameHash(name)]
		t.dynamic[i].next, *first = *first, int32(i+1)
	}
	return t
}

func nameHash(name string) uint64 { return fold.Hash(name) >> (64 - nameBits) }

// lacks returns whether s is a dynamic field that the event doesn't have.
func (t *texts) lacks(s rule.Subject) bool {
	return s >= rule.FirstDynamic && t.dynamic[s-rule.FirstDynamic].round != t.round
}

// literals returns the literals in a text of the event, nil if it is missing.
func (w *Worker) literals(s rule.Subject) *match.Set {
	if s == rule.Log {
		return &w.found
	}
	l := &w.texts.literals[s]
	if l.round != w.texts.round {
		text, ok := w.text(s)
		if ok {
			w.rules.fields.Scan(text, &l.literals)
		}
		l.round, l.ok = w.texts.round, ok
	}
	if !l.ok {
		return nil
	}
	return &l.literals
}

// isScanned returns whether the literals of a text are known already.
func (w *Worker) isScanned(s rule.Subject) bool {
	return s == rule.Log || w.texts.literals[s].round == w.texts.round
}

// text returns a text of the event and whether it is present.
func (w *Worker) text(s rule.Subject) (string, bool) {
	e := w.event
	if s < rule.Subject(event.FieldCount) {
		return e.Static.Get(event.Field(s))
	}
	switch s {
	case rule.Log:
		return e.Log, true
	case rule.Program:
		return e.Program, e.HasProgram
	case rule.Hostname:
		return e.Hostname, true
	case rule.Location:
		return e.Location, true
	case rule.User:
		return w.user(event.DstUser, event.SrcUser)
	case rule.SrcUser:
		return w.user(event.SrcUser, event.DstUser)
	case rule.Absent:
		return "", false
	}
	if w.texts.lacks(s) {
		return "", false
	}
	return e.Dynamic[w.texts.dynamic[s-rule.FirstDynamic].at].Value, true
}

func (w *Worker) user(first, second event.Field) (string, bool) {
	if text, ok := w.event.Static.Get(first); ok {
		return text, true
	}
	return w.event.Static.Get(second)
}

// dynamic returns the first dynamic field of a name, which is in lower case. The
// event can have it in any.
func dynamic(e *event.Event, name string) (string, bool) {
	for i := range e.Dynamic {
		if f := &e.Dynamic[i]; fold.Equal(f.Name, name) {
			return f.Value, true
		}
	}
	return "", false
}
