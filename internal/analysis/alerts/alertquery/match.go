package alertquery

import (
	"slices"
	"strings"
)

// Truth is what is known about a condition. "And" is the minimum, and "or" the maximum.
type Truth uint8

// The values of Truth.
const (
	No Truth = iota
	Maybe
	Yes
)

// Known converts a bool to No or Yes.
func Known(holds bool) Truth {
	if holds {
		return Yes
	}
	return No
}

// Matcher tests the rows of a table of alerts in two steps: first all rows, with what an index
// knows, and then the text of each undecided row. It isn't safe for concurrent use.
type Matcher struct {
	Tests []Test // the query's conditions

	root   node
	known  []*node // for each test
	walker Walker

	// The line that is being matched, and for each test its truth and its next needle.
	line     string
	row      []Truth
	needleAt []int

	// The line's values in the column Accounts, if a test needs them.
	accounts      []Value
	accountText   []byte
	accountWalker Walker
}

// node is an Expr, with its truth for each row.
type node struct {
	op   Op
	args []node
	test int
	rows []Truth
}

// NewMatcher returns a Matcher for a query.
func NewMatcher(query *Expr) *Matcher {
	m := &Matcher{}
	m.compile(&m.root, query)
	m.row, m.needleAt = make([]Truth, len(m.Tests)), make([]int, len(m.Tests))
	return m
}

func (m *Matcher) compile(n *node, e *Expr) {
	if fields := e.alternativeFields(); fields != nil { // one test spares a search of the line for each field
		m.compile(n, e.Args[0])
		m.Tests[n.test].fields = fields
		m.Tests[n.test].findColumn()
		return
	}
	*n = node{op: e.Op, args: make([]node, len(e.Args)), test: len(m.Tests)}
	if e.Op > Not {
		m.Tests, m.known = append(m.Tests, newTest(e)), append(m.known, n)
	}
	for i, arg := range e.Args {
		m.compile(&n.args[i], arg)
	}
}

// alternativeFields returns the fields of an Or that makes the same test on several decoded fields,
// as a short name does. Otherwise it returns nil.
func (e *Expr) alternativeFields() (fields []string) {
	if e.Op != Or {
		return nil
	}
	for _, arg := range e.Args {
		first := e.Args[0]
		hasSameTest := arg.Op == first.Op && arg.Prefix == first.Prefix && slices.Equal(arg.Parts, first.Parts)
		hasSameRange := arg.Min == first.Min && arg.Max == first.Max
		isDecoded := strings.HasPrefix(arg.Field, "data.") || strings.HasPrefix(arg.Field, "syscheck.")
		if !hasSameTest || !hasSameRange || !isDecoded {
			return nil
		}
		fields = append(fields, arg.Field)
	}
	return fields
}

// Rows returns the query's truth for each of count rows. fill must set what is known about a
// test for each row, and must decide InGroup and OnNode. The result is valid until the next call.
func (m *Matcher) Rows(count int, fill func(test int, rows []Truth)) []Truth {
	return m.root.fill(count, fill)
}

// Truth returns the query's truth, given that of each test.
func (m *Matcher) Truth(tests []Truth) Truth { return m.root.truth(tests) }

// Needs reports whether the query is false for every row that fails a test.
func (m *Matcher) Needs(test int) bool {
	truths := make([]Truth, len(m.Tests))
	Fill(truths, Maybe)
	truths[test] = No
	return m.Truth(truths) == No
}

func (n *node) fill(count int, fill func(test int, rows []Truth)) []Truth {
	n.rows = slices.Grow(n.rows[:0], count)[:count]
	if n.op > Not {
		fill(n.test, n.rows)
		return n.rows
	}
	Fill(n.rows, Known(n.op != Or))
	for i := range n.args {
		for row, t := range n.args[i].fill(count, fill) {
			n.rows[row] = n.op.apply(n.rows[row], t)
		}
	}
	return n.rows
}

// Fill sets all rows to t.
func Fill(rows []Truth, t Truth) {
	if len(rows) > 0 {
		rows[0] = t
	}
	for n := 1; n < len(rows); n *= 2 {
		copy(rows[n:], rows[:n])
	}
}

// apply adds the truth of a further argument to that of the earlier ones.
func (op Op) apply(sofar, t Truth) Truth {
	switch op {
	case And:
		return min(sofar, t)
	case Or:
		return max(sofar, t)
	}
	return Yes - t
}

func (n *node) truth(tests []Truth) Truth {
	if n.op > Not {
		return tests[n.test]
	}
	t := Known(n.op != Or)
	for i := range n.args {
		t = n.op.apply(t, n.args[i].truth(tests))
	}
	return t
}

// Line decides a row for which Rows has returned Maybe.
func (m *Matcher) Line(row int, line []byte) bool {
	m.line, m.walker.Fields = view(line), m.walker.Fields[:0]
	for i := range m.Tests {
		m.row[i] = m.known[i].rows[row]
		if m.row[i] == Maybe && m.findNeedle(i, 0) && m.Tests[i].Op != HasAccount {
			m.walker.Fields = append(m.walker.Fields, m.Tests[i].fields...) // the empty field is the start of every path
		}
	}
	if m.root.truth(m.row) == Maybe {
		m.findAccounts(line)
	}
	if m.root.truth(m.row) == Maybe {
		m.walker.Walk(line, m.visit)
	}
	for i, t := range m.row {
		m.row[i] = Known(t == Yes)
	}
	return m.root.truth(m.row) == Yes
}

// findNeedle looks for the needle of a test from an offset of the line. Without one, no further
// value can pass.
func (m *Matcher) findNeedle(test, from int) bool {
	at := 0
	if needle := m.Tests[test].needle; needle != nil {
		at = needle.Index(m.line[from:])
	}
	m.needleAt[test] = from + at
	if at < 0 {
		m.row[test] = No
	}
	return at >= 0
}

// visit tests a value, and reports whether the query is still in doubt.
func (m *Matcher) visit(path, value []byte) bool {
	end := m.walker.valueEnd
	for i := range m.Tests {
		if m.row[i] != Maybe || end <= m.needleAt[i] {
			continue
		}
		if t := &m.Tests[i]; t.concerns(view(path)) && t.Passes(value) {
			m.row[i] = Yes
		} else if m.findNeedle(i, end) {
			continue
		}
		if m.root.truth(m.row) != Maybe {
			return false
		}
	}
	return true
}
