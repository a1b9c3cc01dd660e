package arch

import (
	"go/ast"
	"go/types"
	"slices"
)

// checkHeaders finds the headers of if and switch statements that hide a second step. A
// header may hold only an assignment whose result the statement tests.
func (m *project) checkHeaders() (problems []string) {
	m.each(func(s *source) {
		if s.generated {
			return
		}
		for node := range ast.Preorder(s.tree) {
			first, tests := splitHeader(node)
			if first != nil && !assignsTested(first, tests) {
				problems = append(problems, m.position(node)+": the header holds a statement that it doesn't test; give that its own line")
			}
		}
	})
	return problems
}

// splitHeader returns the statement before the semicolon of an if or switch statement, and
// the expressions that choose the branch. first is nil if there is no such statement.
func splitHeader(node ast.Node) (first ast.Stmt, tests []ast.Node) {
	switch s := node.(type) {
	case *ast.IfStmt:
		return s.Init, []ast.Node{s.Cond}
	case *ast.TypeSwitchStmt:
		return s.Init, []ast.Node{s.Assign}
	case *ast.SwitchStmt:
		if s.Tag != nil {
			tests = append(tests, s.Tag)
		}
		for _, clause := range s.Body.List {
			for _, test := range clause.(*ast.CaseClause).List {
				tests = append(tests, test)
			}
		}
		return s.Init, tests
	}
	return nil, nil
}

// assignsTested reports whether a statement is an assignment of values that the tests use.
// Of the results of one call, one is enough.
func assignsTested(statement ast.Stmt, tests []ast.Node) bool {
	assignment, ok := statement.(*ast.AssignStmt)
	if !ok {
		return false
	}
	tested := 0
	for _, target := range assignment.Lhs {
		if slices.ContainsFunc(tests, func(test ast.Node) bool { return mentions(test, target) }) {
			tested++
		}
	}
	return tested >= len(assignment.Rhs)
}

// mentions reports whether the expression target appears in tree.
func mentions(tree ast.Node, target ast.Expr) bool {
	text := types.ExprString(target)
	for node := range ast.Preorder(tree) {
		if e, ok := node.(ast.Expr); ok && types.ExprString(e) == text {
			return true
		}
	}
	return false
}
