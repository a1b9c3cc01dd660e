package arch

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"
)

// notApplicable begins the reason for a skip that no machine could avoid, such as that of
// a useless fuzz input or a helper process.
const notApplicable = "not applicable: "

// maySkip lists the packages that skip for other packages' tests. filelimit passes on the
// skip of a child process.
var maySkip = []string{"internal/testkit/need", "internal/testkit/filelimit", "internal/testkit/long"}

// sizeConditions are the conditions under which a test may be skipped for its size.
var sizeConditions = []string{"testing.Short()", "!long.Enabled()"}

// checkSkips reports skips that the report of package need would leave out.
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
			return !ok || !slices.Contains(sizeConditions, types.ExprString(branch.Cond))
		})
	})
	return problems
}

func isUnlistedSkip(call *ast.CallExpr) bool {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !slices.Contains([]string{"Skip", "Skipf", "SkipNow"}, method.Sel.Name) || strings.HasPrefix(types.ExprString(method.X), "need.") {
		return false
	}
	if len(call.Args) == 0 {
		return true
	}
	if number, ok := call.Args[0].(*ast.BasicLit); ok && number.Kind == token.INT {
		return false // a scanner's Skip
	}
	return !strings.HasPrefix(literalText(call.Args[0]), notApplicable)
}
