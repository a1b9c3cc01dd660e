package sigma

import (
	"math"
	"slices"
	"sync"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/platform/fold"
)

// group holds the rules of one logsource.
type group struct {
	rules []*Rule
	index
}

// index finds the conditions that can hold for a record. It knows them by their numbers.
type index struct {
	always   []int32       // those without a trigger
	triggers []*fieldIndex // the fields that are scanned in every record
}

// fieldIndex finds the values that a group's tests have for one field.
type fieldIndex struct {
	field   int32
	mark    int32 // set in Matcher.marks once the field has been scanned
	whole   map[string]*term
	scanner *match.Scanner
	packed  []packedTerm // by their numbers in scanner
	numbers []int32
	parts   []*term // the terms for the scanner, until it is built
	foreign []*term // non-ASCII terms that are too short for the scanner
}

// term is a text at a position, with the marks and triggers to set if a field contains it.
type term struct {
	text     string
	position position
	marks    []int32 // marks of the tests that it makes true, or that it is a hint for
	triggers []int32 // the numbers of the conditions that it triggers
}

// packedTerm is a term that takes few cache lines. Its lists are in fieldIndex.numbers.
type packedTerm struct {
	text                 string
	marks, triggers, end int32
	position             position
}

// minIndexed is the length from which the scanner finds a text at no extra cost.
const minIndexed = 4

func areIndexable(texts []string) bool {
	return texts != nil && !slices.ContainsFunc(texts, func(text string) bool { return len(text) < minIndexed })
}

// indexer builds one index.
type indexer struct {
	marks  *int32 // the number of marks that all indexes have taken
	fields map[int32]*fieldIndex
	terms  map[termKey]*term
	ofTest map[*node][]*term
}

type termKey struct {
	field    int32
	position position
	text     string
}

// indexAll builds the index of each group, and of each format's sources. A rule's number is its
// Index, and the sources follow.
func (l *loader) indexAll() {
	var building sync.WaitGroup
	defer building.Wait()
	for _, g := range l.groups {
		g.index = l.newIndex(&building, len(g.rules), func(i int) (*node, int) { return g.rules[i].condition, g.rules[i].Index })
	}
	l.starts = make([]int32, len(l.Rules))
	for i, r := range l.Rules {
		if r.condition != nil {
			l.starts[i] = l.addSteps(r.condition, accept, reject, map[*node]bool{})
		}
	}
	for f, sources := range l.sources {
		l.routes[f] = l.newIndex(&building, len(sources), func(i int) (*node, int) { return sources[i].when, len(l.Rules) + i })
	}
}

// newIndex moves the values of the conditions' tests into an index. It then chooses triggers for
// each condition: terms of which every matching record has one. The index is complete when
// building is done.
func (l *loader) newIndex(building *sync.WaitGroup, count int, condition func(i int) (_ *node, number int)) (result index) {
	x := indexer{&l.marks, map[int32]*fieldIndex{}, map[termKey]*term{}, map[*node][]*term{}}
	for i := range count {
		n, _ := condition(i)
		x.add(n)
	}
	for i := range count {
		n, number := condition(i)
		tests, cost := x.triggers(n)
		if math.IsInf(cost, 1) {
			result.always = append(result.always, int32(number))
		}
		for _, test := range tests {
			for _, t := range x.ofTest[test] {
				t.triggers = append(t.triggers, int32(number))
			}
			if test.index != nil && !slices.Contains(result.triggers, test.index) {
				result.triggers = append(result.triggers, test.index)
			}
		}
	}
	for _, f := range x.fields {
		if f.parts != nil {
			building.Go(f.buildScanner)
		}
	}
	return result
}

// buildScanner moves the parts to their packed form, and builds the scanner for them.
func (f *fieldIndex) buildScanner() {
	texts := make([]string, len(f.parts))
	f.packed = make([]packedTerm, 0, len(f.parts))
	for i, t := range f.parts {
		texts[i] = t.text
		marks := int32(len(f.numbers))
		f.numbers = append(append(f.numbers, t.marks...), t.triggers...)
		f.packed = append(f.packed, packedTerm{t.text, marks, marks + int32(len(t.marks)), int32(len(f.numbers)), t.position})
	}
	f.parts = nil
	f.scanner = match.NewScanner(texts)
}

func (x *indexer) take(n int32) int32 {
	*x.marks += n
	return *x.marks - n
}

// add indexes the tests at and below n.
func (x *indexer) add(n *node) {
	if _, isDone := x.ofTest[n]; isDone || n.isShared {
		return
	}
	x.ofTest[n] = nil
	for _, child := range n.children {
		x.add(child)
	}
	if n.op != opTest {
		return
	}
	n.mark = x.take(2)
	n.direct = slices.DeleteFunc(n.direct, func(v *value) bool {
		switch {
		case v.check == nil && (v.position == whole || len(v.text) >= minIndexed || !fold.IsASCII(v.text)):
			x.addTerm(n, v.position, v.text, n.mark)
		case areIndexable(v.hints):
			n.hinted = append(n.hinted, v)
			for _, hint := range v.hints {
				x.addTerm(n, anywhere, hint, n.mark+1)
			}
		default:
			return false
		}
		return true
	})
	n.direct = slices.Clone(n.direct) // frees the rest
}

func (x *indexer) addTerm(test *node, p position, text string, mark int32) {
	f := x.fields[test.field]
	if f == nil {
		f = &fieldIndex{field: test.field, mark: x.take(1), whole: map[string]*term{}}
		x.fields[test.field] = f
	}
	key := termKey{test.field, p, text}
	t := f.whole[text]
	if p != whole {
		t = x.terms[key]
	}
	if t == nil {
		t = &term{text: text, position: p}
		if p != whole {
			x.terms[key] = t
		}
		switch {
		case p == whole:
			f.whole[text] = t
		case len(text) < minIndexed:
			f.foreign = append(f.foreign, t)
		default:
			f.parts = append(f.parts, t)
		}
	}
	t.marks, test.index, x.ofTest[test] = append(t.marks, mark), f, append(x.ofTest[test], t)
}

// triggers returns tests of which one must hold for n to hold, and an estimate of how often one
// does. The estimate is infinite if there are no such tests.
func (x *indexer) triggers(n *node) (tests []*node, cost float64) {
	switch {
	case n.op == opTest && len(n.direct) == 0:
		for _, t := range x.ofTest[n] {
			// A text that many rules have, or a short one, is common in events too.
			cost += float64(len(t.marks)*len(t.marks)) / float64(1+len(t.text)*len(t.text))
		}
		if n.field == keywordsField {
			cost *= 1000 // scanning the whole event takes long
		}
		return []*node{n}, cost
	case n.op == opAnd:
		cost = math.Inf(1)
		for _, child := range n.children {
			if its, itsCost := x.triggers(child); itsCost < cost {
				tests, cost = its, itsCost
			}
		}
		return tests, cost
	case n.op == opOr:
		for _, child := range n.children {
			its, itsCost := x.triggers(child)
			tests, cost = append(tests, its...), cost+itsCost
		}
		if !math.IsInf(cost, 1) {
			return tests, cost
		}
	}
	return nil, math.Inf(1)
}
