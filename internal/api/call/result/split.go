package result

import (
	"encoding/json"
	"slices"
	"unicode/utf8"

	"testudo/internal/platform/jsontext"
)

// anyDepth is the nesting limit for JSON that is already known to be valid. It equals
// the limit of encoding/json.
const anyDepth = 10_000

// fewMembers is the largest number of members for which an object is searched linearly
// instead of through a map.
const fewMembers = 16

// members splits a JSON object that is known to be valid into its members.
func members(data []byte) (Object, error) {
	out := make(Object, 0, 8)
	var places map[string]int // maps names to indices; built only for more than fewMembers members
	s := jsontext.NewScanner(data, jsontext.Shallow)
	for s.Enter('{'); s.More('}'); {
		decoded, value := validUTF8(s.Key()), slices.Clip(s.Value(anyDepth))
		if i := out.index(decoded, places); i >= 0 {
			out[i].Value = value
			continue
		}
		if len(out) == fewMembers {
			places = make(map[string]int, 2*fewMembers)
			for i, m := range out {
				places[m.Name] = i
			}
		}
		if places != nil {
			places[decoded] = len(out)
		}
		out = append(out, Member{decoded, value})
	}
	if !s.OK() {
		return nil, undecodable("not an object")
	}
	if len(out) == 0 {
		return nil, nil
	}
	return out, nil
}

// index returns the position of the named member, or -1. It uses the map if there is
// one.
func (o Object) index(name string, places map[string]int) int {
	if places != nil {
		if i, there := places[name]; there {
			return i
		}
		return -1
	}
	return slices.IndexFunc(o, func(m Member) bool { return m.Name == name })
}

// lookUp returns the value at a path of member names, or nil if there is none. If a
// name is repeated, its last value is used.
func lookUp(item json.RawMessage, path []string) json.RawMessage {
	for _, step := range path {
		var found json.RawMessage
		s := jsontext.NewScanner([]byte(item), jsontext.Shallow)
		for s.Enter('{'); s.More('}'); {
			name := s.Key()
			value := s.Value(anyDepth)
			if string(name) == step {
				found = slices.Clip(value)
			}
		}
		item = found
	}
	return item
}

// elements splits a JSON list that is known to be valid into at most limit
// elements.
func elements(data []byte, limit int, what string) ([]json.RawMessage, error) {
	var out []json.RawMessage
	s := jsontext.NewScanner(data, jsontext.Shallow)
	for s.Enter('['); s.More(']'); {
		if len(out) == limit {
			return nil, undecodable("%s: more than %d", what, limit)
		}
		out = append(out, slices.Clip(s.Value(anyDepth)))
	}
	if !s.OK() {
		return nil, undecodable("%s: not a list", what)
	}
	return out, nil
}

// decodeString decodes a JSON string.
func decodeString(raw []byte) (string, error) {
	s := jsontext.NewScanner(raw, jsontext.Strict)
	decoded := s.String()
	if s.End() != nil {
		return "", undecodable("%.40q is not a string", raw)
	}
	return validUTF8(decoded), nil
}

// validUTF8 replaces each byte of invalid UTF-8 with U+FFFD, as encoding/json does.
func validUTF8(b []byte) string {
	if utf8.Valid(b) {
		return string(b)
	}
	return string([]rune(string(b)))
}
