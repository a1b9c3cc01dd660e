package apidocs

import (
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// node is a value in the contract. Its zero value stands for a missing one, and all
// methods accept it. Unlike a decoded map, it keeps the order of the document.
type node struct {
	value *yaml.Node
	root  *yaml.Node
}

func parseDocument(text string) (node, error) {
	var file yaml.Node
	if err := yaml.Unmarshal([]byte(text), &file); err != nil {
		return node{}, err
	}
	if len(file.Content) == 0 {
		return node{}, errors.New("the document is empty")
	}
	return node{file.Content[0], file.Content[0]}, nil
}

// get descends through the given keys, and follows a $ref after each.
func (n node) get(keys ...string) node {
	for _, key := range keys {
		n = n.child(key).resolve()
	}
	return n
}

func (n node) child(key string) node {
	for k, v := range n.entries() {
		if k == key {
			return v
		}
	}
	return node{}
}

func (n node) resolve() node {
	ref, ok := strings.CutPrefix(n.child("$ref").text(), "#/")
	if !ok {
		return n
	}
	return node{n.root, n.root}.get(strings.Split(ref, "/")...)
}

// entries iterates over a mapping. It doesn't follow references.
func (n node) entries() iter.Seq2[string, node] {
	return func(yield func(string, node) bool) {
		if n.value == nil || n.value.Kind != yaml.MappingNode {
			return
		}
		for pair := range slices.Chunk(n.value.Content, 2) {
			if !yield(pair[0].Value, node{pair[1], n.root}) {
				return
			}
		}
	}
}

// items returns the items of a sequence, with their references followed.
func (n node) items() []node {
	if n.value == nil {
		return nil
	}
	items := make([]node, len(n.value.Content))
	for i, item := range n.value.Content {
		items[i] = node{item, n.root}.resolve()
	}
	return items
}

// text returns the value of a YAML scalar as a string, or "" if the node is missing or
// isn't a scalar.
func (n node) text() string {
	if n.value == nil {
		return ""
	}
	return n.value.Value
}

// texts returns the items of a YAML sequence as strings.
func (n node) texts() []string {
	items := n.items()
	texts := make([]string, 0, len(items))
	for _, item := range items {
		texts = append(texts, item.text())
	}
	return texts
}

// appendJSON appends the value as JSON. References stay as they are.
func (n node) appendJSON(out []byte) (_ []byte, err error) {
	brackets := map[yaml.Kind]string{yaml.MappingNode: "{}", yaml.SequenceNode: "[]"}[n.value.Kind]
	if brackets == "" {
		var scalar any
		if err := n.value.Decode(&scalar); err != nil {
			return nil, err
		}
		encoded, err := json.Marshal(scalar)
		return append(out, encoded...), err
	}
	out = append(out, brackets[0])
	for i, child := range n.value.Content {
		if i%2 == 1 && n.value.Kind == yaml.MappingNode {
			out = append(out, ':')
		} else if i > 0 {
			out = append(out, ',')
		}
		if out, err = (node{value: child}).appendJSON(out); err != nil {
			return nil, err
		}
	}
	return append(out, brackets[1]), nil
}
