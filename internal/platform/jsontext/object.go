package jsontext

import (
	"bytes"
	"encoding/json"
)

// Object builds a JSON object for encoding/json whose members keep the order in which
// they were added. Use a struct instead if all names are known. The zero value is empty.
type Object struct {
	members []member
}

type member struct {
	name  string
	value any
}

// Add appends a member. The value is encoded by encoding/json.
func (o *Object) Add(name string, value any) { o.members = append(o.members, member{name, value}) }

// MarshalJSON writes the members in their order. It leaves <, > and & as they are.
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
