package main

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// get returns the value of a key in a mapping, or nil. n may be nil.
func get(n *yaml.Node, key string) *yaml.Node {
	for k, v := range entries(n) {
		if k == key {
			return v
		}
	}
	return nil
}

// entries iterates over a mapping in the order of the document. n may be nil.
func entries(n *yaml.Node) iter.Seq2[string, *yaml.Node] {
	return func(yield func(string, *yaml.Node) bool) {
		if n == nil || n.Kind != yaml.MappingNode {
			return
		}
		for pair := range slices.Chunk(n.Content, 2) {
			if !yield(pair[0].Value, pair[1]) {
				return
			}
		}
	}
}

// items returns the items of a sequence. n may be nil.
func items(n *yaml.Node) []*yaml.Node {
	if n == nil {
		return nil
	}
	return n.Content
}

// text returns the scalar under a key, or "".
func text(n *yaml.Node, key string) string {
	if v := get(n, key); v != nil {
		return v.Value
	}
	return ""
}

// texts returns the list of strings under key in the YAML mapping n.
func texts(n *yaml.Node, key string) []string {
	list := items(get(n, key))
	values := make([]string, 0, len(list))
	for _, item := range list {
		values = append(values, item.Value)
	}
	return values
}

func isTrue(n *yaml.Node, key string) bool { return text(n, key) == "true" }

// fail records an error at the line of n.
func (g *generator) fail(n *yaml.Node, format string, args ...any) {
	g.errs = append(g.errs, fmt.Errorf("line %d: %s", n.Line, fmt.Sprintf(format, args...)))
}

// resolve follows the $ref of n, if it has one.
func (g *generator) resolve(n *yaml.Node) *yaml.Node {
	ref := text(n, "$ref")
	if ref == "" {
		return n
	}
	target := g.root
	for key := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
		target = get(target, key)
	}
	if target == nil {
		g.fail(n, "%s doesn't exist", ref)
		return n
	}
	return target
}

// allowKeys records an error for each key of n that isn't in the space-separated list
// "allowed".
func (g *generator) allowKeys(n *yaml.Node, allowed string) {
	for key, value := range entries(n) {
		if !slices.Contains(strings.Fields(allowed), key) {
			g.fail(value, "the server doesn't support %q here, only: %s", key, allowed)
		}
	}
}

// choice returns the value of an optional key. It reports an error if the value isn't one
// of the space-separated choices.
func (g *generator) choice(n *yaml.Node, key, choices string) string {
	value := text(n, key)
	if value != "" && !slices.Contains(strings.Fields(choices), value) {
		g.fail(n, "%s is %q, want one of: %s", key, value, choices)
	}
	return value
}

// asJSON returns the value under a key as JSON, or "".
func (g *generator) asJSON(n *yaml.Node, key string) string {
	node := get(n, key)
	if node == nil {
		return ""
	}
	var value any
	if err := node.Decode(&value); err != nil {
		g.fail(node, "%v", err)
	}
	encoded, err := json.Marshal(value)
	if err != nil {
		g.fail(node, "%v", err)
	}
	return string(encoded)
}
