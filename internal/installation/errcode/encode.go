package errcode

import (
	"encoding/json"
	"fmt"
	"strconv"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sorted"
)

// maxDepth bounds the nesting of an error's JSON, when encoding and when decoding.
const maxDepth = 32

// object is a JSON object whose keys keep their order.
type object []member

type member struct {
	key   string
	value any
}

// JSON encodes the error as the payload of an `err` reply or an error notice. It writes
// exactly the keys that the receiver accepts, formatted as Wazuh does: ASCII only, with
// a space after each comma and colon.
func (e *Error) JSON() []byte {
	return appendJSON(nil, e.wire(), 0)
}

// MarshalJSON implements json.Marshaler. It returns the same as [Error.JSON].
func (e *Error) MarshalJSON() ([]byte, error) { return e.JSON(), nil }

// InnerJSON is like JSON, but omits the outer `__wazuh_exception__` object and writes
// only `__class__` and `__object__`. Lists of failed items hold errors in this form.
func (e *Error) InnerJSON() []byte {
	return appendJSON(nil, e.inner(), 0)
}

func (e *Error) wire() object {
	return object{{"__wazuh_exception__", e.inner()}}
}

func (e *Error) inner() object {
	nodes := e.NodeErrors
	if nodes == nil {
		nodes = map[string]any{}
	}
	class := e.class()
	fields := object{
		{"type", "about:blank"},
		{"title", e.Heading()},
		{"code", int(e.Code)},
		{"extra_message", e.Extra},
		{"extra_remediation", e.Remedy},
		{"cmd_error", e.CommandError},
		{"dapi_errors", nodes},
	}
	if class.hasIDs() {
		fields = append(fields, member{"ids", e.IDs})
	}
	return object{{"__class__", string(class)}, {"__object__", fields}}
}

// appendJSON appends v formatted as Wazuh does, with map keys sorted. A value that has
// no JSON form is written as a string, and a value nested deeper than maxDepth as null.
func appendJSON(dst []byte, v any, depth int) []byte {
	if depth > maxDepth {
		return append(dst, "null"...)
	}
	switch v := v.(type) {
	case nil:
		return append(dst, "null"...)
	case bool:
		return strconv.AppendBool(dst, v)
	case string:
		return jsontext.AppendASCII(dst, v)
	case json.Number:
		return appendNumber(dst, v)
	case int:
		return strconv.AppendInt(dst, int64(v), 10)
	case int64:
		return strconv.AppendInt(dst, v, 10)
	case error:
		return jsontext.AppendASCII(dst, v.Error())
	case object:
		return appendMembers(dst, v, depth)
	case map[string]any:
		ordered := make(object, 0, len(v))
		for _, key := range sorted.Keys(v) {
			ordered = append(ordered, member{key, v[key]})
		}
		return appendMembers(dst, ordered, depth)
	case []any:
		return appendList(dst, v, depth)
	case []string:
		return appendList(dst, v, depth)
	case []ID:
		return appendList(dst, v, depth)
	case ID:
		return v.append(dst)
	}
	if text, err := json.Marshal(v); err == nil {
		return append(dst, text...)
	}
	return jsontext.AppendASCII(dst, fmt.Sprint(v))
}

// appendNumber appends n unchanged. A json.Number can hold any text, so an invalid one
// is written as a string.
func appendNumber(dst []byte, n json.Number) []byte {
	if _, err := strconv.ParseFloat(string(n), 64); err != nil || !json.Valid([]byte(n)) {
		return jsontext.AppendASCII(dst, string(n))
	}
	return append(dst, n...)
}

func appendMembers(dst []byte, members object, depth int) []byte {
	dst = append(dst, '{')
	for i, m := range members {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = jsontext.AppendASCII(dst, m.key)
		dst = append(dst, ": "...)
		dst = appendJSON(dst, m.value, depth+1)
	}
	return append(dst, '}')
}

func appendList[T any](dst []byte, list []T, depth int) []byte {
	return jsontext.AppendArray(dst, list, func(dst []byte, v T) []byte { return appendJSON(dst, v, depth+1) })
}
