package arch

import (
	"fmt"
	"go/ast"
	"strings"
)

// layoutDir is the package that declares the paths of a home.
const layoutDir = "internal/installation/layout"

// checkPaths reports string literals that duplicate a path declared in package layout.
// Tests are exempt, so that they fail if a path changes. So are the layers that can't
// import layout.
func (m *project) checkPaths() (problems []string) {
	declared := map[string]string{} // path -> name of its constant
	m.each(func(s *source) {
		if !strings.HasPrefix(s.name, layoutDir+"/") || s.test {
			return
		}
		ast.Inspect(s.tree, func(n ast.Node) bool {
			if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
				declared[literalText(spec.Values[0])] = spec.Names[0].Name
			}
			return true
		})
	})
	m.each(func(s *source) {
		folder := folderOf(strings.TrimPrefix(s.name, "internal/"))
		if s.test || folder == testFolder || folder == "platform" || folder == "files" || strings.HasPrefix(s.name, layoutDir+"/") {
			return
		}
		ast.Inspect(s.tree, func(n ast.Node) bool {
			if literal, ok := n.(*ast.BasicLit); ok {
				if name := declared[strings.TrimSuffix(literalText(literal), "/")]; name != "" {
					problems = append(problems, fmt.Sprintf("%s: write layout.%s instead of %s", m.position(n), name, literal.Value))
				}
			}
			return true
		})
	})
	return problems
}
