package alert

import (
	"math/bits"
	"slices"
	"strings"
	"sync/atomic"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

// layout is the JSON of some fields as nested objects, without their values.
type layout struct {
	text  []byte
	holes []hole

	// The fields that a cached layout is for.
	static  uint16 // see event.Fields.Present
	dynamic []fieldShape
}

// fieldShape is all that a layout depends on in a dynamic field.
type fieldShape struct {
	name    string
	isEmpty bool
}

// hole is the place of a field's value in layout.text.
type hole struct {
	at, field int32
	path      []byte // see indexedPath; it assumes that the layout is for "data"
}

// newLayout arranges fields as [tree.addAll] describes.
func newLayout(fields []event.DynamicField, static *event.Fields) *layout {
	var few [64]node
	t := tree(few[:0]).addAll(fields, static)
	l := &layout{text: make([]byte, 0, 16*len(t)), holes: make([]hole, 0, len(fields))}
	var path [128]byte
	l.addMembers(t, 0, append(path[:0], "data"...))
	return l
}

// addMembers adds the members of the object at a path. The recursion depth is at most maxLevels.
func (l *layout) addMembers(t tree, object int32, parent []byte) {
	for i := t[object].first; i != 0; i = t[i].next {
		if i != t[object].first {
			l.text = append(l.text, ',')
		}
		l.text = jsontext.AppendValid(l.text, t[i].name)
		l.text = append(l.text, ':')
		path := append(append(parent, '.'), t[i].name...)
		if t[i].field != isObject {
			l.holes = append(l.holes, hole{int32(len(l.text)), t[i].field, indexedPath(path)})
			continue
		}
		l.text = append(l.text, '{')
		l.addMembers(t, i, path)
		l.text = append(l.text, '}')
	}
}

// append appends the fields as members of the unclosed JSON object at the end of dst.
func (l *layout) append(dst []byte, fields []event.DynamicField, o *Outline) []byte {
	if len(l.text) > 0 && dst[len(dst)-1] != '{' {
		dst = append(dst, ',')
	}
	from := int32(0)
	for _, h := range l.holes {
		dst = append(dst, l.text[from:h.at]...)
		o.skip(dst)
		start := len(dst)
		dst = appendValue(dst, fields[h.field].Value)
		o.noteMember(h.path, dst, start)
		o.cut(dst)
		from = h.at
	}
	return append(dst, l.text[from:]...)
}

// layouts caches layouts by the hash of their names, because most events have the same fields as
// many before. It is safe for concurrent use.
type layouts [1 << layoutBits]atomic.Pointer[layout]

const (
	layoutBits = 9
	// maxCachedNames bounds the bytes of the names in a cached layout, plus 16 for each.
	maxCachedNames = 8 << 10
)

// of returns the layout for the fields of an event.
func (c *layouts) of(fields []event.DynamicField, static *event.Fields) *layout {
	hash, size := uint64(static.Present()), 0
	for i := range fields {
		f := &fields[i]
		hash = bits.RotateLeft64(hash, 7) + fold.Hash(f.Name) + uint64(min(len(f.Value), 1))
		size += len(f.Name) + 16
	}
	slot := &c[hash*0x9E3779B97F4A7C15>>(64-layoutBits)]
	if l := slot.Load(); l != nil && l.fits(fields, static) {
		return l
	}
	l := newLayout(fields, static)
	if size > maxCachedNames {
		return l
	}
	var names strings.Builder // copies them, because they may point into the event's buffer
	names.Grow(size - 16*len(fields))
	l.static, l.dynamic = static.Present(), make([]fieldShape, len(fields))
	for i, f := range fields {
		names.WriteString(f.Name)
		l.dynamic[i] = fieldShape{names.String()[names.Len()-len(f.Name):], f.Value == ""}
	}
	slot.Store(l)
	return l
}

func (l *layout) fits(fields []event.DynamicField, static *event.Fields) bool {
	return l.static == static.Present() && slices.EqualFunc(l.dynamic, fields, func(s fieldShape, f event.DynamicField) bool {
		return s.name == f.Name && s.isEmpty == (f.Value == "")
	})
}
