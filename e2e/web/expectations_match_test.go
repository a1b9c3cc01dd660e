package web

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// matchValue returns an error unless got satisfies the expectation want. An object may have
// extra members. A list must have the expected items in order, and may have extra items
// unless the expected list is empty. The parameter at is the value's path, for error
// messages.
func matchValue(at string, want, got any) error {
	switch want := want.(type) {
	case map[string]any:
		if slices.ContainsFunc(slices.Collect(maps.Keys(want)), func(name string) bool { return strings.HasPrefix(name, "$") }) {
			return matchPattern(at, want, got)
		}
		if object, ok := got.(map[string]any); ok {
			return matchObject(at, want, object)
		}
	case []any:
		if list, ok := got.([]any); ok && (len(want) > 0 || len(list) == 0) {
			return matchList(at, want, list)
		}
	case json.Number:
		if number, ok := got.(json.Number); ok && compareValues(want, number) == 0 {
			return nil
		}
	default:
		if want == got {
			return nil
		}
	}
	return fmt.Errorf("%s is %s, want %s", at, brief(got), brief(want))
}

func matchObject(at string, want, got map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		member, ok := got[name]
		if !ok {
			return fmt.Errorf("%s lacks %q", at, name)
		}
		if err := matchValue(at+"."+name, want[name], member); err != nil {
			return err
		}
	}
	return nil
}

func matchList(at string, want, got []any) error {
	next := 0
	for i, item := range want {
		skipped := slices.IndexFunc(got[next:], func(candidate any) bool { return matchValue(at, item, candidate) == nil })
		switch {
		case skipped >= 0:
			next += skipped + 1
		case next < len(got):
			return matchValue(fmt.Sprintf("%s[%d]", at, next), item, got[next])
		default:
			return fmt.Errorf("%s has %d items, and lacks the expected item %d, %s", at, len(got), i, brief(item))
		}
	}
	return nil
}

// matchPattern handles {"$any": true} and {"$type": T}, with an optional "$nonempty".
func matchPattern(at string, want map[string]any, got any) error {
	for name, value := range want {
		var ok bool
		switch name {
		case "$any":
			ok = true
		case "$nonempty":
			ok = got != ""
		case "$type":
			ok = hasType(got, fmt.Sprint(value))
		default:
			return fmt.Errorf("%s: unknown matcher %s", at, name)
		}
		if !ok {
			return fmt.Errorf("%s is %s, want %s", at, brief(got), brief(want))
		}
	}
	return nil
}

// hasType reports whether v has a type, named as in JSON Schema or Python.
func hasType(v any, name string) bool {
	var names string
	switch v := v.(type) {
	case nil:
		names = "null"
	case bool:
		names = "boolean bool"
	case string:
		names = "string str"
	case []any:
		names = "array list"
	case map[string]any:
		names = "object dict"
	case json.Number:
		names = "number float"
		if !strings.ContainsAny(string(v), ".eE") {
			names = "number integer int"
		}
	}
	return slices.Contains(strings.Fields(names), name)
}

// brief returns the start of a value's JSON.
func brief(v any) string {
	text, _ := json.Marshal(v)
	return fmt.Sprintf("%.300s", text)
}

func TestExpectations_Match(t *testing.T) {
	for _, test := range []struct {
		want, got string
		ok        bool
	}{
		{`{"a":1}`, `{"a":1.0,"b":2}`, true},
		{`{"a":1}`, `{"a":"1"}`, false},
		{`{"a":{"$any":true}}`, `{"a":null}`, true},
		{`{"a":{"$any":true}}`, `{}`, false},
		{`[1,3]`, `[1,2,3]`, true},
		{`[3,1]`, `[1,2,3]`, false},
		{`[1,1]`, `[1]`, false},
		{`[]`, `[1]`, false},
		{`"a"`, `["a"]`, false},
		{`{"$type":"integer"}`, `7`, true},
		{`{"$type":"integer"}`, `7.5`, false},
		{`{"$type":"integer"}`, `true`, false},
		{`{"$type":"colour"}`, `"red"`, false},
		{`{"$type":"string","$nonempty":true}`, `""`, false},
		{`{"$regex":"a"}`, `"a"`, false},
	} {
		var both [2]any
		if err := decodeJSON([]byte("["+test.want+","+test.got+"]"), &both); err != nil {
			t.Fatal(err)
		}
		if err := matchValue("value", both[0], both[1]); (err == nil) != test.ok {
			t.Errorf("%s against %s: %v", test.got, test.want, err)
		}
	}
}
