package arch

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// pauseName matches the names of variables and fields that hold a pause.
var pauseName = lazyregexp.New(`(?i)(pause|backoff|delay|retry|wait)$`)

// checkRetries finds code that does the work of platform/retry: it reads the header Retry-After,
// or multiplies a pause by hand. The public client is exempt, because it imports only the standard library.
func (m *project) checkRetries() (problems []string) {
	m.each(func(s *source) {
		if s.test || !strings.HasPrefix(s.name, "internal/") || strings.HasPrefix(s.name, "internal/platform/retry/") {
			return
		}
		for node := range ast.Preorder(s.tree) {
			switch {
			case readsRetryAfter(node):
				problems = append(problems, m.position(node)+": read the header Retry-After with retry.After")
			case growsPause(node):
				problems = append(problems, m.position(node)+": let a retry.Policy grow this pause")
			}
		}
	})
	return problems
}

func readsRetryAfter(node ast.Node) bool {
	call, ok := node.(*ast.CallExpr)
	return ok && len(call.Args) == 1 && strings.EqualFold(types.ExprString(call.Args[0]), `"Retry-After"`)
}

// growsPause reports whether node assigns to a pause a multiple of that pause.
func growsPause(node ast.Node) bool {
	assignment, ok := node.(*ast.AssignStmt)
	if !ok || !pauseName.MatchString(types.ExprString(assignment.Lhs[0])) {
		return false
	}
	if assignment.Tok == token.MUL_ASSIGN || assignment.Tok == token.SHL_ASSIGN {
		return true
	}
	for part := range ast.Preorder(assignment.Rhs[0]) {
		product, ok := part.(*ast.BinaryExpr)
		isProduct := ok && (product.Op == token.MUL || product.Op == token.SHL)
		if isProduct && mentions(product, assignment.Lhs[0]) {
			return true
		}
	}
	return false
}
