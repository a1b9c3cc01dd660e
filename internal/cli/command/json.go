package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/terminal"
)

// commonNames maps JSON field names to the aliases that all commands share
// (docs/reference/commands.md). Many reports take their field names from a protocol or an earlier
// release. Those fields stay, and their values are repeated under the alias.
var commonNames = map[string]struct {
	name   string
	beside string // add the alias only if the same object also has a field with this name
}{
	"ip":        {"address", "name"},
	"status":    {"state", "name"},
	"by_status": {"by_state", "by_node"},
	"node_name": {"node", "id"},
	"name":      {"node", "type"},
	"type":      {"role", "name"},
	"detail":    {"text", "since"},
	"advice":    {"remedy", "severity"},
	"error":     {"code", "severity"},
	"problem":   {"error", "problem"},
}

// WriteJSON writes a value as indented JSON, adding the alias fields from
// [commonNames].
func WriteJSON(w io.Writer, v any) error { return writeWithAliases(w, v, "  ") }

// WriteLine is like WriteJSON, but writes a single line.
func WriteLine(w io.Writer, v any) error { return writeWithAliases(w, v, "") }

// WritePlainJSON is like WriteJSON, but adds no aliases. It is for alerts and agents' data, in which
// a member such as "type" has another meaning.
func WritePlainJSON(w io.Writer, v any) error { return encodeJSON(w, v, "  ") }

func writeWithAliases(w io.Writer, v any, indent string) error {
	text, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	withAliases, err := withCommonNames(dec)
	if err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return encodeJSON(w, withAliases, indent)
}

func encodeJSON(w io.Writer, v any, indent string) error {
	var encoded bytes.Buffer
	enc := json.NewEncoder(&encoded)
	enc.SetIndent("", indent)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	if _, err := io.WriteString(w, terminal.Escape(encoded.String())); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

// withCommonNames decodes the next JSON value and adds the alias fields from
// [commonNames] to every object in it.
func withCommonNames(dec *json.Decoder) (any, error) {
	token, err := dec.Token()
	if _, nested := token.(json.Delim); !nested {
		return token, err
	}
	items := []any{} // for an object, alternating names and values
	for dec.More() {
		item, err := withCommonNames(dec)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	if _, err := dec.Token(); err != nil || token == json.Delim('[') {
		return items, err
	}
	object := new(jsontext.Object)
	has := map[any]bool{}
	for i := 0; i < len(items); i += 2 {
		object.Add(items[i].(string), items[i+1])
		has[items[i]] = true
	}
	for i := 0; i < len(items); i += 2 {
		if common, ok := commonNames[items[i].(string)]; ok && has[common.beside] && !has[common.name] {
			object.Add(common.name, items[i+1])
		}
	}
	return object, nil
}

// OrEmpty replaces a nil slice with an empty one, so that it is encoded as [] and not
// null.
func OrEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// OptionalTime returns t in UTC, or nil if t is zero.
func OptionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}
