package decoder

import (
	"testudo/internal/analysis/event"
	"testudo/internal/platform/cjson"
)

// jsonOptions controls how the JSON plugin stores nulls and arrays.
type jsonOptions struct {
	dropNull   bool // leave null out instead of storing "null"
	dropArrays bool // leave arrays out
	csv        bool // store an array as comma-separated scalars instead of as JSON text
}

// jsonStatic maps the top-level JSON keys that name one of an event's predefined
// (static) fields, such as "srcip", to that field.
var jsonStatic = func() map[string]event.Field {
	names := make(map[string]event.Field, event.FieldCount)
	for field := range event.FieldCount {
		names[field.Name()] = field
	}
	delete(names, "system_name")
	names["systemname"] = event.SystemName
	return names
}()

// readJSON stores the members of a JSON object as fields, joining nested keys with
// dots. It ignores text after the object. Invalid JSON yields no fields at all.
func (d *decoding) readJSON() {
	input := d.event.Log
	if own := &d.decoder.reader; own.plugin != nil { // if the event's decoder has a plugin, its offset selects the part of the log to parse
		if own.offset == afterRegex {
			return
		}
		input = d.input(own.offset)
	}
	static, dynamic, budget := d.event.Static, len(d.event.Dynamic), d.budget
	d.json.Reset(input)
	d.json.WholeStrings = true
	r := jsonReader{decoding: d, Parser: &d.json}
	isObject, cut := r.Peek() == '{', d.event.Cut
	if r.value(d.paths.start()) {
		return
	}
	switch {
	case r.IsTooDeep():
		cut |= event.CutDeepJSON
	case isObject:
		cut |= event.CutBadJSON
	}
	d.event.Static, d.event.Dynamic, d.event.Cut, d.budget = static, d.event.Dynamic[:dynamic], cut, budget
}

// jsonReader turns a JSON text into fields while it parses it.
type jsonReader struct {
	*decoding
	*cjson.Parser
}

// value reads the value of member m. It returns false on invalid JSON.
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

// members reads an object and stores each member as a separate field.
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

// array reads an array and stores it as a single field.
func (r *jsonReader) array(m *member) bool {
	start := len(r.Printed)
	var ok bool
	if r.decoder.json.csv {
		ok = r.joined()
	} else {
		ok = r.PrintFormatted()
	}
	if ok && len(r.Printed) > start && !r.decoder.json.dropArrays {
		r.field(m, string(r.Printed[start:]))
	}
	r.Printed = r.Printed[:start]
	return ok
}

// joined reads an array and appends its scalar elements to r.Printed, separated by
// commas.
func (r *jsonReader) joined() bool {
	return r.List(']', func() bool {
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
}

// field stores the value of member m in the event. The top-level value has no name and
// isn't stored.
func (r *jsonReader) field(m *member, value string) {
	switch {
	case m.isStatic:
		r.set(m.static, value)
	case m.path == "user" && r.isUserAlias():
		r.set(event.DstUser, value)
	case m != &r.paths.root:
		r.addDynamic(m.path, value)
	}
}

// isUserAlias reports whether the top-level key "user" is to be stored as dstuser. That
// requires Options.UserAlias, and an event whose dstuser is still empty.
func (r *jsonReader) isUserAlias() bool {
	user, _ := r.event.Static.Get(event.DstUser)
	return user == "" && r.decoders.userAlias
}

// JSONFields stores JSON members as fields, for the built-in decoders. It works like the
// JSON plugin, but leaves out arrays and nulls. It is not safe for concurrent use.
type JSONFields struct {
	worker Worker
	node   node
}

// NewJSONFields returns a JSONFields.
func NewJSONFields() *JSONFields {
	return &JSONFields{worker: Worker{decoders: new(Set)}, node: node{json: jsonOptions{dropNull: true, dropArrays: true}}}
}

// Read adds the members of the JSON object in e.Log to the event's fields. Invalid JSON
// yields no fields.
func (f *JSONFields) Read(e *event.Event) {
	d := &f.worker.current
	*d = decoding{Worker: &f.worker, event: e, decoder: &f.node}
	d.readJSON()
}
