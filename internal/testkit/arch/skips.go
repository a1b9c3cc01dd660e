package arch

import (
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strings"
)

// notApplicable is the required prefix of a skip message if the skip doesn't depend on the
// machine, as for a useless fuzz input or a helper process.
const notApplicable = "not applicable: "

// maySkip lists the helper packages that may call Skip on behalf of other packages' tests.
// filelimit is listed because it repeats its child process's skip.
var maySkip = []string{"internal/testkit/need", "internal/testkit/filelimit", "internal/testkit/long"}

// sizeConditions are the conditions under which a slow test may be skipped.
var sizeConditions = []string{"testing.Short()", "!long.Enabled()"}

// checkSkips reports tests that call Skip directly instead of through package need. Such
// skips would be missing from need's report of skipped tests.
func (m *project) checkSkips() (problems []string) {
	m.each(func(s *source) {
		if !s.test && !strings.HasPrefix(s.name, "internal/"+testFolder+"/") || slices.Contains(maySkip, path.Dir(s.name)) {
			return
		}
		ast.Inspect(s.tree, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok && isUnlistedSkip(call) {
				problems = append(problems, fmt.Sprintf("%s: skip through testkit/need, or begin the reason with %q", m.position(call), notApplicable))
			}
			branch, ok := n.(*ast.IfStmt)
			return !ok || !slices.Contains(sizeConditions, exprText(branch.Cond))
		})
	})
	return problems
}

func isUnlistedSkip(call *ast.CallExpr) bool {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !slices.Contains([]string{"Skip", "Skipf", "SkipNow"}, method.Sel.Name) || strings.HasPrefix(exprText(method.X), "need.") {
		return false
	}
	if len(call.Args) == 0 {
		return true
	}
	if number, ok := call.Args[0].(*ast.BasicLit); ok && number.Kind == token.INT {
		return false // a numeric argument means a scanner's Skip method, not testing's
	}
	return !strings.HasPrefix(literalText(call.Args[0]), notApplicable)
}
