package sigma

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/analysis/rules/sigmawindow"
	"testudo/internal/platform/sorted"
)

// selection compiles a map of fields, a list of such maps, or a list of keywords.
func (l *loader) selection(definition *yaml.Node) (*node, error) {
	var alternatives []*node
	keywords := &yaml.Node{Kind: yaml.SequenceNode, Line: definition.Line}
	for _, item := range items(definition) {
		if item.Kind != yaml.MappingNode {
			keywords.Content = append(keywords.Content, item)
			continue
		}
		if err := checkKeys(item, "a selection"); err != nil {
			return nil, err
		}
		var tests []*node
		for key, values := range pairs(item) {
			n, err := l.test(key, values)
			if err != nil {
				return nil, err
			}
			tests = append(tests, n)
		}
		if tests == nil {
			return nil, mistake(item, "a selection is empty; add a field")
		}
		alternatives = append(alternatives, join(opAnd, tests))
	}
	if keywords.Content != nil || alternatives == nil {
		n, err := l.test(&yaml.Node{Line: definition.Line}, keywords)
		if err != nil {
			return nil, err
		}
		alternatives = append(alternatives, n)
	}
	return join(opOr, alternatives), nil
}

// modifiers holds the modifiers of one key.
type modifiers struct {
	kind       string   // "re", "cidr", "fieldref", "exists", a comparison such as "lt", or "" for texts
	position   position // from contains, startswith or endswith
	transforms []string // windash and the encodings, in their order
	reFlags    string
	timePart   string

	all, cased, neq, expand bool
}

var positions = map[string]position{"contains": anywhere, "startswith": atStart, "endswith": atEnd}

// reFlags has the letter of each modifier that may follow "re". The long names are pySigma's.
var reFlags = map[string]string{"i": "i", "m": "m", "s": "s", "ignorecase": "i", "multiline": "m", "dotall": "s"}

func parseModifiers(key *yaml.Node, names []string) (m modifiers, _ error) {
	flags := map[string]*bool{"all": &m.all, "cased": &m.cased, "neq": &m.neq, "expand": &m.expand}
	kinds := []string{"re", "cidr", "fieldref", "exists", "gt", "gte", "lt", "lte"}
	isValid := true
	for _, name := range names {
		switch {
		case flags[name] != nil:
			*flags[name] = true
		case positions[name] != whole:
			isValid, m.position = isValid && m.position == whole, positions[name]
		case transforms[name] != nil:
			m.transforms = append(m.transforms, name)
		case reFlags[name] != "":
			m.reFlags += reFlags[name]
		case timeParts[name] != nil:
			isValid, m.timePart = isValid && m.timePart == "", name
		case slices.Contains(kinds, name):
			isValid, m.kind = isValid && m.kind == "", name
		default:
			known := slices.Concat(kinds, slices.Collect(maps.Keys(flags)), slices.Collect(maps.Keys(positions)), slices.Collect(maps.Keys(transforms)), slices.Collect(maps.Keys(timeParts)))
			return m, mistake(key, "the modifier %.64q is unknown; use one of %s", name, strings.Join(sorted.Strings(slices.Values(known)), ", "))
		}
	}
	if m.timePart != "" && m.kind == "" {
		m.kind = "eq"
	}
	if !isValid || !m.fitKind() {
		return m, mistake(key, "the modifiers of %.100q don't go together; remove one, or use two keys", key.Value)
	}
	return m, nil
}

// fitKind reports whether the kind of comparison allows all other modifiers.
func (m *modifiers) fitKind() bool {
	takesPosition := m.kind == "" || m.kind == "re" || m.kind == "fieldref"
	switch {
	case m.transforms != nil && m.kind != "":
		return false
	case m.reFlags != "" && m.kind != "re":
		return false
	case m.position != whole && !takesPosition:
		return false
	}
	return m.timePart == "" || slices.Contains(sigmawindow.Operators, m.kind)
}

// test compiles a key such as "Image|endswith" with its values. A key without a field searches
// the whole event.
func (l *loader) test(key, values *yaml.Node) (*node, error) {
	parts := strings.Split(key.Value, "|")
	m, err := parseModifiers(key, parts[1:])
	if err != nil {
		return nil, err
	}
	field := keywordsField
	if parts[0] != "" {
		if field, err = l.field(key, parts[0]); err != nil {
			return nil, err
		}
	} else if m.position == whole && m.kind == "" {
		m.position = anywhere
	}
	l.hasKeywords = l.hasKeywords || field == keywordsField
	l.hasAnchoredKeywords = l.hasAnchoredKeywords || field == keywordsField && m.position != anywhere
	newNode := func(op operator) *node { return &node{op: op, field: field, key: key.Value, line: key.Line} }
	var nodes []*node
	var test *node
	for _, item := range items(values) {
		size := 1 // values counts the rest
		if test == nil || m.all || isNull(item) {
			size = testBytes
		}
		switch err := l.spend(item, size); {
		case err != nil:
			return nil, err
		case item.Kind != yaml.ScalarNode:
			return nil, mistake(item, "a value of %.100q is a list or a map; check the indentation, or put it in single quotes", key.Value)
		case m.kind == "exists" && strings.EqualFold(item.Value, "true"):
			nodes = append(nodes, newNode(opExists))
		case m.kind == "exists" && strings.EqualFold(item.Value, "false"):
			nodes = append(nodes, negate(newNode(opExists)))
		case m.kind == "exists":
			return nil, mistake(item, "'exists' takes true or false, not %.64q", item.Value)
		case item.Tag != "" && !strings.HasPrefix(item.Tag, "!!"):
			return nil, mistake(item, "YAML reads %.64q as a tag; put the value in single quotes", item.Tag)
		case isNull(item) && (field == keywordsField || m.kind != "" || m.position != whole):
			return nil, mistake(item, "a value is missing, or YAML reads it as a comment or as null; put it in single quotes")
		case isNull(item):
			nodes = append(nodes, newNode(opNull))
		default:
			compiled, err := l.values(item, &m)
			if err != nil {
				return nil, err
			}
			if test == nil || m.all {
				test = newNode(opTest)
				nodes = append(nodes, test)
			}
			test.direct = append(test.direct, compiled...)
		}
	}
	if nodes == nil {
		return nil, mistake(values, "the list of values is empty; add one")
	}
	n := join(map[bool]operator{true: opAnd, false: opOr}[m.all], nodes)
	if m.neq {
		n = negate(n)
	}
	return n, nil
}
