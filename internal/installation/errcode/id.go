package errcode

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"

	"testudo/internal/platform/jsontext"
)

// ID identifies a resource that an error is about. It is a string, such as agent "001"
// or a node name, or an integer, as for rules and users. It is encoded as a JSON string
// or number accordingly. IDs can be compared with ==.
type ID struct {
	text   string
	number bool
}

// TextID returns an ID that is encoded as a string.
func TextID(text string) ID { return ID{text: text} }

// TextIDs returns a TextID for each of texts.
func TextIDs(texts ...string) []ID {
	ids := make([]ID, len(texts))
	for i, text := range texts {
		ids[i] = TextID(text)
	}
	return ids
}

// NumberID returns an ID that is encoded as a number.
func NumberID(n int64) ID { return ID{text: strconv.FormatInt(n, 10), number: true} }

// String returns the ID's text or digits, without quotes.
func (id ID) String() string { return id.text }

// IsNumber reports whether the ID is encoded as a number.
func (id ID) IsNumber() bool { return id.number }

// Compare orders IDs: numbers come first, sorted by value, followed by strings.
func (id ID) Compare(other ID) int {
	switch {
	case id.number && other.number:
		a, _ := strconv.ParseInt(id.text, 10, 64)
		b, _ := strconv.ParseInt(other.text, 10, 64)
		return cmp.Compare(a, b)
	case id.number:
		return -1
	case other.number:
		return 1
	}
	return cmp.Compare(id.text, other.text)
}

// MarshalJSON encodes the ID as a JSON string or number.
func (id ID) MarshalJSON() ([]byte, error) { return id.append(nil), nil }

func (id ID) append(dst []byte) []byte {
	if id.number {
		return append(dst, id.text...)
	}
	return jsontext.AppendASCII(dst, id.text)
}

// UnmarshalJSON decodes a JSON string or number. It rejects a number that isn't a
// 64-bit integer.
func (id *ID) UnmarshalJSON(data []byte) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		return fmt.Errorf("read id: %w", err)
	}
	got, ok := toID(v)
	if !ok {
		return fmt.Errorf("read id: %.40q is neither a string nor a whole number", data)
	}
	*id = got
	return nil
}

// toID converts a decoded JSON string or integer to an ID.
func toID(v any) (id ID, ok bool) {
	switch v := v.(type) {
	case string:
		return TextID(v), true
	case json.Number:
		n, err := strconv.ParseInt(v.String(), 10, 64)
		return NumberID(n), err == nil
	}
	return ID{}, false
}
