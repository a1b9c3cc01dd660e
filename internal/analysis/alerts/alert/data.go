package alert

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
)

// staticPaths has the result of indexedPath for each static field.
var staticPaths = func() (paths [event.FieldCount][]byte) {
	for field := range event.FieldCount {
		paths[field] = indexedPath([]byte("data." + field.Name()))
	}
	return paths
}()

// appendData appends `,"data":{...}`, or nothing if the event has no fields.
func (r *Renderer) appendData(dst []byte, e *event.Event, o *Outline) []byte {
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
		dst = append(dst, '"')
		dst = append(dst, field.Name()...)
		valueStart := len(dst) + len(`":`)
		dst = o.appendMember(dst, `":`, value)
		o.noteMember(staticPaths[field], dst, valueStart)
	}
	if len(e.Dynamic) > 0 && !e.IsFIM() { // appendSyscheck writes the fields of FIM events
		dst = r.layouts.of(e.Dynamic, &e.Static).append(dst, e.Dynamic, o)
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

// maxSearched is the number of fields up to which a tree finds names without a map.
const maxSearched = 128

// tree arranges fields with dotted names as nested objects. tree[0] is the top-level
// object. Passing it by value keeps small trees off the heap.
type tree []node

// node is an object, or a field.
type node struct {
	name        string
	members     uint64 // for an object: a filter with one bit for the hash of each member's name
	next        int32  // index of the next sibling, or 0
	first, last int32  // for an object: indexes of its first and last members
	field       int32  // index of the field; isObject for an object
}

const isObject = -1

// memberName identifies a node by its object and its name in lower case.
type memberName struct {
	object int32
	name   string
}

// addAll adds fields to an empty tree. Dots in names create nested objects. If two names are
// equal, ignoring case, only the first field is added. That includes the names in static, the
// fields that the caller writes itself.
//
// Fields with an empty value are omitted, unless static is nil, as it is for agent labels.
func (t tree) addAll(fields []event.DynamicField, static *event.Fields) tree {
	t = append(t, node{field: isObject})
	in := inserter{static: static}
	if len(fields) > maxSearched {
		t, in.byName = slices.Grow(t, len(fields)), make(map[memberName]int32, len(fields))
	}
	for i := range fields {
		if fields[i].Value != "" || static == nil {
			t = in.insert(t, fields[i].Name, int32(i))
		}
	}
	return t
}

// inserter adds fields to a tree.
type inserter struct {
	static *event.Fields
	byName map[memberName]int32 // nil for a small tree

	// The object that received the previous field. The search starts there, because
	// consecutive fields usually belong to the same object.
	prefix string // common prefix of the field names in the object, such as "a.b."
	object int32
	level  int32 // number of dots in prefix
}

// insert adds the field with this name and index.
func (in *inserter) insert(t tree, name string, field int32) tree {
	rest, inLast := strings.CutPrefix(name, in.prefix)
	if !inLast {
		in.prefix, in.object, in.level = "", 0, 0
	}
	for {
		n := node{name: rest, field: field}
		if dot := strings.IndexByte(rest, '.'); dot >= 0 && in.level < maxLevels {
			n, rest = node{name: rest[:dot], field: isObject}, rest[dot+1:]
		}
		if in.object == 0 && in.static != nil && !in.static.IsEmpty() && hasStatic(in.static, n.name) {
			return t
		}
		found := in.claim(t, n.name)
		if found == int32(len(t)) {
			t = append(t, n)
			t.link(in.object, found)
		}
		if n.field != isObject || t[found].field != isObject {
			return t
		}
		in.prefix, in.object, in.level = name[:len(name)-len(rest)], found, in.level+1
	}
}

// claim returns the index of the current object's member with this name, ignoring case. If
// there is none, it returns len(t), and the caller must add the member there.
func (in *inserter) claim(t tree, name string) int32 {
	if in.byName != nil {
		key := memberName{in.object, fold.ToLower(name)}
		if in.byName[key] == 0 {
			in.byName[key] = int32(len(t))
		}
		return in.byName[key]
	}
	o, bit := &t[in.object], uint64(1)<<(fold.Hash(name)>>58)
	if o.members&bit != 0 {
		for i := o.first; i != 0; i = t[i].next {
			if t[i].name == name || fold.EqualFold(t[i].name, name) {
				return i
			}
		}
	}
	o.members |= bit
	return int32(len(t))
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

func hasStatic(static *event.Fields, name string) bool {
	for field := range event.FieldCount {
		if static.Has(field) && fold.EqualFold(field.Name(), name) {
			return true
		}
	}
	return false
}
