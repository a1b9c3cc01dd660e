package sigma

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/analysis/rules/sigmawindow"
)

// This file reads pySigma's extended conditions of temporal correlations, such as "a and not b".

// maxExtendedBytes bounds an extended condition, which is evaluated for each counted event.
const maxExtendedBytes = 4096

// extendedCondition returns the condition of a correlation if it is a text, or else nil.
func extendedCondition(section *yaml.Node) *yaml.Node {
	condition := member(section, "condition")
	if condition == nil || condition.Tag != "!!str" {
		return nil
	}
	return condition
}

// namesIn returns the different names in an extended condition, in their order.
func namesIn(condition *yaml.Node) (names []string) {
	text := condition.Value[:min(len(condition.Value), maxExtendedBytes)]
	for word := range strings.FieldsSeq(brackets.Replace(text)) {
		isOperator := slices.Contains([]string{"and", "or", "not", "(", ")"}, strings.ToLower(word))
		if !isOperator && !slices.Contains(names, word) {
			names = append(names, word)
		}
	}
	return names
}

// inputsOf returns the references to the rules that a correlation counts. Without "rules", they are
// the names in its extended condition.
func inputsOf(section *yaml.Node) []*yaml.Node {
	condition := extendedCondition(section)
	if condition == nil || textsOf(section, "rules") != nil {
		return items(member(section, "rules"))
	}
	names := namesIn(condition)
	references := make([]*yaml.Node, len(names))
	for i, name := range names {
		references[i] = &yaml.Node{Kind: yaml.ScalarNode, Value: name, Line: condition.Line}
	}
	return references
}

// inputNames returns the texts of inputsOf.
func inputNames(section *yaml.Node) []string {
	names := textsOf(section, "rules")
	if condition := extendedCondition(section); names == nil && condition != nil {
		return namesIn(condition)
	}
	return names
}

// readExtended sets the extended condition of a correlation whose inputs are known.
func (l *loader) readExtended(file string, c *Correlation, at *yaml.Node) error {
	if !c.isTemporal() {
		return mistake(at, "only temporal and temporal_ordered take a condition on rules; write a 'condition' such as 'gte: 10'")
	}
	if len(at.Value) > maxExtendedBytes {
		return mistake(at, "the condition has more than %d bytes; split the correlation", maxExtendedBytes)
	}

	p := conditionParser{loader: l, definitions: map[string]*yaml.Node{}, compiled: map[string]*node{}}
	inputs := map[string]int{}
	unused := slices.Clone(c.Inputs)
	for _, name := range namesIn(at) {
		i := slices.IndexFunc(c.Inputs, func(r *Rule) bool { return r.isCalled(name) })
		if i < 0 {
			return mistake(at, "the condition names %.64q, which isn't in 'rules'; add it there, or correct the name", name)
		}
		inputs[name] = i
		unused[i] = nil
		p.definitions[name] = at
		p.compiled[name] = &node{op: opTest, selection: name}
	}

	root, err := p.parse(at)
	if err != nil {
		return err
	}
	if r := cmp.Or(unused...); r != nil {
		return mistake(at, "the condition doesn't use the rule %.100q, or 'rules' lists it twice; correct one of them",
			cmp.Or(r.Name, r.Sigma.UUID))
	}
	if root.holdsWithoutSelections() {
		l.warn(file, at.Line, "The Sigma correlation's condition also holds without any event, but only a group with an event is judged. Add 'and' with a rule that must match.")
	}
	c.Condition = conditionOf(root, inputs)
	c.Extended = strings.Join(strings.Fields(at.Value), " ")
	return nil
}

var logics = map[operator]sigmawindow.Logic{
	opTest: sigmawindow.Matched,
	opAnd:  sigmawindow.All,
	opOr:   sigmawindow.Any,
	opNot:  sigmawindow.Not,
}

// conditionOf converts a parsed condition. It sorts operands into the order of the inputs.
func conditionOf(n *node, inputs map[string]int) *sigmawindow.Condition {
	c := &sigmawindow.Condition{Logic: logics[n.op], Input: inputs[n.selection]}
	for _, child := range n.children {
		c.Operands = append(c.Operands, conditionOf(child, inputs))
	}
	slices.SortStableFunc(c.Operands, func(a, b *sigmawindow.Condition) int { return cmp.Compare(firstInput(a), firstInput(b)) })
	return c
}

// firstInput returns the lowest input of a sorted condition, without the negated ones.
func firstInput(c *sigmawindow.Condition) int {
	switch c.Logic {
	case sigmawindow.Matched:
		return c.Input
	case sigmawindow.Not:
		return math.MaxInt
	default:
		return firstInput(c.Operands[0])
	}
}
