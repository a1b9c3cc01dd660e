package wdb

import (
	"errors"

	"testudo/internal/platform/cjson"
)

// errJSON is returned for text that isn't valid in the socket's JSON dialect
// (docs/internals/agentdb.md#json). That is cJSON's, except that every \u needs
// four hexadecimal digits.
var errJSON = errors.New("not JSON")

// decode parses a complete JSON text.
func decode(text string) (cjson.Value, error) {
	var d cjson.Document
	if root, ok := d.Parse(text); ok && !d.HasBadEscape() && d.AtEnd() {
		return root, nil
	}
	return cjson.Value{}, errJSON
}

// decodePrefix is like decode, but ignores any text after the first value.
func decodePrefix(text string) (cjson.Value, error) {
	var d cjson.Document
	if root, ok := d.Parse(text); ok && !d.HasBadEscape() {
		return root, nil
	}
	return cjson.Value{}, errJSON
}

// optionalText returns a pointer to the content of a string, or nil for other values.
func optionalText(v cjson.Value) *string {
	if !v.IsString() {
		return nil
	}
	return new(v.Text())
}
