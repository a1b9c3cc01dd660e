package sigma

import (
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/platform/fold"
)

// Match is a detection that matches an event.
type Match struct {
	Rule   *Rule
	Fields []event.DynamicField // the fields that correlations need, by their names in Feed

	// Details are further fields for the alert. They spell out what auditd has split up or encoded.
	Details []event.DynamicField
}

// Matcher finds the rules that match an event. It is not safe for concurrent use.
type Matcher struct {
	// Meter, if set, gets the work of all searches.
	Meter *match.Meter

	set *Set
	record
	event   *event.Event
	source  *source // maps the fields; nil while a source's "when" is evaluated
	matches []Match

	// A mark is set if it equals stamp, which changes for each record and source.
	stamp      uint8
	marks      []uint8 // see node.mark and fieldIndex.mark
	triggered  []uint8 // a mark for each condition of an index
	candidates []int32
	takers     []*source // the sources whose "when" holds for the record

	found        match.Set
	path         []byte // path of the current member of a JSON document
	audit        auditBuffers
	details      []event.DynamicField // see Match.Details
	implied      int                  // the records that the event's process has implied; see maxImplied
	silenced     []*Rule              // see isSilenced
	joinedValues []byte               // joined values of a Windows event, for keywords
	gaveUp       bool                 // a pattern has reached its limit

	ancestry       event.Ancestry // of the event, with or without its envelope
	neededAncestry bool           // a rule has read it

	isWanted func(name string) bool // chooses the values of a Windows event; nil for all

	inquiry *inquiry // nil outside of Explain
}

// Matcher returns a new matcher.
func (s *Set) Matcher() *Matcher {
	m := &Matcher{
		set: s, numbers: s.names.numbers, values: make([][]text, len(s.names.keys)),
		marks: make([]uint8, s.marks), triggered: make([]uint8, len(s.Rules)+len(slices.Concat(s.sources[:]...))),
	}
	if !s.hasKeywords {
		m.isWanted = m.needs
	}
	return m
}

// needs reports whether the rules or the sources read the value of a Windows event.
func (m *Matcher) needs(name string) bool {
	_, isUsed := m.number(name)
	return isUsed || name == "Channel"
}

// Match returns the detections that match a decoded event, in the order of Set.Rules. The result
// is valid until the next call, and only as long as the event's texts.
func (m *Matcher) Match(e *event.Event) []Match {
	m.event, m.matches = e, m.matches[:0]
	if e.IsOwn() {
		return nil // its text may quote anything, and is no sign of an attack
	}
	m.read()
	slices.SortFunc(m.matches, func(a, b Match) int { return a.Rule.Index - b.Rule.Index })
	return m.matches
}

// wants reports whether any rule is for records of a format. If so, it begins a new record.
func (m *Matcher) wants(f format) bool {
	if m.set.sources[f] == nil {
		return false
	}
	m.clear()
	e := m.event
	location := e.Location
	if _, file, ok := strings.Cut(location, "->"); ok && location[0] == '(' {
		location = file
	}
	m.put(locationField, location)
	m.put(hostnameField, e.Hostname)
	m.put(hostField, e.Writer())
	m.put(agentField, e.AgentID)
	if e.HasProgram {
		m.put(programField, e.Program)
	}
	if d := e.Decoder; d != nil {
		m.put(decoderField, d.Name)
		m.put(typeField, d.Type)
	}
	return true
}

// offer applies the rules of each source that takes the current record.
func (m *Matcher) offer(f format) {
	m.use(nil)
	m.takers = m.takers[:0]
	for _, number := range m.find(&m.set.routes[f]) {
		if s := m.set.sources[f][int(number)-len(m.set.Rules)]; m.holds(s.when) {
			m.takers = append(m.takers, s)
		}
	}
	for _, s := range m.takers {
		m.use(s)
		if s.when != nil && len(s.groups) > 0 {
			m.event.Reach = max(m.event.Reach, event.ProductRules)
		}
		for _, g := range s.groups {
			m.apply(g)
		}
	}
}

// use switches to the fields of a source, and clears all marks.
func (m *Matcher) use(s *source) {
	m.source = s
	m.stamp++
	if m.stamp == 0 {
		clear(m.marks)
		clear(m.triggered)
		m.stamp++
	}
}

// find returns the numbers of the conditions that can hold for the record.
func (m *Matcher) find(x *index) []int32 {
	m.candidates = append(m.candidates[:0], x.always...)
	for _, f := range x.triggers {
		m.scan(f)
	}
	return m.candidates
}

