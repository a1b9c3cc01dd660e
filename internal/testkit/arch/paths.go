package arch

import (
	"fmt"
	"go/ast"
	"regexp"
	"strings"

	"testudo/internal/installation/layout"
)

// layoutDir is the package that declares the paths of a home.
const layoutDir = "internal/installation/layout"

// layoutNames maps the paths that package layout declares to the names of their constants.
func (m *project) layoutNames() map[string]string {
	declared := map[string]string{}
	m.each(func(s *source) {
		if !strings.HasPrefix(s.name, layoutDir+"/") || s.test {
			return
		}
		ast.Inspect(s.tree, func(n ast.Node) bool {
			if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 && literalText(spec.Values[0]) != "\n" {
				declared[literalText(spec.Values[0])] = spec.Names[0].Name
			}
			return true
		})
	})
	return declared
}

// checkPaths reports string literals that duplicate a path declared in package layout.
// Tests are exempt, so that they fail if a path changes. So are the layers that can't
// import layout.
func (m *project) checkPaths() (problems []string) {
	declared := m.layoutNames()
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

// checkState reports the paths of state that have no row in package layout: those in its
// DatabaseDir, and those that Testudo adds elsewhere below queue and var. It sees a path that is
// a literal, or a constant of layout plus a literal.
func (m *project) checkState() (problems []string) {
	constants := map[string]string{}
	for value, name := range m.layoutNames() {
		constants[name] = value
		constants["layout."+name] = value
	}
	m.each(func(s *source) {
		if s.test || folderOf(strings.TrimPrefix(s.name, "internal/")) == testFolder {
			return
		}
		ast.Inspect(s.tree, func(n ast.Node) bool {
			var name string
			switch n := n.(type) {
			case *ast.ValueSpec:
				return !strings.HasSuffix(n.Names[0].Name, "Socket")
			case *ast.BasicLit:
				name = literalText(n)
			case *ast.BinaryExpr:
				if text := literalText(n.Y); strings.HasPrefix(text, "/") {
					name = constants[exprText(n.X)] + text
				}
			}
			if !statePath.MatchString(name) {
				return true
			}
			if row, found := layout.Find(name); !found || row.Pattern == layout.TableFiles { // a table has a declaration in place of a path
				problems = append(problems, fmt.Sprintf("%s: %s needs a row in %s/state.go", m.position(n), name, layoutDir))
			}
			return true
		})
	})
	return problems
}

var statePath = regexp.MustCompile(`^(queue/db/|(queue|var)/(\w+/)?testudo)[\w.-]*\w$`)
