package sigma

import "slices"

// step is a test in the flat form of the rules' conditions. It exists for speed alone: the nodes of
// a tree are scattered in memory, and most of the time for an event goes to cache misses (see
// BenchmarkSysmon).
type step struct {
	node            *node
	mark, fieldMark int32 // if mark isn't negative, it alone decides once the field is scanned
	ifTrue, ifFalse int32 // an index in Set.steps, or the result
}

// The results of a condition.
const (
	accept int32 = -1 - iota
	reject
)

// addSteps appends the steps of a node whose index is complete, and returns the first. isAdded
// holds the selections that have steps already.
func (s *Set) addSteps(n *node, ifTrue, ifFalse int32, isAdded map[*node]bool) (first int32) {
	if n.children == nil || n.isShared || isAdded[n] {
		next := step{node: n, mark: -1, ifTrue: ifTrue, ifFalse: ifFalse}
		if n.index != nil && len(n.direct)+len(n.hinted) == 0 {
			next.mark, next.fieldMark = n.mark, n.index.mark
		}
		s.steps = append(s.steps, next)
		return int32(len(s.steps) - 1)
	}
	if n.selection != "" {
		isAdded[n] = true
	}
	if n.op == opNot {
		return s.addSteps(n.children[0], ifFalse, ifTrue, isAdded)
	}
	for _, child := range slices.Backward(n.children) {
		first = s.addSteps(child, ifTrue, ifFalse, isAdded)
		if n.op == opAnd {
			ifTrue = first
		} else {
			ifFalse = first
		}
	}
	return first
}

// run evaluates a condition from the given step on.
func (m *Matcher) run(at int32) bool {
	for at >= 0 {
		s := &m.set.steps[at]
		isKnown := s.mark >= 0 && m.marks[s.fieldMark] == m.stamp
		at = s.ifFalse
		if isKnown && m.marks[s.mark] == m.stamp || !isKnown && m.holds(s.node) {
			at = s.ifTrue
		}
	}
	return at == accept
}
