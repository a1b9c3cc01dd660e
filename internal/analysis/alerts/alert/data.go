package alert

import (
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

// appendData appends `,"data":{...}`, or nothing if the event has no fields.
func appendData(dst []byte, e *event.Event) []byte {
	start := len(dst)
	dst = append(dst, `,"data":{`...)
	members := len(dst)
	for field := range event.FieldCount {
		value, ok := e.Static.Get(field)
		if !ok {
			continue
		}
		if len(dst) > members {
			dst = append(dst, ',')
		}
		dst = append(append(append(dst, '"'), field.Name()...), `":`...)
		dst = jsontext.AppendValid(dst, value)
	}
	if len(e.Dynamic) > 0 && !e.IsFIM() { // appendSyscheck writes the fields of FIM events
		dst = appendNested(dst, e.Dynamic, &e.Static)
	}
	if len(dst) == members {
		return dst[:start]
	}
	return append(dst, '}')
}

// maxLevels bounds the objects that the dots in a field's name create, and also the nesting
// of an array in its value. An alert thus has at most 64 levels. JSON readers refuse deep
// nesting, so an event could otherwise hide its alert from them.
const maxLevels = 30

// tree arranges fields with dotted names as nested objects. tree[0] is the top-level
// object. Passing it by value keeps small trees off the heap.
type tree []node

// node is an object, or a field with its value.
type node struct {
	name, value string
	next        int32 // index of the next sibling, or 0
	first, last int32 // for an object: indexes of its first and last members
	isField     bool
}

// appendNested appends fields as members of the unclosed JSON object at the end of dst.
// Dots in names create nested objects. If two names are equal, ignoring case, only the
// first field is written. That includes the names in static, the fields that the caller has
// already written.
//
// Fields with an empty value are omitted, unless static is nil, as it is for agent labels.
func appendNested(dst []byte, fields []event.DynamicField, static *event.Fields) []byte {
	var few [48]node
	t := append(tree(few[:0]), node{})
	var last objectRef
	for _, field := range fields {
		if field.Value != "" || static == nil {
			t = t.insert(field, static, &last)
		}
	}
	return t.append(dst, t[0].first)
}

// objectRef identifies an object in a tree.
type objectRef struct {
	prefix string // common prefix of the field names in the object, such as "a.b."
	object int32
	level  int32 // number of dots in prefix
}

// insert adds a field. The parameter last is the object that received the previous
// field. The search starts there, because consecutive fields usually belong to the same
// object.
func (t tree) insert(field event.DynamicField, static *event.Fields, last *objectRef) tree {
	rest, inLast := strings.CutPrefix(field.Name, last.prefix)
	var object, level int32
	if inLast {
		object, level = last.object, last.level
	}
	for more := true; more; level++ {
		*last = objectRef{field.Name[:len(field.Name)-len(rest)], object, level}
		part := rest
		if more = level < maxLevels; more {
			part, rest, more = strings.Cut(rest, ".")
		}
		if object == 0 && static != nil && !static.IsEmpty() && hasStatic(static, part) {
			return t
		}
		found := t.find(object, part)
		switch {
		case found == 0:
			found = int32(len(t))
			t = append(t, node{name: part, isField: !more})
			t.link(object, found)
		case !more || t[found].isField:
			return t
		}
		object = found
	}
	t[object].value = field.Value
	return t
}

// find returns the index of an object's member with this name, ignoring case, or 0. It
// checks the last member first, because fields usually arrive grouped by object.
func (t tree) find(object int32, name string) int32 {
	if last := t[object].last; last != 0 && t[last].name == name {
		return last
	}
	for i := t[object].first; i != 0; i = t[i].next {
		if fold.EqualFold(t[i].name, name) {
			return i
		}
	}
	return 0
}

func (t tree) link(object, i int32) {
	o := &t[object]
	if o.first == 0 {
		o.first = i
	} else {
		t[o.last].next = i
	}
	o.last = i
}

// append appends node i and its later siblings. The recursion depth is at most
// maxLevels.
func (t tree) append(dst []byte, i int32) []byte {
	for ; i != 0; i = t[i].next {
		if dst[len(dst)-1] != '{' {
			dst = append(dst, ',')
		}
		dst = append(jsontext.AppendValid(dst, t[i].name), ':')
		if t[i].isField {
			dst = appendValue(dst, t[i].value)
		} else {
			dst = append(t.append(append(dst, '{'), t[i].first), '}')
		}
	}
	return dst
}

func hasStatic(static *event.Fields, name string) bool {
	for field := range event.FieldCount {
		if static.Has(field) && fold.EqualFold(field.Name(), name) {
			return true
		}
	}
	return false
}
