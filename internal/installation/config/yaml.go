package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// parseYAML parses a YAML file with one document. It returns nil for an empty file.
// Errors are *lineError.
func parseYAML(data []byte) (*node, error) {
	data, err := cleanText(data)
	if err != nil {
		return nil, err
	}
	dec := yaml.NewDecoder(bytes.NewReader(data))
	var document, second yaml.Node
	switch err := dec.Decode(&document); {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil:
		return nil, yamlFault(err, data)
	}
	switch err := dec.Decode(&second); {
	case err == nil:
		return nil, &lineError{max(second.Line, 1), "a second document begins here"}
	case !errors.Is(err, io.EOF):
		return nil, yamlFault(err, data)
	}
	if len(document.Content) != 1 {
		return nil, nil
	}
	return fromYAML(document.Content[0], 0)
}

var yamlLine = lazyregexp.New(`^yaml: (?:line (\d+): )?(.*)$`)

// yamlBadSpace finds a tab in the indentation, or a no-break space outside a comment.
var yamlBadSpace = lazyregexp.New(`(?m)^(?: *\t|[^#\n]*\x{a0})`)

func yamlFault(err error, data []byte) error {
	parts := yamlLine.FindStringSubmatch(err.Error())
	if parts == nil {
		return &lineError{1, strconv.QuoteToGraphic(err.Error())}
	}
	line, _ := strconv.Atoi(parts[1])
	if at := yamlBadSpace.FindIndex(data); at != nil {
		parts[2] += fmt.Sprintf("; line %d has a tab or a no-break space: use plain spaces", textfile.LineAt(string(data), at[0]))
	}
	return &lineError{max(line, 1), parts[2]}
}

// fromYAML converts a YAML node. It refuses anchors and aliases, which a settings file
// doesn't need and which can expand without bound.
func fromYAML(y *yaml.Node, depth int) (*node, error) {
	n := &node{line: y.Line}
	switch {
	case depth > maxDepth:
		return nil, &lineError{y.Line, fmt.Sprintf("nested deeper than %d", maxDepth)}
	case y.Kind == yaml.AliasNode || y.Anchor != "":
		return nil, &lineError{y.Line, "anchors and aliases are not supported"}
	}
	switch y.Kind {
	case yaml.MappingNode:
		n.kind = kindObject
		for i := 0; i+1 < len(y.Content); i += 2 {
			key := y.Content[i]
			if key.Kind != yaml.ScalarNode {
				return nil, &lineError{key.Line, "a key is not a string"}
			}
			value, err := fromYAML(y.Content[i+1], depth+1)
			if err != nil {
				return nil, err
			}
			if err := n.addMember(key.Value, key.Line, value); err != nil {
				return nil, err
			}
		}
	case yaml.SequenceNode:
		n.kind = kindList
		for _, element := range y.Content {
			value, err := fromYAML(element, depth+1)
			if err != nil {
				return nil, err
			}
			n.list = append(n.list, value)
		}
	default:
		n.kind, n.text = yamlScalar(y)
	}
	return n, nil
}

// yamlScalar returns the kind of a scalar, and its text in JSON form.
func yamlScalar(y *yaml.Node) (kind, string) {
	switch y.ShortTag() {
	case "!!null":
		return kindNull, y.Value
	case "!!bool":
		if text := strings.ToLower(y.Value); text == "true" || text == "false" {
			return kindBool, text
		}
	case "!!int", "!!float":
		// Convert forms such as 1_000, 0x10 and 0o10 to plain decimal. Leave a number
		// with a leading zero as it is, because it is ambiguous: 010 is 8 in YAML 1.1
		// but 10 in YAML 1.2.
		if number, err := strconv.ParseInt(y.Value, 0, 64); err == nil && !leadingZero.MatchString(y.Value) {
			return kindNumber, strconv.FormatInt(number, 10)
		}
		return kindNumber, y.Value
	case "!!str":
		if decimal.MatchString(y.Value) { // templates quote numbers; a setting for text takes a number too
			return kindNumber, y.Value
		}
	}
	return kindText, y.Value
}

var (
	leadingZero = lazyregexp.New(`^[-+]?0[0-9_]+$`)
	decimal     = lazyregexp.New(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?$`)
)

// flag interprets the value as a boolean. It accepts "true", "yes", "on", "false", "no"
// and "off", in any letter case.
func (n *node) flag() (value, ok bool) {
	switch strings.ToLower(n.text) {
	case "true", "yes", "on":
		return true, true
	case "false", "no", "off":
		return false, true
	}
	return false, false
}