func (m *Matcher) apply(g *group) {
	if m.inquiry != nil {
		m.inquiry.look(m, g)
		return
	}
	for _, number := range m.find(&g.index) {
		r := m.set.Rules[number]
		m.gaveUp = false
		if !m.isSilenced(r) && m.run(m.set.starts[number]) && !m.hasMatched(r) {
			m.matches = append(m.matches, Match{r, m.fields(r.needs), slices.Clone(m.details)})
		}
		if m.gaveUp {
			m.event.BuildText()
			m.event.NoteGaveUp("rule " + strconv.Itoa(r.ID))
		}
	}
}

// hasMatched reports whether a rule has matched an earlier record of the event.
func (m *Matcher) hasMatched(r *Rule) bool {
	return slices.ContainsFunc(m.matches, func(earlier Match) bool { return earlier.Rule == r })
}

// scan sets the marks of the terms that a field has, and adds the conditions that they trigger
// to the candidates.
func (m *Matcher) scan(f *fieldIndex) {
	m.marks[f.mark] = m.stamp
	texts := m.texts(f.field)
	for i := range texts {
		if texts[i].isNull {
			continue
		}
		folded := texts[i].fold()
		if len(f.whole) > 0 {
			m.key = fold.Append(m.key[:0], folded)
			if t := f.whole[string(m.key)]; t != nil {
				m.take(t.marks, t.triggers)
			}
		}
		if f.foreign != nil && !fold.IsASCII(folded) {
			for _, t := range f.foreign {
				if t.position.has(folded, t.text) {
					m.take(t.marks, t.triggers)
				}
			}
		}
		if f.scanner != nil && len(folded) >= minIndexed {
			f.scanner.Scan(folded, &m.found)
			for _, number := range m.found.Members() {
				if t := &f.packed[number]; t.position == anywhere || t.position.has(folded, t.text) {
					m.take(f.numbers[t.marks:t.triggers], f.numbers[t.triggers:t.end])
				}
			}
		}
	}
}

func (m *Matcher) take(marks, triggers []int32) {
	for _, mark := range marks {
		m.marks[mark] = m.stamp
	}
	for _, number := range triggers {
		if m.triggered[number] != m.stamp {
			m.triggered[number], m.candidates = m.stamp, append(m.candidates, number)
		}
	}
}

func (m *Matcher) holds(n *node) bool {
	switch n.op {
	case opAnd, opOr:
		for _, child := range n.children {
			if m.holds(child) == (n.op == opOr) {
				return n.op == opOr
			}
		}
		return n.op == opAnd
	case opNot:
		return !m.holds(n.children[0])
	case opExists:
		return len(m.texts(n.field)) > 0
	case opNull:
		return !slices.ContainsFunc(m.texts(n.field), func(t text) bool { return !t.isNull })
	default:
		if n.index != nil {
			if m.marks[n.index.mark] != m.stamp {
				m.scan(n.index)
			}
			if m.marks[n.mark] == m.stamp || m.marks[n.mark+1] == m.stamp && m.hasAny(n.field, n.hinted) {
				return true
			}
		}
		return len(n.direct) > 0 && m.hasAny(n.field, n.direct)
	}
}

func (m *Matcher) hasAny(field int32, values []*value) bool {
	texts := m.texts(field)
	for i := range texts {
		for _, v := range values {
			m.Meter.Add(len(texts[i].raw), 0)
			if !texts[i].isNull && v.matches(m, &texts[i]) {
				return true
			}
		}
	}
	return false
}

// texts returns the values that the current record has for a field.
func (m *Matcher) texts(field int32) []text {
	if m.source == nil || m.source.names[field] == nil {
		return m.valuesOf(field)
	}
	for _, name := range m.source.names[field] {
		if values := m.valuesOf(name); len(values) > 0 {
			return values
		}
	}
	return nil
}

// valuesOf returns the current record's values under one of its own names.
func (m *Matcher) valuesOf(name int32) []text {
	if name == m.set.ancestryField {
		m.neededAncestry = true
	}
	return m.values[name]
}

// fields returns those of the fields that the current record has.
func (m *Matcher) fields(wanted []field) (fields []event.DynamicField) {
	for _, f := range wanted {
		if value, ok := m.joined(f.number); ok {
			fields = append(fields, event.DynamicField{Name: f.name, Value: value})
		}
	}
	return fields
}

// joined returns the values of a field as one text, or false if it has none.
func (m *Matcher) joined(field int32) (string, bool) {
	var values []string
	for _, t := range m.texts(field) {
		if !t.isNull {
			values = append(values, t.raw)
		}
	}
	return strings.Join(values, ", "), values != nil
}
