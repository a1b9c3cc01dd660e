package jsontext

import (
	"bytes"
	"encoding/json"
)

// Object is a JSON object that encoding/json encodes with its members in the order in
// which they were added. Use a struct instead if all names are known in advance. The
// zero value is empty.
type Object struct {
	members []member
}

type member struct {
	name  string
	value any
}

// Add appends a member. The value is encoded by encoding/json.
func (o *Object) Add(name string, value any) { o.members = append(o.members, member{name, value}) }

// MarshalJSON encodes the members in the order in which they were added. It doesn't
// escape <, > and &.
func (o *Object) MarshalJSON() ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	text.WriteByte('{')
	for i, m := range o.members {
		if i > 0 {
			text.WriteByte(',')
		}
		if err := encoder.Encode(m.name); err != nil {
			return nil, err
		}
		text.WriteByte(':')
		if err := encoder.Encode(m.value); err != nil {
			return nil, err
		}
	}
	text.WriteByte('}')
	return text.Bytes(), nil
}
