package rbac

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/platform/jsontext"
)

// valueKind is the JSON type of a value.
type valueKind int

const (
	nullKind valueKind = iota
	boolKind
	numberKind
	stringKind
	listKind
	objectKind
)

// value is a JSON value of a rule or an authorization context. Objects keep their
// order, which decides the result of some rules.
type value struct {
	kind  valueKind
	text  string   // the content of a string; the JSON of any other scalar
	keys  []value  // the member names of an object, as strings
	items []value  // the members of an object or the elements of a list
	regex *pattern // set if the value is a regular expression in a rule
}

// parseValue decodes JSON that has already been validated.
func parseValue(data []byte) (v value, err error) {
	var parts []json.RawMessage
	switch data = bytes.TrimSpace(data); data[0] {
	case '{':
		v.kind = objectKind
		var object result.Object
		object, err = result.SplitObject(data)
		for _, m := range object {
			v.keys, parts = append(v.keys, value{kind: stringKind, text: m.Name}), append(parts, m.Value)
		}
	case '[':
		v.kind, err = listKind, json.Unmarshal(data, &parts)
	case '"':
		v.kind = stringKind
		err = json.Unmarshal(data, &v.text)
	case 't', 'f':
		v.kind, v.text = boolKind, string(data)
	case 'n':
		v.kind, v.text = nullKind, string(data)
	default:
		v.kind, v.text = numberKind, string(data)
	}
	v.items = make([]value, len(parts))
	for i := 0; i < len(parts) && err == nil; i++ {
		v.items[i], err = parseValue(parts[i])
	}
	return v, err
}

// appendJSON encodes the value as Wazuh does: ASCII only, with a space after each comma
// and colon.
func (v value) appendJSON(dst []byte) []byte {
	brackets := "[]"
	switch v.kind {
	case stringKind:
		return jsontext.AppendASCII(dst, v.text)
	case nullKind, boolKind, numberKind:
		return append(dst, v.text...)
	case objectKind:
		brackets = "{}"
	}
	dst = append(dst, brackets[0])
	for i, item := range v.items {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		if v.kind == objectKind {
			dst = append(v.keys[i].appendJSON(dst), ": "...)
		}
		dst = item.appendJSON(dst)
	}
	return append(dst, brackets[1])
}

// isMixedList reports whether v is a list with elements of different types.
func (v value) isMixedList() bool {
	return v.kind == listKind && slices.ContainsFunc(v.items, func(item value) bool { return item.kind != v.items[0].kind })
}

// sameNumber reports whether two JSON numbers are equal, such as 5 and 5.0. Integers are
// compared exactly, because large ids would collide as floats.
func sameNumber(a, b string) bool {
	if isInteger(a) && isInteger(b) {
		return a == b
	}
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return errX == nil && errY == nil && x == y
}

func isInteger(number string) bool { return !strings.ContainsAny(number, ".eE") }
