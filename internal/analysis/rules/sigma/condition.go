package sigma

import (
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/platform/sorted"
)

// node is a part of a rule's condition.
type node struct {
	op       operator
	isShared bool // the node is a filter's, so it belongs to no single group
	children []*node

	// A test holds if one of the field's values has one of the test's values.
	field  int32
	mark   int32       // the index sets Matcher.marks[mark] for a match, and the next one for a hint
	index  *fieldIndex // finds most values; may be nil
	direct []*value    // the values that are always tried
	hinted []*value    // those that are tried only if the index has found one of their texts

	// For explanations.
	selection string // the name of the selection or filter that the node stands for
	key       string // key of a test
	line      int
}

type operator uint8

const (
	opAnd operator = iota
	opOr
	opNot
	opTest
	opExists
	opNull // the field is missing, or JSON's null
)

// join returns a node that combines nodes, or the only one of them.
func join(op operator, nodes []*node) *node {
	if len(nodes) == 1 {
		return nodes[0]
	}
	return &node{op: op, children: nodes}
}

func negate(n *node) *node { return &node{op: opNot, children: []*node{n}} }

// holdsWithoutSelections returns the value of a condition if all its selections are false.
func (n *node) holdsWithoutSelections() bool {
	switch {
	case n.selection != "" || n.children == nil:
		return false
	case n.op == opNot:
		return !n.children[0].holdsWithoutSelections()
	case n.op == opOr:
		return slices.ContainsFunc(n.children, (*node).holdsWithoutSelections)
	}
	return !slices.ContainsFunc(n.children, func(child *node) bool { return !child.holdsWithoutSelections() })
}

// detection compiles the selections and the condition of a rule or a filter. other names a
// further key of the section, which is skipped.
func (l *loader) detection(file string, section *yaml.Node, other string) (*node, error) {
	if err := checkKeys(section, "the detection"); err != nil {
		return nil, err
	}
	if len(textOf(section, "condition")) > maxCondition {
		return nil, mistake(member(section, "condition"), "the condition is longer than %d MiB; use '1 of' or 'all of'",
			maxCondition>>20)
	}
	p := conditionParser{loader: l, definitions: map[string]*yaml.Node{}, compiled: map[string]*node{}, sizes: map[string]int{}}
	for key, definition := range pairs(section) {
		if key.Value != "condition" && key.Value != other {
			p.selections, p.definitions[key.Value] = append(p.selections, key.Value), definition
		}
	}
	var alternatives []*node
	for _, condition := range items(member(section, "condition")) {
		n, err := p.parse(condition)
		if err != nil {
			return nil, err
		}
		alternatives = append(alternatives, n)
	}
	if alternatives == nil {
		return nil, mistake(section, "there is no 'condition' beside the selections; add one")
	}
	for _, name := range p.selections {
		if p.compiled[name] == nil {
			l.warn(file, p.definitions[name].Line, "The Sigma selection %.64q has no effect, because the condition doesn't use it. Add it there, or remove it.", name)
		}
	}
	return join(opOr, alternatives), nil
}

var brackets = strings.NewReplacer("(", " ( ", ")", " ) ")

type conditionParser struct {
	*loader
	selections  []string
	definitions map[string]*yaml.Node
	compiled    map[string]*node
	sizes       map[string]int // the bytes of the budget that each selection has used

	at    *yaml.Node // the condition
	words []string   // its unread part
}

// parse compiles one condition.
func (p *conditionParser) parse(condition *yaml.Node) (*node, error) {
	p.at = condition
	if strings.Contains(p.at.Value, "|") {
		return nil, mistake(p.at, "aggregations after '|' belong to Sigma 1; write a correlation instead")
	}
	p.words = strings.Fields(brackets.Replace(p.at.Value))
	n, err := p.list(opOr, 0)
	if err != nil {
		return nil, err
	}
	if len(p.words) > 0 {
		return nil, mistake(p.at, "the condition has %.64q where 'and', 'or' or its end should be; correct it", p.words[0])
	}
	return n, nil
}

func (p *conditionParser) accept(word string) bool {
	found := len(p.words) > 0 && strings.EqualFold(p.words[0], word)
	if found {
		p.words = p.words[1:]
	}
	return found
}

// list parses operands that are joined by op.
func (p *conditionParser) list(op operator, depth int) (*node, error) {
	word, operand := "and", p.operand
	if op == opOr {
		word, operand = "or", func(depth int) (*node, error) { return p.list(opAnd, depth) }
	}
	var operands []*node
	for more := true; more; more = p.accept(word) {
		n, err := operand(depth)
		if err != nil {
			return nil, err
		}
		operands = append(operands, n)
	}
	return join(op, operands), nil
}

func (p *conditionParser) operand(depth int) (*node, error) {
	switch {
	case depth > maxDepth:
		return nil, mistake(p.at, "the condition is nested more than %d levels deep; simplify it", maxDepth)
	case len(p.words) == 0:
		return nil, mistake(p.at, "the condition ends where the name of a selection should be; complete it")
	case p.accept("not"):
		n, err := p.operand(depth + 1)
		return negate(n), err
	case p.accept("("):
		n, err := p.list(opOr, depth+1)
		if err == nil && !p.accept(")") {
			return nil, mistake(p.at, "a bracket in the condition isn't closed, or 'and' or 'or' is missing; correct it")
		}
		return n, err
	case len(p.words) > 2 && strings.EqualFold(p.words[1], "of"):
		quantity, pattern := strings.ToLower(p.words[0]), p.words[2]
		p.words = p.words[3:]
		return p.several(quantity, pattern)
	}
	name := p.words[0]
	p.words = p.words[1:]
	return p.named(name)
}

// several compiles "1 of PATTERN" or "all of PATTERN".
func (p *conditionParser) several(quantity, pattern string) (*node, error) {
	op, ok := map[string]operator{"1": opOr, "any": opOr, "all": opAnd}[quantity]
	if !ok {
		return nil, mistake(p.at, "the condition has '%.20s of'; Sigma has only '1 of' and 'all of'", quantity)
	}
	if err := p.spend(p.at, len(p.selections)); err != nil {
		return nil, err
	}
	var nodes []*node
	for _, name := range p.selections {
		if fits, _ := path.Match(pattern, name); fits || pattern == "them" && !strings.HasPrefix(name, "_") {
			n, err := p.named(name)
			if err != nil {
				return nil, err
			}
			nodes = append(nodes, n)
		}
	}
	if nodes == nil {
		return nil, mistake(p.at, "no selection matches %.64q in the condition; correct it", pattern)
	}
	return join(op, nodes), nil
}

// named compiles the selection of the given name.
func (p *conditionParser) named(name string) (*node, error) {
	definition := p.definitions[name]
	if definition == nil {
		return nil, mistake(p.at, "the condition names %.64q, but the selections are %.200s; correct the name", name, strings.Join(sorted.Strings(slices.Values(p.selections)), ", "))
	}
	if p.compiled[name] == nil {
		before := p.budget
		n, err := p.selection(definition)
		if err == nil {
			n.selection, p.compiled[name], p.sizes[name] = name, n, before-p.budget
		}
		return n, err
	}
	return p.compiled[name], p.spend(p.at, valueBytes+p.sizes[name]) // each use costs as much as a copy
}
