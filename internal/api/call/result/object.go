package result

import (
	"bytes"
	"encoding/json"
	"slices"

	"testudo/internal/platform/jsontext"
)

// Object is a JSON object whose members keep their order.
type Object []Member

// Member is one member of an Object.
type Member struct {
	Name  string
	Value json.RawMessage
}

// Get returns the value of the named member, or nil if there is none.
func (o Object) Get(name string) json.RawMessage {
	for _, m := range o {
		if m.Name == name {
			return m.Value
		}
	}
	return nil
}

// Has reports whether the object has the named member.
func (o Object) Has(name string) bool {
	return slices.ContainsFunc(o, func(m Member) bool { return m.Name == name })
}

// Set encodes v and stores it as the named member. A new member is added at the end.
func (o *Object) Set(name string, v any) error {
	text, err := jsontext.Marshal(v)
	if err != nil {
		return err
	}
	for i := range *o {
		if (*o)[i].Name == name {
			(*o)[i].Value = text
			return nil
		}
	}
	*o = append(*o, Member{name, text})
	return nil
}

// JSON encodes the object with its members in order.
func (o Object) JSON() json.RawMessage {
	size := len("{}")
	for _, m := range o {
		size += len(m.Name) + len(m.Value) + len(`"": , `)
	}
	return o.append(make([]byte, 0, size))
}

// MarshalJSON implements json.Marshaler.
func (o Object) MarshalJSON() ([]byte, error) { return o.append(nil), nil }

func (o Object) append(dst []byte) []byte {
	dst = append(dst, '{')
	for i, m := range o {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = jsontext.AppendUTF8(dst, m.Name)
		dst = append(dst, ": "...)
		dst = append(dst, m.Value...)
	}
	return append(dst, '}')
}

// UnmarshalJSON decodes an object within the default Limits.
func (o *Object) UnmarshalJSON(data []byte) error {
	got, err := ReadObject(bytes.Clone(data), Limits{}) // the caller may reuse data
	if err != nil {
		return err
	}
	*o = got
	return nil
}

// ReadObject decodes one JSON object. A repeated name keeps its first position and its
// last value. The values refer to data, so the caller must not change data afterwards.
func ReadObject(data []byte, l Limits) (Object, error) {
	if err := l.check(data); err != nil {
		return nil, err
	}
	return members(data)
}

// SplitObject is like ReadObject, but skips validation. Use it for a part of JSON that
// has already been validated.
func SplitObject(data []byte) (Object, error) { return members(data) }
