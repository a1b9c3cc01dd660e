package rule

import "testudo/internal/analysis/pattern/match"

// written is the part of a draft that its Rule keeps, mostly for Tree.Config. A whole draft and its
// conditions would take three times the memory.
type written struct {
	frequency, maxSize     int
	isTriedLast, isShipped bool
	builtInSet             *builtInSet

	texts        []writtenText
	fields       []writtenField
	srcIP, dstIP addresses
	ifSID        *string
	counting
}

// writtenText is an element of textElements that a rule has.
type writtenText struct {
	name string
	patternText
}

// writtenField is a <field> element.
type writtenField struct {
	name    string
	pattern *match.Pattern
	negate  bool
}

func (d *draft) written() *written {
	w := &written{
		frequency: d.frequency, maxSize: d.maxSize,
		isTriedLast: d.accuracy == 0, isShipped: d.isShipped, builtInSet: d.builtInSet,
		fields: make([]writtenField, 0, len(d.fieldNames)),
		srcIP:  d.srcIP, dstIP: d.dstIP, ifSID: d.ifSID, counting: d.counting,
	}
	for i, t := range d.texts {
		if t.text != nil {
			w.texts = append(w.texts, writtenText{textElements[i].name, t})
		}
	}
	for _, c := range d.conditions { // <field> conditions are stored first, in the order of d.fieldNames
		if c.Test == Matches && len(w.fields) < len(d.fieldNames) {
			w.fields = append(w.fields, writtenField{d.fieldNames[len(w.fields)], c.Pattern, c.Negate})
		}
	}
	return w
}
