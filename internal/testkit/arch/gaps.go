package arch

import (
	"go/ast"
	"go/types"
)

// checkGaps finds calls of fanout.Ask that discard the nodes without an answer.
func (m *project) checkGaps() (problems []string) {
	m.each(func(s *source) {
		if s.test {
			return
		}
		for node := range ast.Preorder(s.tree) {
			if discardsGaps(node) {
				problems = append(problems, m.position(node)+": use the gaps that fanout.Ask returns")
			}
		}
	})
	return problems
}

func discardsGaps(node ast.Node) bool {
	switch statement := node.(type) {
	case *ast.ExprStmt:
		return callsAsk(statement.X)
	case *ast.AssignStmt:
		return callsAsk(statement.Rhs[0]) && types.ExprString(statement.Lhs[len(statement.Lhs)-1]) == "_"
	}
	return false
}

func callsAsk(expression ast.Expr) bool {
	call, ok := expression.(*ast.CallExpr)
	return ok && types.ExprString(call.Fun) == "fanout.Ask"
}
