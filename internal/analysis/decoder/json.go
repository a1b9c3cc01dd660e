package decoder

import (
	"maps"

	"testudo/internal/analysis/cjson"
	"testudo/internal/analysis/event"
)

// jsonOptions say what becomes of values that are no plain text.
type jsonOptions struct {
	dropNull bool // leave null out instead of storing "null"
	csv      bool // join the plain values of an array with commas instead of storing its text
}

// maxCSV is the longest joined array in bytes; longer ones are left out.
const maxCSV = 65534

// jsonStatic are the top-level names that have a slot of their own.
var jsonStatic = func() map[string]event.Field {
	names := maps.Clone(staticFields)
	delete(names, "user")
	delete(names, "system_name")
	names["systemname"] = event.SystemName
	return names
}()

// readJSON takes the members of a JSON object as fields. Names of nested members
// are joined with dots. Text behind the object is ignored; an object with a
// mistake gives no fields.
func (d *decoding) readJSON() {
	input := d.event.Log
	if own := &d.decoder.reader; own.plugin != nil { // the options are those of the event's decoder
		if own.offset == afterRegex {
			return
		}
		input = d.input(own.offset)
	}
	static, dynamic := d.event.Static, len(d.event.Dynamic)
	d.json.Reset(input)
	r := jsonReader{decoding: d, Parser: &d.json}
	if !r.value(d.paths.start()) {
		d.event.Static, d.event.Dynamic = static, d.event.Dynamic[:dynamic]
	}
}

// jsonReader turns a JSON text into fields while it parses it.
type jsonReader struct {
	*decoding
	*cjson.Parser
}

// value reads the value of a member. It returns false if the text is no JSON.
func (r *jsonReader) value(m *member) bool {
	switch r.Peek() {
	case '{':
		return r.members(m)
	case '[':
		return r.array(m)
	}
	text, kind := r.Scalar()
	if kind != 0 && (kind != 'n' || !r.decoder.json.dropNull) {
		r.field(m, text)
	}
	return kind != 0
}

// members reads an object, each member as a field of its own.
func (r *jsonReader) members(parent *member) bool {
	guess := &parent.first
	return r.List('}', func() bool {
		m := r.paths.read(r.Parser, parent, guess)
		if m == nil {
			return false
		}
		guess = &m.next
		return r.value(m)
	})
}

// array reads an array, which is one field.
func (r *jsonReader) array(m *member) bool {
	start := len(r.Printed)
	var ok bool
	if r.decoder.json.csv {
		ok = r.joined()
	} else {
		ok = r.PrintFormatted()
	}
	if ok && len(r.Printed) > start {
		r.field(m, string(r.Printed[start:]))
	}
	r.Printed = r.Printed[:start]
	return ok
}

// joined reads an array and prints its plain values with commas between them.
func (r *jsonReader) joined() bool {
	start := len(r.Printed)
	ok := r.List(']', func() bool {
		end := len(r.Printed)
		if c := r.Peek(); c == '{' || c == '[' {
			ok := r.PrintFormatted()
			r.Printed = r.Printed[:end]
			return ok
		}
		text, kind := r.Scalar()
		r.Printed = append(r.Printed, text...)
		if r.Peek() == ',' {
			r.Printed = append(r.Printed, ',')
		}
		return kind != 0
	})
	if len(r.Printed)-start > maxCSV {
		r.Printed = r.Printed[:start]
	}
	return ok
}

// field sets the field of a value. The outermost value has no name and is none.
func (r *jsonReader) field(m *member, value string) {
	switch {
	case m.isStatic:
		r.set(m.static, value)
	case m != &r.paths.root:
		r.addDynamic(m.path, value)
	}
}
