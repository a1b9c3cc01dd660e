package web

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/testkit/apitest"
)

// variables maps variable names to their values, which are predefined or saved by earlier
// lines of a test.
type variables map[string]any

// newVariables returns the predefined variables, which no line saves.
func newVariables() variables {
	const longest = 65535 - len("1:API-Webhook:") // the analysis accepts at most 65,535 bytes, including this prefix
	return variables{
		"big_events_payload": slices.Repeat([]any{"event"}, 101),
		"max_size_event":     strings.Repeat("a", longest),
		"large_event":        strings.Repeat("a", longest+1),
	}
}

// findValue returns the value at a path such as "data.affected_items[0].name".
func findValue(v any, path string) (found any, ok bool) {
	for step := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' || r == '[' || r == ']' }) {
		switch parent := v.(type) {
		case map[string]any:
			if v, ok = parent[step]; !ok {
				return nil, false
			}
		case []any:
			i, err := strconv.Atoi(step)
			if err != nil || i < 0 || i >= len(parent) {
				return nil, false
			}
			v = parent[i]
		default:
			return nil, false
		}
	}
	return v, true
}

// expander replaces the variables and named bodies in the values of a line.
type expander struct {
	variables variables
	node      *apitest.Node // the node that the line is about
	err       error         // the error for the last unknown name
}

// variableReference matches "${NAME}", and the form "{NAME}" that some names with a dash use.
var variableReference = regexp.MustCompile(`\$?\{([\w.\[\]-]+)\}`)

// value returns a copy of v with all variable references expanded.
func (e *expander) value(v any) any {
	switch v := v.(type) {
	case string:
		return e.text(v)
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			list[i] = e.value(item)
		}
		return list
	case map[string]any:
		if name, ok := v["$var"].(string); ok {
			return e.variable(name, v["$as"])
		}
		object := make(map[string]any, len(v))
		for name, member := range v {
			object[name] = e.value(member)
		}
		return object
	}
	return v
}

// variable returns the value of {"$var": name, "$as": form}.
func (e *expander) variable(name string, form any) any {
	v, ok := findValue(map[string]any(e.variables), name)
	switch {
	case !ok:
		e.err = fmt.Errorf("no earlier line has saved %s", name)
	case form == "integer", form == "number":
		return json.Number(fmt.Sprint(v))
	case form != nil && form != "raw" && !hasType(v, fmt.Sprint(form)):
		e.err = fmt.Errorf("%s can't be used as %v", name, form)
	}
	return v
}

// installed is the home directory that the expectations assume. It is replaced by the
// node's real home, because an upgrade package must be inside the home.
const installed = "/var/ossec/"

func (e *expander) text(text string) string {
	if name, ok := strings.CutPrefix(text, "$fixture:"); ok {
		body, ok := namedBody(name, e.node)
		if !ok {
			e.err = fmt.Errorf("there is no body named %s", name)
		}
		return body
	}
	if what, ok := strings.CutPrefix(text, "$gen:"); ok {
		length, err := strconv.ParseUint(strings.TrimPrefix(what, "name:"), 10, 20)
		if err != nil {
			e.err = fmt.Errorf("can't generate %s", what)
		}
		return strings.Repeat("n", int(length))
	}
	if name, ok := strings.CutPrefix(text, installed); ok {
		return e.node.Home + "/" + name
	}
	return variableReference.ReplaceAllStringFunc(text, func(whole string) string {
		name := strings.Trim(whole, "${}")
		if _, ok := findValue(map[string]any(e.variables), name); !ok && whole[0] != '$' {
			return whole
		}
		return fmt.Sprint(e.variable(name, nil))
	})
}
