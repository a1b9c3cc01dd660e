package sigma

import (
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// pairs returns the members of a mapping, and nothing for nil and other nodes.
func pairs(n *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) {
		for i := 0; n != nil && n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
			if !yield(n.Content[i], n.Content[i+1]) {
				return
			}
		}
	}
}

// member returns the value of a key, or nil.
func member(n *yaml.Node, name string) *yaml.Node {
	for key, value := range pairs(n) {
		if key.Value == name {
			return value
		}
	}
	return nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// items returns the elements of a list. Any other node counts as a list of one, and nil as empty.
func items(n *yaml.Node) []*yaml.Node {
	switch {
	case n == nil:
		return nil
	case n.Kind == yaml.SequenceNode:
		return n.Content
	}
	return []*yaml.Node{n}
}

// textsOf returns the texts that a key has, alone or in a list.
func textsOf(n *yaml.Node, name string) []string { return textsIn(member(n, name)) }

// textsIn returns the text of a scalar, or the texts of a list.
func textsIn(n *yaml.Node) (texts []string) {
	for _, item := range items(n) {
		if item.Kind == yaml.ScalarNode && !isNull(item) {
			texts = append(texts, strings.TrimSpace(item.Value))
		}
	}
	return texts
}

// textOf returns the text that a key has, or "". It joins the texts of a list.
func textOf(n *yaml.Node, name string) string { return strings.Join(textsOf(n, name), ", ") }

// checkKeys returns an error unless n is a mapping in which each key occurs once. If allowed
// lists keys, others are errors too. what names n in the error.
func checkKeys(n *yaml.Node, what string, allowed ...string) error {
	if n.Kind != yaml.MappingNode {
		return mistake(n, "%s must consist of lines 'KEY: VALUE'; check the indentation", what)
	}
	lines := make(map[string]int)
	for key := range pairs(n) {
		switch {
		case key.Kind != yaml.ScalarNode:
			return mistake(key, "a key of %s isn't a text; put it in single quotes", what)
		case allowed != nil && !slices.Contains(allowed, key.Value):
			return mistake(key, "%s has the unknown key %.64q; it can have %s", what, key.Value, strings.Join(allowed, ", "))
		case lines[key.Value] != 0:
			return mistake(key, "%s has the key %.64q in line %d already; join the values in a list, or use a second selection", what, key.Value, lines[key.Value])
		}
		lines[key.Value] = key.Line
	}
	return nil
}
