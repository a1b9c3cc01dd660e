package alert

import (
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// staticNames are the fields with a slot of their own, as alerts name them.
var staticNames = [event.FieldCount]string{
	event.Protocol:   "protocol",
	event.Action:     "action",
	event.SrcIP:      "srcip",
	event.SrcPort:    "srcport",
	event.SrcUser:    "srcuser",
	event.DstIP:      "dstip",
	event.DstPort:    "dstport",
	event.DstUser:    "dstuser",
	event.ID:         "id",
	event.Status:     "status",
	event.URL:        "url",
	event.Data:       "data",
	event.ExtraData:  "extra_data",
	event.SystemName: "system_name",
}

// appendData appends `,"data":{...}`, or nothing without fields.
func appendData(dst []byte, e *event.Event) []byte {
	start := len(dst)
	dst = append(dst, `,"data":{`...)
	members := len(dst)
	for field, name := range &staticNames {
		value, ok := e.Static.Get(event.Field(field))
		if !ok {
			continue
		}
		if len(dst) > members {
			dst = append(dst, ',')
		}
		dst = append(append(append(dst, '"'), name...), `":`...)
		dst = jsontext.AppendRaw(dst, value)
	}
	if len(e.Dynamic) > 0 {
		dst = appendNested(dst, e.Dynamic, &e.Static)
	}
	if len(dst) == members {
		return dst[:start]
	}
	return append(dst, '}')
}

// tree holds fields with dots in their names as nested objects. tree[0] is the
// outermost object. It is passed by value, which keeps small trees off the heap.
type tree []node

// node is an object, or a field with its value.
type node struct {
	name, value string
	next        int32 // next node of the same object, 0 for none
	first, last int32 // of an object: its first and its last node
	isField     bool
}

// appendNested appends fields as members of the object that dst ends in. Dots in
// names make nested objects. The first field of a name wins, in any letter case,
// and the static fields, which dst may end with, win over all others. Empty
// fields are left out, unless static is nil.
func appendNested(dst []byte, fields []event.Named, static *event.Fields) []byte {
	var few [48]node
	t := append(tree(few[:0]), node{})
	var last place
	for _, field := range fields {
		if field.Value != "" || static == nil {
			t = t.insert(field, static, &last)
		}
	}
	return t.append(dst, t[0].first)
}

// place is an object of a tree.
type place struct {
	prefix string // of the names of its fields: "a.b."
	object int32
}

// insert adds a field. Last is the object of the field before, where most fields go.
func (t tree) insert(field event.Named, static *event.Fields, last *place) tree {
	rest, inLast := strings.CutPrefix(field.Name, last.prefix)
	object := int32(0)
	if inLast {
		object = last.object
	}
	for more := true; more; {
		*last = place{field.Name[:len(field.Name)-len(rest)], object}
		var part string
		part, rest, more = strings.Cut(rest, ".")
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

// find returns the node of an object with this name, in any letter case, or 0.
// Fields mostly come object by object, so it looks at the last one first.
func (t tree) find(object int32, name string) int32 {
	if last := t[object].last; last != 0 && t[last].name == name {
		return last
	}
	for i := t[object].first; i != 0; i = t[i].next {
		if equalFold(t[i].name, name) {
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

// append appends a node and those after it. It recurses as deep as a name has
// dots.
func (t tree) append(dst []byte, i int32) []byte {
	for ; i != 0; i = t[i].next {
		if dst[len(dst)-1] != '{' {
			dst = append(dst, ',')
		}
		dst = append(jsontext.AppendRaw(dst, t[i].name), ':')
		if t[i].isField {
			dst = appendValue(dst, t[i].value)
		} else {
			dst = append(t.append(append(dst, '{'), t[i].first), '}')
		}
	}
	return dst
}

func hasStatic(static *event.Fields, name string) bool {
	for field, known := range &staticNames {
		if static.Has(event.Field(field)) && equalFold(known, name) {
			return true
		}
	}
	return false
}

// equalFold compares names without regard to the case of ASCII letters.
func equalFold(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range len(a) {
		if lower(a[i]) != lower(b[i]) {
			return false
		}
	}
	return true
}

func lower(c byte) byte {
	if c >= 'A' && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}
